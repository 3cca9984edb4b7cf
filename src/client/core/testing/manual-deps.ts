import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { ClientDeps } from "../../light/index.ts";

/** A client's clock that only the test advances, so that a deadline cannot expire before the request has arrived. */
export class ManualDeps extends ManualClock implements ClientDeps {
  fraction(): number {
    return 0.5;
  }
}
