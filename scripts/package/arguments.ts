// Arguments of the commands that build packages and images.
import { findCommit } from "../build/commit.ts";
import { root } from "./identity.ts";

/** SOURCE_DATE_EPOCH, or the time of the commit. */
export function sourceEpoch(): number {
  const text = process.env.SOURCE_DATE_EPOCH ?? findCommit(root)?.epoch.toString();
  if (text === undefined) throw new Error("Cannot find the time of the commit: set SOURCE_DATE_EPOCH");
  if (!/^\d+\s*$/.test(text)) {
    throw new Error(`Cannot read SOURCE_DATE_EPOCH ${JSON.stringify(text)}: expected seconds since 1970`);
  }
  return Number(text);
}

/** The values in a comma-separated list, or all known values by default. @throws {Error} listing the known values */
export function selectValues<T extends string>(what: string, given: string | undefined, known: readonly T[]): T[] {
  const names = given?.split(",") ?? known;
  const unknown = names.find((name) => !known.includes(name as T));
  if (unknown !== undefined) throw new Error(`Unknown ${what} "${unknown}": allowed are ${known.join(", ")}`);
  return known.filter((name) => names.includes(name));
}
