// Local time as the program `date` has it. Node's own rules differ: it ignores a POSIX rule in TZ, takes no summer time
// from a zone file that TZ names, and has its own copy of the zone database.
import { execFileSync } from "node:child_process";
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
    const [reason] = (cause as Error).message.split("\n");
    throw badArguments(`cannot determine the local time: ${reason}; add Z or an offset to the time`, { cause });
  }
}

/**
 * The offsets with which local clocks show a time: none if they skip it, and two if they repeat it.
 * @param shownMs - The time on the clock, read as UTC.
 * @throws {CliError}
 */
export function findOffsetsMs(shownMs: number, env: Environment): number[] {
  const nearby = new Set([-dayMs, 0, dayMs].map((stepMs) => readOffsetMs(shownMs + stepMs, env)));
  return [...nearby].filter((offsetMs) => readOffsetMs(shownMs - offsetMs, env) === offsetMs);
}
