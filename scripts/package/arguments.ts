// Arguments of the commands that build packages and images.
import { execFileSync } from "node:child_process";
import { root } from "./identity.ts";

/** SOURCE_DATE_EPOCH, or the time of the commit. */
export function sourceEpoch(): number {
  const given = process.env.SOURCE_DATE_EPOCH;
  const text = given ?? execFileSync("git", ["log", "-1", "--format=%ct"], { cwd: root, encoding: "utf8" });
  if (!/^\d+\s*$/.test(text)) {
    throw new Error(`Cannot read SOURCE_DATE_EPOCH ${JSON.stringify(text)}: expected seconds since 1970`);
  }
  return Number(text);
}

/** The requested value, or all known values by default. @throws {Error} listing the known values */
export function selectValues<T extends string>(what: string, given: string | undefined, known: readonly T[]): T[] {
  const found = known.filter((name) => given === undefined || name === given);
  if (found.length === 0) throw new Error(`Unknown ${what} "${given}": allowed are ${known.join(", ")}`);
  return found;
}
