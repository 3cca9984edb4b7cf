// Makes one backup: the snapshot, its test restore, the removal of old ones, and the metrics.

import type { Setting } from "../../bin/etcdctl/connection.ts";
import { tell } from "../../bin/etcdctl/log-line.ts";
import { saveWithSum } from "../../bin/etcdctl/snapshot.ts";
import { Client } from "../../client/core/index.ts";
import { ClientError, upstreamText } from "../../client/light/index.ts";
import { CliError, type CliIo } from "../../platform/cli/index.ts";
import { actAs, asOwnerOfName, replaceFile } from "../../platform/host/index.ts";
import type { TestRestore } from "../../store/datadir/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { withAuthenticated } from "../connection.ts";
import {
  type Backup,
  type BackupDirectory,
  backupOf,
  type Clearance,
  clearanceOf,
  newestFirst,
  openBackupDirectory,
  type Retention,
} from "./backup-directory.ts";
import type { BackupSettings } from "./settings.ts";

interface SaveOptions {
  readonly settings: BackupSettings;
  readonly setting: Setting;
  readonly io: CliIo;
  readonly signal: AbortSignal;
}

/** @throws {Error} with all earlier backups still there */
export async function saveBackup({ settings, setting, io, signal }: SaveOptions): Promise<MadeBackup> {
  const begunMs = io.nowMs();
  const directory = await openBackupDirectory(settings.directory);
  const { copies, retention } = settings;
  const work = async (): Promise<MadeBackup> => {
    const made = await makeBackup(directory, { setting, retention }, { io, signal });
    if (copies === undefined) return made;
    const { copyMissing, openCopyStore } = await import("./copies.ts");
    try {
      const store = await openCopyStore(copies, io.env, directory.owner);
      return { ...made, copied: await unlessAborted(copyMissing(directory.path, store), signal) };
    } catch (error) {
      const text = `${made.backup.name} is saved, but not copied: ${(error as Error).message}`;
      throw new Error(text, { cause: error });
    }
  };
  return making(work, { directory, settings, io, begunMs });
}

interface Run {
  readonly directory: BackupDirectory;
  readonly settings: BackupSettings;
  readonly io: CliIo;
  readonly begunMs: number;
}

/** Writes the metrics and cleans up the directory, whether or not the backup succeeds. */
async function making(work: () => Promise<MadeBackup>, backup: Run): Promise<MadeBackup> {
  try {
    const made = await work().catch(async (error: unknown) => {
      // A failure to write the metrics must not hide the backup's error.
      await tellMetrics(false, backup).catch((other: Error) => {
        tell(backup.io, "warn", other.message);
      });
      throw error;
    });
    await tellMetrics(true, backup);
    return made;
  } finally {
    await backup.directory.close();
  }
}

async function tellMetrics(isSuccess: boolean, { directory, settings, io, begunMs }: Run) {
  if (settings.metricsFile === undefined) return;
  const backups = newestFirst(await directory.list());
  const [newest] = backups;
  const text = backupMetricsText({
    directory: directory.path,
    kept: backups.length,
    newest: newest && { ...newest, sizeBytes: await directory.sizeOf(newest) },
    run: { isSuccess, endedAt: io.date(), durationMs: io.nowMs() - begunMs },
  });
  await writeMetricsFile(settings.metricsFile, text);
}

export interface MadeBackup {
  readonly backup: Backup;
  readonly endpoint: string;
  readonly sizeBytes: number;
  readonly tried: TestRestore;
  readonly clearance: Clearance;
  /** Names of files copied elsewhere. */
  readonly copied: readonly string[];
}

/**
 * Saves, verifies and names the snapshot, and only then removes old ones.
 * @throws {Error} with all earlier backups still there
 */
async function makeBackup(
  directory: BackupDirectory,
  { setting, retention }: { readonly setting: Setting; readonly retention: Retention },
  { io, signal }: { readonly io: CliIo; readonly signal: AbortSignal },
): Promise<MadeBackup> {
  const takenAt = io.date();
  const earlier = await directory.list();
  const { endpoint, bytes: sizeBytes } = await download(directory, setting, { io, signal });
  const tried = await unlessAborted(tryIt(directory, io), signal);
  const backup = backupOf(takenAt, tried.store.revision);
  await directory.accept(backup);
  const others = earlier.filter(({ name }) => name !== backup.name);
  const clearance = clearanceOf(backup, others, retention);
  if (clearance.kind === "remove") {
    for (const old of clearance.surplus) await removeOr(directory, old, backup);
  }
  return { backup, endpoint, sizeBytes, tried, clearance, copied: [] };
}

