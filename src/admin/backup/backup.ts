import { settingOf } from "../../bin/etcdctl/connection.ts";
import { isToJournal, tell } from "../../bin/etcdctl/log-line.ts";
import { humanBytes, InvariantError } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  interruption,
  QuietExit,
  unsupported,
} from "../../platform/cli/index.ts";
import { type MadeBackup, saveBackup } from "./make-backup.ts";
import { type BackupSettings, readSettings } from "./settings.ts";

export async function backup(invocation: CliInvocation): Promise<void> {
  const { io } = invocation;
  try {
    await runBackup(invocation);
  } catch (error) {
    if (!(error instanceof CliError) || !isToJournal(io.env)) throw error;
    tell(io, "error", `Error: ${error.message}`);
    throw new QuietExit(error.exitCode);
  }
}

async function runBackup(invocation: CliInvocation): Promise<void> {
  if (invocation.args.length > 0) throw badArguments("backup command accepts no arguments");
  if (invocation.flags.bool("follow")) return follow(invocation);
  const settings = readSettings(invocation);
  useAdvertisedEndpoints(invocation);
  const setting = await settingOf(invocation);
  const { format, text } = setting.output;
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const { io } = invocation;
  const begunMs = io.nowMs();
  const made = await orFail(async () => {
    return await saveBackup({ settings, setting, io, signal: interruption(io) });
  });
  if (made.clearance.kind === "hold") warnOfHold(made, settings.directory, io);
  const tookMs = io.nowMs() - begunMs;
  text.line(format === "json" ? jsonOf(made, settings, tookMs) : sentenceOf(made, settings, tookMs));
  text.flush();
}

async function follow(invocation: CliInvocation): Promise<void> {
  const settings = readSettings(invocation);
  useAdvertisedEndpoints(invocation);
  const setting = await settingOf(invocation);
  const { followChanges } = await import("./follow.ts");
  await orFail(() => followChanges({ settings, setting, io: invocation.io }));
}

/** The default on a machine that runs a member. */
function useAdvertisedEndpoints({ flags, io: { env } }: CliInvocation): void {
  const advertised = env.ETCD_ADVERTISE_CLIENT_URLS ?? "";
  if (advertised === "" || flags.isGiven("endpoints")) return;
  if (env.ETCDCTL_ENDPOINTS !== undefined) return;
  flags.set("endpoints", advertised);
  if (advertised.includes("https://")) useMemberCertificate({ flags, env });
}

/** Uses the member's certificate unless another one is configured. Member certificates are also valid for clients. */
function useMemberCertificate({ flags, env }: Pick<CliInvocation, "flags"> & Pick<CliIo, "env">): void {
  const named = ["cacert", "cert", "key"].some(
    (flag) => flags.isGiven(flag) || env[`ETCDCTL_${flag.toUpperCase()}`] !== undefined,
  );
  const files = {
    cacert: env.ETCD_TRUSTED_CA_FILE ?? "",
    cert: env.ETCD_CERT_FILE ?? "",
    key: env.ETCD_KEY_FILE ?? "",
  };
  if (named || files.cacert === "" || files.cert === "") return;
  for (const [flag, path] of Object.entries(files)) flags.set(flag, path);
}

/** Reports a failure in one line, with exit code 1. Bugs of the program are passed on. @throws {CliError} */
async function orFail<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const isOwn = error instanceof InvariantError || error instanceof TypeError;
    if (!(error instanceof Error) || error instanceof QuietExit || isOwn) throw error;
    throw new CliError(exitCodes.error, `backup failed: ${error.message}`, { cause: error });
  }
}

function warnOfHold({ backup, clearance }: MadeBackup, path: string, io: CliIo): void {
  if (clearance.kind !== "hold") return;
  const { ahead } = clearance;
  const text = `nothing was removed, since ${ahead.name} is ahead of revision ${backup.revision}: the cluster was restored to an earlier state, or is another one. Move the old backups out of ${path} when they are no longer needed`;
  tell(io, "warn", `warning: ${text}`);
}

function removedOf({ clearance }: MadeBackup): string[] {
  return clearance.kind === "remove" ? clearance.surplus.map(({ name }) => name) : [];
}

function sentenceOf(made: MadeBackup, { copies, directory }: BackupSettings, tookMs: number): string {
  const { backup, tried, sizeBytes, endpoint } = made;
  const removed = removedOf(made);
  const facts = [
    `revision ${backup.revision}`,
    `${tried.status.totalKeys} keys`,
    humanBytes(sizeBytes),
    `of ${endpoint}`,
    `restored and compared`,
    ...(copies === undefined ? [] : [`copied to ${copies.to}`]),
    `in ${(tookMs / 1_000).toFixed(1)} s`,
  ];
  const rest = removed.length === 0 ? "" : `; removed ${removed.join(", ")}`;
  return `Backup saved at ${directory}/${backup.name}: ${facts.join(", ")}${rest}`;
}

function jsonOf(made: MadeBackup, { directory }: BackupSettings, tookMs: number): string {
  const { backup, tried, sizeBytes, endpoint, clearance } = made;
  return JSON.stringify({
    path: `${directory}/${backup.name}`,
    endpoint,
    revision: backup.revision,
    hash: tried.store.hash,
    totalKey: tried.status.totalKeys,
    totalSize: sizeBytes,
    durationMs: Math.round(tookMs),
    removed: removedOf(made),
    isHeld: clearance.kind === "hold",
    copied: made.copied,
  });
}
