import { readFile } from "node:fs/promises";
import { isAbsolute } from "node:path";
import type { FollowReporter } from "../../admin/backup/follow.ts";
import { type BackupResult, createBackup, rethrowAsFailedBackup, retryCopy } from "../../admin/backup/make-backup.ts";
import { findRecentBackup } from "../../admin/backup/recent-backup.ts";
import {
  type BackupSettings,
  backupVariable,
  backupVariablePrefix,
  parseCopySettings,
} from "../../admin/backup/settings.ts";
import { errorMessage, humanBytes } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  interruption,
  openOutcome,
  QuietExit,
  unsupported,
} from "../../platform/cli/index.ts";
import { findLeftoverSyntax, ignoredLineWarnings, readUnitFiles } from "../../platform/config/index.ts";
import { createStoreLog, fromAdminError } from "./admin-adapter.ts";
import { backupFlags } from "./backup-flags.ts";
import { loadTarget } from "./backup-target.ts";
import { isToJournal, writeServiceLine } from "./log-line.ts";

export async function backup(invocation: CliInvocation): Promise<void> {
  const { io } = invocation;
  try {
    await runBackup(invocation);
  } catch (thrown) {
    const error = fromAdminError(thrown);
    if (!(error instanceof CliError) || !isToJournal(io.env)) throw error;
    writeServiceLine(io, "error", `Error: ${error.message}`);
    throw new QuietExit(error.exitCode);
  }
}

async function runBackup(invocation: CliInvocation): Promise<void> {
  if (invocation.args.length > 0) throw badArguments("backup command accepts no arguments");
  const { flags, io } = invocation;
  for (const { message, fields } of ignoredLineWarnings(await readUnitFiles({ env: io.env, readFile }))) {
    writeServiceLine(io, "warn", `${fields.file}: ${message}`);
  }
  const settings = readSettings(invocation);
  await checkEncryption(invocation, settings);
  const { output, findTarget } = await loadTarget(invocation);
  const options = {
    settings,
    findTarget,
    clock: io,
    storeLog: createStoreLog(io),
    reporter: createServiceReporter(io),
  };
  const outcome = openOutcome(invocation);
  const ageMsMax = atLeast(0, "if-older-than", flags.durationMs("if-older-than"));
  if (flags.bool("follow")) {
    if (outcome.isDryRun || ageMsMax > 0) throw badArguments("--follow accepts no --dry-run or --if-older-than");
    const { followChanges } = await import("../../admin/backup/follow.ts");
    return followChanges({ ...options, signal: interruption(io) });
  }
  const { format } = output;
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const recent = await findRecentBackup(settings.directory, { nowMs: io.date().getTime(), ageMsMax }).catch(
    rethrowAsFailedBackup,
  );
  if (recent !== undefined) {
    const path = `${settings.directory}/${recent.name}`;
    outcome.reporter.info(`Nothing was changed: ${path} is recent.`);
    return outcome.finish(false, { path, revision: recent.revision });
  }
  if (outcome.isDryRun) {
    const copy = settings.copies === undefined ? "" : `, copy it to ${settings.copies.to}`;
    outcome.reporter.info(
      `Would save a backup in ${settings.directory}${copy}, and remove those beyond the retention.`,
    );
    outcome.reporter.info("Nothing was changed: this was a dry run.");
    return outcome.finish(true);
  }
  const begunMs = io.nowMs();
  const run = { ...options, signal: interruption(io) };
  // Since version 252, systemd names the timer that has started the service.
  if (io.env.TRIGGER_UNIT?.startsWith("etcd-backup-retry") && (await retryCopy(run))) {
    options.reporter.info("The last backup is recent, so only its copy was retried");
    return outcome.finish(true);
  }
  const made = await createBackup(run);
  warnIfHeld(made, settings.directory, io);
  const tookMs = io.nowMs() - begunMs;
  if (!outcome.isJson) outcome.reporter.info(formatText(made, settings, tookMs));
  outcome.finish(true, toJsonFields(made, settings, tookMs));
}

/** Writes everything to standard error, with priorities if that is the journal. */
function createServiceReporter(io: CliIo): FollowReporter {
  return {
    info: (line) => io.stderr.write(`${line}\n`),
    warn: (line) => writeServiceLine(io, "warn", line),
    error: (line) => writeServiceLine(io, "error", line),
  };
}

/**
 * Reads flags, then variables. A misspelled variable or a bad value is an error: falling back to the default might
 * remove backups that were meant to be kept.
 * @throws {CliError}
 */
