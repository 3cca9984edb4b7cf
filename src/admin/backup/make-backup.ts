// Makes one backup: the snapshot, its test restore, the removal of old ones, and the metrics.

import { Client } from "../../client/core/index.ts";
import { ClientError, formatUpstreamError } from "../../client/light/index.ts";
import { actAs, asOwnerOfName, replaceFile } from "../../platform/host/index.ts";
import type { TestRestore } from "../../store/datadir/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type ConnectOptions, withAuthenticated } from "../connection.ts";
import { AdminError } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import { saveSnapshotFile } from "../snapshot-file.ts";
import {
  type Backup,
  type BackupDirectory,
  createBackupEntry,
  newestFirst,
  openBackupDirectory,
  type Pruning,
  planPruning,
} from "./backup-directory.ts";
import { isOperationalError, type OperationClock, type StoreLog } from "./operation.ts";
import type { BackupSettings } from "./settings.ts";

export interface BackupOptions {
  readonly settings: BackupSettings;
  readonly connect: ConnectOptions;
  readonly clock: OperationClock;
  readonly reporter: Reporter;
  /** For the test restore. */
  readonly storeLog: StoreLog;
  readonly signal: AbortSignal;
}

/** @throws {AdminError} in which case all earlier backups still exist */
export function createBackup(options: BackupOptions): Promise<BackupResult> {
  return saveBackup(options).catch(rethrowAsFailedBackup);
}

/** Converts a failure to a one-line `AdminError`. Bugs propagate unchanged. */
export function rethrowAsFailedBackup(error: unknown): never {
  throw isOperationalError(error) ? new AdminError(`backup failed: ${error.message}`, { cause: error }) : error;
}

/** Like `createBackup`, for callers that describe the failure themselves. @throws {Error} */
export async function saveBackup(options: BackupOptions): Promise<BackupResult> {
  const { settings, clock, signal } = options;
  const begunMs = clock.nowMs();
  const directory = await openBackupDirectory(settings.directory);
  const { copies } = settings;
  const work = async (): Promise<BackupResult> => {
    const made = await makeBackup(directory, options);
    if (copies === undefined) return made;
    const { copyMissing, openCopyStore } = await import("./copies.ts");
    try {
      const store = await openCopyStore(copies, directory.owner);
      return { ...made, copied: await unlessAborted(copyMissing(directory.path, store), signal) };
    } catch (error) {
      const text = `${made.backup.name} is saved, but not copied: ${(error as Error).message}`;
      throw new Error(text, { cause: error });
    }
  };
  return withMetrics(work, { ...options, directory, begunMs });
}

interface Run extends BackupOptions {
  readonly directory: BackupDirectory;
  readonly begunMs: number;
}

/** Writes the metrics and cleans up the directory, whether or not the backup succeeds. */
async function withMetrics(work: () => Promise<BackupResult>, backup: Run): Promise<BackupResult> {
  try {
    const made = await work().catch(async (error: unknown) => {
      // A failure to write the metrics must not hide the backup's error.
      await writeRunMetrics(false, backup).catch((other: Error) => {
        backup.reporter.warn(other.message);
      });
      throw error;
    });
    await writeRunMetrics(true, backup);
    return made;
  } finally {
    await backup.directory.close();
  }
}

async function writeRunMetrics(isSuccess: boolean, { directory, settings, clock, begunMs }: Run) {
  if (settings.metricsFile === undefined) return;
  const backups = newestFirst(await directory.list());
  const [newest] = backups;
  const text = formatBackupMetrics({
    directory: directory.path,
    kept: backups.length,
    newest: newest && { ...newest, sizeBytes: await directory.sizeOf(newest) },
    run: { isSuccess, endedAt: clock.date(), durationMs: clock.nowMs() - begunMs },
  });
  await writeMetricsFile(settings.metricsFile, text);
}

export interface BackupResult {
  readonly backup: Backup;
  readonly endpoint: string;
  readonly sizeBytes: number;
  readonly verified: TestRestore;
  readonly pruning: Pruning;
  /** Names of files copied elsewhere. */
  readonly copied: readonly string[];
}

/**
 * Saves, verifies and names the snapshot, and only then removes old ones.
 * @throws {Error} in which case all earlier backups still exist
 */
