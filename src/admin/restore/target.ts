// The target of a restore or an undo: a revision, a time, or the latest state of the backups.
import { badArguments, type Flag, type FlagValues } from "../../platform/cli/index.ts";
import type { Wanted } from "../backup/recorded.ts";

export const revisionFlag: Flag = {
  name: "revision",
  kind: "uint",
  help: "the last revision to bring back; for a state before a change, its revision minus one (etcdctl history shows it)",
};

export const timeFlag: Flag = {
  name: "at",
  kind: "string",
  help: "the time to go back to, such as 2030-06-15T14:03:00Z; without Z or an offset it is local time, and without a date it is today",
};

/** Undefined if neither flag is given. @throws {CliError} */
export function wantedPoint(flags: FlagValues, now: Date): Wanted | undefined {
  const [isRevision, isTime] = [flags.isGiven("revision"), flags.isGiven("at")];
  if (isRevision && isTime) throw badArguments("--revision and --at do not go together");
  if (isTime) return { kind: "time", atMs: parseTime(flags.text("at"), now) };
  if (!isRevision) return undefined;
  const revision = flags.number("revision");
  if (revision >= 1) return { kind: "revision", revision };
  throw badArguments(`--revision must be at least 1: current value is ${revision}`);
}

const timeOfDay = /^\d{1,2}:\d\d(:\d\d(\.\d+)?)?$/;
const dateAndTime = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)?$/;

/** Milliseconds since 1970. @throws {CliError} */
function parseTime(text: string, now: Date): number {
  let atMs = Number.NaN;
  if (timeOfDay.test(text)) {
    const [hours, minutes, seconds = 0] = text.split(":").map(Number) as [number, number, number?];
    if (hours < 24 && minutes < 60 && seconds < 60) {
      atMs = new Date(now).setHours(hours, minutes, 0, Math.round(seconds * 1_000));
    }
  } else if (dateAndTime.test(text)) atMs = Date.parse(text.replace(" ", "T"));
  if (Number.isNaN(atMs)) {
    throw badArguments(`--at must be a time such as 2030-06-15T14:03:00Z or 14:03:00: ${JSON.stringify(text)}`);
  }
  if (atMs <= now.getTime()) return atMs;
  throw badArguments(`--at is in the future: ${new Date(atMs).toISOString()}`);
}