function readSettings({ flags, io }: CliInvocation): BackupSettings {
  const { env } = io;
  const variables = new Map(backupFlags.map(({ name }) => [backupVariable(name), name]));
  for (const [variable, text = ""] of Object.entries(env)) {
    if (!variable.startsWith(backupVariablePrefix)) continue;
    const name = variables.get(variable);
    if (name === undefined) {
      const known = [...variables.keys()].join(", ");
      throw badArguments(`${variable} is not a backup setting; expected one of ${known}`);
    }
    if (text === "" || flags.isGiven(name)) continue;
    const leftover = findLeftoverSyntax(text);
    if (leftover !== undefined) writeServiceLine(io, "warn", `warning: ${variable}: ${leftover}`);
    try {
      flags.set(name, text);
    } catch (error) {
      throw badArguments(`${variable}: ${errorMessage(error)}`, { cause: error });
    }
  }
  const metricsFile = flags.text("metrics-file");
  if (metricsFile !== "" && !metricsFile.endsWith(".prom")) {
    throw badArguments(`--metrics-file must end in .prom: current value is ${metricsFile}`);
  }
  return {
    directory: absolute(flags.text("directory")),
    retention: {
      countMax: flags.number("keep"),
      ageMsMax: atLeast(0, "keep-for", flags.durationMs("keep-for")),
      countMin: atLeast(1, "keep-at-least", flags.number("keep-at-least")),
    },
    metricsFile: metricsFile === "" ? undefined : metricsFile,
    isContinuous: yesOrNo("continuous", flags.text("continuous")),
    copies: parseCopySettings((name) => flags.text(name), env),
  };
}

function absolute(path: string): string {
  if (isAbsolute(path)) return path;
  throw badArguments(`--directory must be an absolute path: current value is "${path}"`);
}

function yesOrNo(name: string, value: string): boolean {
  if (value === "yes" || value === "no") return value === "yes";
  throw badArguments(`--${name} must be yes or no: current value is ${JSON.stringify(value)}`);
}

function atLeast(min: number, name: string, value: number): number {
  if (value >= min) return value;
  throw badArguments(`--${name} must be at least ${min}: current value is ${value}`);
}

/** A mistyped recipient is reported at once, not after the backup. @throws {CliError} */
async function checkEncryption({ flags, io }: CliInvocation, { copies }: BackupSettings): Promise<void> {
  if (flags.text("encrypt-to") === "") return;
  if (copies === undefined) {
    return writeServiceLine(
      io,
      "warn",
      "warning: --encrypt-to has no effect without --copy-to: only copies are encrypted",
    );
  }
  const { openEncryption } = await import("../../admin/backup/encryption.ts");
  await openEncryption(copies.recipients ?? []).catch((error: Error) => {
    throw badArguments(error.message);
  });
}

function warnIfHeld({ backup, pruning }: BackupResult, path: string, io: CliIo): void {
  if (pruning.kind !== "hold") {
    if (pruning.spared === undefined) return;
    const text = `${pruning.spared.name} is kept, as the last backup with revisions that the cluster has lost; remove it when it is no longer needed`;
    writeServiceLine(io, "warn", `warning: ${text}`);
    return;
  }
  const { ahead } = pruning;
  const text = `nothing was removed, since ${ahead.name} is ahead of revision ${backup.revision}: the cluster was restored to an earlier state, or is a different cluster. The old backups in ${path} are kept until the new ones alone fill the retention`;
  writeServiceLine(io, "warn", `warning: ${text}`);
}

function listRemoved({ pruning }: BackupResult): string[] {
  return pruning.kind === "remove" ? pruning.surplus.map(({ name }) => name) : [];
}

function formatText(made: BackupResult, { copies, directory }: BackupSettings, tookMs: number): string {
  const { backup, restored, doubt, sizeBytes, endpoint } = made;
  const removed = listRemoved(made);
  const facts = [
    `revision ${backup.revision}`,
    `${restored.store.liveKeys} keys`,
    humanBytes(sizeBytes),
    `from ${endpoint}`,
    doubt === undefined ? "restored and compared" : "restored but not verified",
    ...(copies === undefined ? [] : [`${copies.recipients?.length ? "encrypted and " : ""}copied to ${copies.to}`]),
    `in ${(tookMs / 1_000).toFixed(1)} s`,
  ];
  const rest = removed.length === 0 ? "" : `; removed ${removed.join(", ")}`;
  return `Backup saved at ${directory}/${backup.name}: ${facts.join(", ")}${rest}`;
}

function toJsonFields(made: BackupResult, { directory }: BackupSettings, tookMs: number): object {
  const { backup, restored, doubt, sizeBytes, endpoint, pruning } = made;
  return {
    path: `${directory}/${backup.name}`,
    endpoint,
    revision: backup.revision,
    hash: restored.store.hash,
    totalKey: restored.status.totalKeys,
    liveKeys: restored.store.liveKeys,
    totalSize: sizeBytes,
    durationMs: Math.round(tookMs),
    removed: listRemoved(made),
    isHeld: pruning.kind === "hold",
    copied: made.copied,
    isVerified: doubt === undefined,
  };
}
