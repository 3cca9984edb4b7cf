import { type Finding, fine, found } from "../../platform/base/index.ts";

/** Any earlier date means that the clock is wrong. */
const earliest = new Date("2026-01-01T00:00:00Z");
/** Clocks of machines that write to the same disk may differ by some seconds. */
const aheadMsMax = 60_000;

/** @param newestWrite - Latest write to the data directory; undefined if there is none. */
export function examineClock(now: Date, newestWrite: Date | undefined): Finding {
  const about = "clock";
  const remedy = "set the clock, and keep it right with a time service (chrony, systemd-timesyncd)";
  if (now < earliest) {
    return found("warning", about, { text: `it is ${now.toISOString()} on this machine`, remedy });
  }
  if (newestWrite !== undefined && newestWrite.getTime() - now.getTime() > aheadMsMax) {
    const text = `it is ${now.toISOString()} on this machine, but data was written at ${newestWrite.toISOString()}`;
    return found("warning", about, { text, remedy });
  }
  return fine(about, `it is ${now.toISOString()}`);
}
