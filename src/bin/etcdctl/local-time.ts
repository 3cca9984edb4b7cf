// Gets local time offsets from the program `date`, because Node can disagree with the system. Node ignores a POSIX rule
// in TZ, takes no daylight saving time from a zone file that TZ names, and has its own zone database.

import { execFileSync } from "node:child_process";
import { errorMessage } from "../../platform/base/index.ts";
import { badArguments, type CliIo } from "../../platform/cli/index.ts";

type Environment = CliIo["env"];

const dayMs = 86_400_000;

/** How far local time is ahead of UTC at that instant. @throws {CliError} */
export function readOffsetMs(atMs: number, env: Environment): number {
  const seconds = Math.floor(atMs / 1_000);
  try {
    const args = ["-d", `@${seconds}`, "+%Y-%m-%dT%H:%M:%SZ"];
    const shown = execFileSync("date", args, { env: { ...env, LC_ALL: "C" }, encoding: "utf8", stdio: "pipe" }).trim();
    if (Number.isNaN(Date.parse(shown))) throw new Error(`date printed ${JSON.stringify(shown)}`);
    return Date.parse(shown) - seconds * 1_000;
  } catch (cause) {
    const [reason] = errorMessage(cause).split("\n");
    throw badArguments(`cannot determine the local time: ${reason}; add Z or an offset to the time`, { cause });
  }
}

/**
 * Returns the possible UTC offsets of a local time. There are none if a clock change skips that time, and two if a
 * clock change repeats it.
 * @param shownMs - the local time, parsed as if it were UTC
 * @throws {CliError}
 */
export function findOffsetsMs(shownMs: number, env: Environment): number[] {
  const nearby = new Set([-dayMs, 0, dayMs].map((stepMs) => readOffsetMs(shownMs + stepMs, env)));
  return [...nearby].filter((offsetMs) => readOffsetMs(shownMs - offsetMs, env) === offsetMs);
}