async function removeOr(directory: BackupDirectory, old: Backup, made: Backup): Promise<void> {
  try {
    await directory.remove(old);
  } catch (error) {
    const { message } = error as Error;
    throw new Error(`${made.name} is saved, but ${old.name} cannot be removed: ${message}`, { cause: error });
  }
}

async function tryIt({ owner, unverified, restored }: BackupDirectory, io: CliIo): Promise<TestRestore> {
  const { memberTools, testRestore } = await import("../../store/datadir/index.ts");
  try {
    return await actAs(owner, () => testRestore(unverified, restored, memberTools(io)));
  } catch (error) {
    const text = `the test restore failed, so the snapshot is not kept: ${sentenceOfFailure(error as Error)}`;
    throw new Error(text, { cause: error });
  }
}

/** An error with its cause: only the database's cause says that a disk is full. */
function sentenceOfFailure({ message, cause }: Error): string {
  return cause instanceof Error ? `${message}: ${sentenceOfFailure(cause)}` : message;
}

/** A restore cannot be interrupted: the process exits, and the next run removes the remains. */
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
/** Room for the log of the restored member, and for data that LevelDB writes twice while it is filled. */
const restoreExtraBytes = 128 << 20;

interface Download {
  readonly endpoint: string;
  readonly bytes: number;
}

/**
 * Downloads the snapshot from the first endpoint that succeeds.
 * @throws {Error} with the reason for every endpoint, or the disk's error
 */
async function download(
  directory: BackupDirectory,
  setting: Setting,
  { io, signal }: { readonly io: CliIo; readonly signal: AbortSignal },
): Promise<Download> {
  const rejections: string[] = [];
  for (const endpoint of setting.clientOptions.endpoints) {
    try {
      const bytes = await downloadFrom(endpoint, directory, setting, { io, signal });
      return { endpoint, bytes };
    } catch (error) {
      const refused = signal.aborted ? undefined : rejectionOf(error);
      if (refused === undefined) throw error;
      rejections.push(`${endpoint}: ${refused}`);
    }
  }
  throw new Error(`no endpoint gave a snapshot: ${rejections.join("; ")}`);
}

/** The error of a server or connection; undefined for all other errors. */
function rejectionOf(error: unknown): string | undefined {
  // Errors of the client's work are already converted for the command line.
  if (!(error instanceof CliError)) return undefined;
  return error.cause instanceof ClientError ? innermost(error.cause) : error.message;
}

/** The root cause, which is more specific than an unreachable endpoint. */
function innermost(error: ClientError): string {
  return error.cause instanceof ClientError ? innermost(error.cause) : upstreamText(error);
}

async function downloadFrom(
  endpoint: string,
  directory: BackupDirectory,
  { clientOptions, options }: Setting,
  { io, signal }: { readonly io: CliIo; readonly signal: AbortSignal },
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
      const reason = await reasonOfNoQuorum(client, options.timeoutMs);
      const pieces = withRoom(client.snapshot({ signal }), directory);
      const bytes = await saveWithSum(directory.unverified, pieces, { onOpened: () => {}, owner: directory.owner });
      if (reason !== undefined) {
        const text = `warning: no quorum answered (${reason}): what this member has was saved, which may be older`;
        tell(io, "warn", text);
      }
      return bytes;
    },
  );
}

/** A member without a quorum may be behind. Its data is still worth saving. */
async function reasonOfNoQuorum(client: Client, timeoutMs: number | undefined): Promise<string | undefined> {
  try {
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from("health") });
    await client.unary(Range, request, { timeoutMs });
    return undefined;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    const reason = upstreamText(error);
    // A permission error also proves that there is a quorum.
    return reason.includes("permission denied") ? undefined : reason;
  }
}

/** Passes the chunks through. Fails if there is not enough disk space for them and the test restore. */
async function* withRoom(
  responses: AsyncIterable<etcdserverpb.SnapshotResponse>,
  directory: BackupDirectory,
): AsyncGenerator<Buffer> {
  let isFirst = true;
  for await (const { blob, remainingBytes } of responses) {
    if (isFirst) {
      const bytes = blob.length + Number(remainingBytes);
      await directory.needRoom(2 * bytes + restoreExtraBytes, "the backup and its test restore");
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

export function backupMetricsText({ directory, kept, newest, run }: BackupState): string {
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
