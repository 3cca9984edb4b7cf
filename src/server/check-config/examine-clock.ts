import type { Finding } from "../../platform/base/index.ts";
import { finding } from "./catalog.ts";

/** Any earlier date means that the clock is wrong. */
const earliest = new Date("2026-01-01T00:00:00Z");
/** Clocks of machines that write to the same disk may differ by some seconds. */
const aheadMsMax = 60_000;

/** @param newestWrite - Latest write to the data directory; undefined if there is none. */
export function examineClock(now: Date, newestWrite: Date | undefined): Finding {
  const about = "clock";
  if (now < earliest) {
    return finding("clock-implausible", about, { now: now.toISOString() });
  }
  if (newestWrite !== undefined && newestWrite.getTime() - now.getTime() > aheadMsMax) {
    return finding("clock-behind-data", about, { now: now.toISOString(), writtenAt: newestWrite.toISOString() });
  }
  return finding("clock-ok", about, { now: now.toISOString() });
}
