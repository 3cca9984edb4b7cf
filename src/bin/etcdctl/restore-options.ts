// Command-line handling that restore and undo share.
import type { RestoreTarget } from "../../admin/backup/recorded.ts";
import type { BackupLookup } from "../../admin/restore/find-point.ts";
import { badArguments, CliError, type CliInvocation, exitCodes, type FlagValues } from "../../platform/cli/index.ts";
import { oneOf, promptLine } from "./prompt.ts";

export function readBackupLookup({ flags, io }: CliInvocation): BackupLookup {
  return {
    memberFile: flags.text("file"),
    directory: flags.isGiven("directory") ? flags.text("directory") : undefined,
    env: io.env,
    identityFile: flags.text("identity") || undefined,
    isLocal: flags.bool("local"),
    onWarning: (text) => io.stderr.write(`Warning: ${text}\n`),
    onFetched: (name, location) => io.stderr.write(`fetched ${name} from ${location}\n`),
  };
}

/** Prompts unless `--yes` is given. @throws {CliError} if the user declines, or there is no terminal */
export async function confirm({ flags, io }: CliInvocation, question: string): Promise<void> {
  if (flags.bool("yes")) return;
  if (!io.stdin.isTerminal) {
    throw badArguments("--yes is required without a terminal; --dry-run shows what would change");
  }
  const response = await promptLine(io, { text: `${question} yes or no`, check: oneOf("yes", "no") });
  if (response === "no") throw new CliError(exitCodes.error, "nothing was changed");
}

/** Undefined if neither flag is given. @throws {CliError} */
export function readRestoreTarget(flags: FlagValues, now: Date): RestoreTarget | undefined {
  const [isRevision, isTime] = [flags.isGiven("revision"), flags.isGiven("at")];
  if (isRevision && isTime) throw badArguments("--revision and --at are mutually exclusive");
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