async function makeBackup(directory: BackupDirectory, options: BackupOptions): Promise<BackupResult> {
  const { settings, clock, storeLog, signal } = options;
  const takenAt = clock.date();
  const earlier = await directory.list();
  const { endpoint, bytes: sizeBytes } = await download(directory, options);
  const verified = await unlessAborted(verify(directory, storeLog), signal);
  const backup = createBackupEntry(takenAt, verified.store.revision);
  await directory.accept(backup);
  const others = earlier.filter(({ name }) => name !== backup.name);
  const pruning = planPruning(backup, others, settings.retention);
  if (pruning.kind === "remove") {
    for (const old of pruning.surplus) await removeOldBackup(directory, old, backup);
  }
  return { backup, endpoint, sizeBytes, verified, pruning, copied: [] };
}

async function removeOldBackup(directory: BackupDirectory, old: Backup, made: Backup): Promise<void> {
  try {
    await directory.remove(old);
  } catch (error) {
    const { message } = error as Error;
    throw new Error(`${made.name} is saved, but ${old.name} cannot be removed: ${message}`, { cause: error });
  }
}

async function verify({ owner, unverified, restored }: BackupDirectory, storeLog: StoreLog): Promise<TestRestore> {
  const { memberTools, testRestore } = await import("../../store/datadir/index.ts");
  try {
    return await actAs(owner, () => testRestore(unverified, restored, memberTools({ stderr: storeLog })));
  } catch (error) {
    const text = `the test restore failed, so the snapshot is not kept: ${formatCauses(error as Error)}`;
    throw new Error(text, { cause: error });
  }
}

/** An error with its cause: only the database's cause says that a disk is full. */
function formatCauses({ message, cause }: Error): string {
  return cause instanceof Error ? `${message}: ${formatCauses(cause)}` : message;
}

/** A restore cannot be interrupted: the process exits, and the next run removes the leftover files. */
function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise: aborted, reject: abort } = Promise.withResolvers<never>();
  const onAbort = (): void => abort(new Error("interrupted"));
  signal.addEventListener("abort", onAbort, { once: true });
  if (signal.aborted) onAbort();
  return Promise.race([work, aborted]).finally(() => signal.removeEventListener("abort", onAbort));
}

const { Range } = services["etcdserverpb.KV"];

/** Attempts at one endpoint before the next one is tried. */
const attemptsMax = 3;
/** Space for the WAL of the restored member, and for data that LevelDB writes twice while it is filled. */
const restoreExtraBytes = 128 << 20;

interface Download {
  readonly endpoint: string;
  readonly bytes: number;
}

/**
 * Downloads the snapshot from the first endpoint that succeeds.
 * @throws {Error} with the reason for every endpoint, or the disk's error
 */
async function download(directory: BackupDirectory, options: BackupOptions): Promise<Download> {
  const rejections: string[] = [];
  for (const endpoint of options.connect.clientOptions.endpoints) {
    try {
      const bytes = await downloadFrom(endpoint, directory, options);
      return { endpoint, bytes };
    } catch (error) {
      const reason = options.signal.aborted ? undefined : describeRejection(error);
      if (reason === undefined) throw error;
      rejections.push(`${endpoint}: ${reason}`);
    }
  }
  throw new Error(`no endpoint returned a snapshot: ${rejections.join("; ")}`);
}

/** The error of a server or connection; undefined for all other errors. */
function describeRejection(error: unknown): string | undefined {
  // `withAuthenticated` has converted the client's errors.
  if (!(error instanceof AdminError)) return undefined;
  return error.cause instanceof ClientError ? innermost(error.cause) : error.message;
}

/** The root cause, which is more specific than an unreachable endpoint. */
function innermost(error: ClientError): string {
  return error.cause instanceof ClientError ? innermost(error.cause) : formatUpstreamError(error);
}

