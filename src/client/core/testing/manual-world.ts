import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { ClientWorld } from "../../light/index.ts";

/** A client's clock that only the test advances, so that a deadline cannot expire before the request has arrived. */
export class ManualWorld extends ManualClock implements ClientWorld {
  fraction(): number {
    return 0.5;
  }
}
