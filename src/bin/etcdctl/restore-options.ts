// Command-line handling that restore and undo share.
import type { RestoreTarget } from "../../admin/backup/recorded.ts";
import { formatTime } from "../../admin/backup/revision-at-time.ts";
import type { BackupLookup } from "../../admin/restore/find-point.ts";
import { badArguments, CliError, type CliInvocation, exitCodes } from "../../platform/cli/index.ts";
import { formatZonedTime, parseTime, type ZonedTime } from "./parse-time.ts";
import { promptYesNo } from "./prompt.ts";

export function readBackupLookup({ flags, io }: CliInvocation): BackupLookup {
  // Undo has none of these flags.
  const read = (name: string): string => (flags.find(name) === undefined ? "" : flags.text(name));
  const given = {
    ETCD_BACKUP_COPY_TO: read("from"),
    ETCD_BACKUP_COPY_CREDENTIALS: read("credentials"),
    ETCD_BACKUP_COPY_REGION: read("region"),
  };
  return {
    memberFile: flags.text("file"),
    directory: flags.isGiven("directory") ? flags.text("directory") : undefined,
    env: { ...io.env, ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== "")) },
    isRemote: read("from") !== "",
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
  if (!(await promptYesNo(io, { text: question }))) throw new CliError(exitCodes.error, "nothing was changed");
}

type GivenTarget = Extract<RestoreTarget, { kind: "revision" }> | ({ readonly kind: "time" } & ZonedTime);

/**
 * Reads `--revision` or `--at`, and returns undefined if neither is given.
 * @throws {CliError}
 */
export function readRestoreTarget({ flags, io }: CliInvocation): GivenTarget | undefined {
  const [isRevision, isTime] = [flags.isGiven("revision"), flags.isGiven("at")];
  if (isRevision && isTime) throw badArguments("--revision and --at are mutually exclusive");
  if (isTime) return { kind: "time", ...parseTime(flags.text("at"), io) };
  if (!isRevision) return undefined;
  const revision = flags.number("revision");
  if (revision >= 1) return { kind: "revision", revision };
  throw badArguments(`--revision must be at least 1: current value is ${revision}`);
}

/** The time of `--at` with its offset, and in UTC like all other times of a plan. */
export function describeTime(time: ZonedTime): string {
  return `${formatZonedTime(time)} (${formatTime(time.atMs)})`;
}