async function downloadFrom(
  endpoint: string,
  directory: BackupDirectory,
  { connect: { clientOptions, options }, reporter, signal }: BackupOptions,
): Promise<number> {
  const own = {
    ...clientOptions,
    endpoints: [endpoint],
    whenUnreachable: "fail",
    attemptsMax,
    onFailedAttempt: () => {},
  } as const;
  return withAuthenticated(
    { clientOptions: own, options },
    () => new Client(own),
    async (client) => {
      const reason = await checkQuorum(client, options.timeoutMs);
      const pieces = withSpaceCheck(client.snapshot({ signal }), directory);
      const bytes = await saveSnapshotFile(directory.unverified, pieces, {
        onOpened: () => {},
        owner: directory.owner,
      });
      if (reason !== undefined) {
        const text = `warning: no quorum (${reason}); saved this member's data, which may be stale`;
        reporter.warn(text);
      }
      return bytes;
    },
  );
}

/** A member without a quorum may be behind. Its data is still worth saving. */
async function checkQuorum(client: Client, timeoutMs: number | undefined): Promise<string | undefined> {
  try {
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from("health") });
    await client.unary(Range, request, { timeoutMs });
    return undefined;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    const reason = formatUpstreamError(error);
    // A permission error also proves that there is a quorum.
    return reason.includes("permission denied") ? undefined : reason;
  }
}

/** Passes the chunks through. Fails if there is not enough disk space for them and the test restore. */
async function* withSpaceCheck(
  responses: AsyncIterable<etcdserverpb.SnapshotResponse>,
  directory: BackupDirectory,
): AsyncGenerator<Buffer> {
  let isFirst = true;
  for await (const { blob, remainingBytes } of responses) {
    if (isFirst) {
      const bytes = blob.length + Number(remainingBytes);
      await directory.requireSpace(2 * bytes + restoreExtraBytes, "the backup and its test restore");
    }
    isFirst = false;
    yield blob;
  }
}

// The metrics file for node_exporter's textfile collector. Everything except the last run is read from the directory,
// so that a failed run does not forget the last success.

interface BackupState {
  readonly directory: string;
  readonly kept: number;
  /** Undefined: there is none. */
  readonly newest: (Backup & { readonly sizeBytes: number }) | undefined;
  readonly run: { readonly isSuccess: boolean; readonly endedAt: Date; readonly durationMs: number };
}

/** Gauges, by name. */
export const backupMetrics = {
  etcd_backup_last_success_timestamp_seconds:
    "When the newest verified backup was taken, since 1970; 0 if there is none.",
  etcd_backup_last_success_size_bytes: "Size of the newest verified backup.",
  etcd_backup_last_success_revision: "Revision of the newest verified backup.",
  etcd_backup_kept: "Verified backups that are kept.",
  etcd_backup_last_run_success: "Whether the last run made and verified a backup: 1 or 0.",
  etcd_backup_last_run_timestamp_seconds: "When the last run ended, since 1970.",
  etcd_backup_last_run_duration_seconds: "How long the last run took.",
} as const;

export function formatBackupMetrics({ directory, kept, newest, run }: BackupState): string {
  const values: Readonly<Record<keyof typeof backupMetrics, number>> = {
    etcd_backup_last_success_timestamp_seconds: (newest?.takenAtMs ?? 0) / 1_000,
    etcd_backup_last_success_size_bytes: newest?.sizeBytes ?? 0,
    etcd_backup_last_success_revision: newest?.revision ?? 0,
    etcd_backup_kept: kept,
    etcd_backup_last_run_success: run.isSuccess ? 1 : 0,
    etcd_backup_last_run_timestamp_seconds: run.endedAt.getTime() / 1_000,
    etcd_backup_last_run_duration_seconds: run.durationMs / 1_000,
  };
  const label = `{directory="${escaped(directory)}"}`;
  return Object.entries(backupMetrics)
    .map(([name, help]) => {
      const value = values[name as keyof typeof backupMetrics];
      return `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${name}${label} ${value}\n`;
    })
    .join("");
}

function escaped(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}

/** Readable by all: it contains nothing from the cluster. */
const fileMode = 0o644;

/** Replaced atomically. The collector ignores files whose names do not end in .prom. */
export async function writeMetricsFile(path: string, text: string): Promise<void> {
  try {
    await asOwnerOfName(path, () => replaceFile(path, text, { mode: fileMode }));
  } catch (error) {
    throw new Error(`cannot write ${path}: ${(error as Error).message}`, { cause: error });
  }
}
