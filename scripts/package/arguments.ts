// What the commands that make packages and images are told.
import { execFileSync } from "node:child_process";
import { root } from "./identity.ts";

/** SOURCE_DATE_EPOCH, or the time of the commit. */
export function sourceEpoch(): number {
  const given = process.env.SOURCE_DATE_EPOCH;
  const text = given ?? execFileSync("git", ["log", "-1", "--format=%ct"], { cwd: root, encoding: "utf8" });
  if (!/^\d+\s*$/.test(text)) {
    throw new Error(`Cannot read SOURCE_DATE_EPOCH ${JSON.stringify(text)}: want seconds since 1970`);
  }
  return Number(text);
}

/** Those that were asked for; all, without a wish. @throws {Error} with those there are */
export function chosen<T extends string>(what: string, given: string | undefined, known: readonly T[]): T[] {
  const found = known.filter((name) => given === undefined || name === given);
  if (found.length === 0) throw new Error(`Unknown ${what} "${given}": allowed are ${known.join(", ")}`);
  return found;
}
