// Records everything that is written to the cluster after the newest backup, until it is aborted.
//
// Uses one watch on all keys. Every write produces one revision and at least one event, so consecutive revisions prove
// that nothing is missing. A watch does not report users, roles or alarms: those come from the backup.
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { Client } from "../../client/core/index.ts";
import { ClientError, formatUpstreamError, Status } from "../../client/light/index.ts";
import { becomeAccount, hostDisk, makeNamesDurable, nameProcess, tryLock } from "../../platform/host/index.ts";
import { etcdserverpb, type mvccpb, services } from "../../wire/protobuf/index.ts";
import type { Reporter } from "../reporter.ts";
import { type Backup, newestBackup, prepareBackupDirectory } from "./backup-directory.ts";
import { backupStem, type ChangeFrame, ChangeWriter, changeFilePath, readFrames } from "./change-file.ts";
import { copyMissing, openCopyStore } from "./copies.ts";
import {
  changeFileBytesMax,
  copyChangesEveryMs,
  knownLeasesMax,
  leaseRequestsMax,
  progressEveryMs,
  retryMs,
  silenceMsMax,
  syncEveryMs,
} from "./limits.ts";
import { type BackupOptions, rethrowAsFailedBackup, saveBackup } from "./make-backup.ts";
import type { OperationClock } from "./operation.ts";
import { listChangeFiles } from "./recorded.ts";

const lockName = ".etcd-backup-changes-lock";

export interface FollowReporter extends Reporter {
  /** Changes were lost: some revisions cannot be restored. */
  error(line: string): void;
}

interface FollowOptions extends BackupOptions {
  readonly reporter: FollowReporter;
}

/**
 * Runs until the signal aborts. Failures of the cluster are reported and retried.
 * @throws {AdminError} if the directory cannot be used, or another process is recording to it
 */
export function followChanges(options: FollowOptions): Promise<void> {
  return follow(options).catch(rethrowAsFailedBackup);
}

async function follow(options: FollowOptions): Promise<void> {
  const { settings, reporter, signal } = options;
  const { directory } = settings;
  await nameProcess("etcdctl");
  const owner = await prepareBackupDirectory(directory);
  if (owner !== undefined) {
    // Permanently, as recording, copying and backups overlap. The account may be unable to read this program's files.
    await import("../../store/datadir/index.ts");
    becomeAccount(owner);
  }
  const lock = tryLock(join(directory, lockName));
  if (lock === undefined) throw new Error(`another process is already recording changes to ${directory}`);
  const copying = copyRegularly(options);
  let waitMs: number = retryMs.first;
  try {
    while (!signal.aborted) {
      try {
        const backup = (await newestBackup(directory)) ?? (await tryBackup(options));
        if (backup !== undefined) {
          await recordAfter(backup, { ...options, onRecording: () => (waitMs = retryMs.first) });
          continue;
        }
      } catch (error) {
        if (signal.aborted) break;
        if (error instanceof GapError) {
          reporter.error(`${error.message}; taking a new backup and recording from there`);
          if ((await tryBackup(options)) !== undefined) continue;
        } else reporter.warn(`cannot record changes: ${describeError(error)}`);
      }
      await pause(waitMs, undefined, { signal }).catch(() => undefined);
      waitMs = Math.min(2 * waitMs, retryMs.most);
    }
  } finally {
    clearInterval(copying);
    lock.release();
  }
}

/** Copies the recorded changes periodically, so that they survive the loss of this machine. */
function copyRegularly({ settings, reporter }: FollowOptions): NodeJS.Timeout | undefined {
  const { copies, directory } = settings;
  if (copies === undefined) return undefined;
  let isCopying = false;
  return setInterval(() => {
    if (isCopying) return;
    isCopying = true;
    openCopyStore(copies)
      .then((store) => copyMissing(directory, store))
      .catch((error: Error) => reporter.warn(`cannot copy changes: ${error.message}`))
      .finally(() => {
        isCopying = false;
      });
  }, copyChangesEveryMs);
}

function describeError(error: unknown): string {
  return error instanceof ClientError ? formatUpstreamError(error) : (error as Error).message;
}

/** Undefined if the backup failed, or another process is making one. */
async function tryBackup(options: FollowOptions): Promise<Backup | undefined> {
  try {
    return (await saveBackup(options)).backup;
  } catch (error) {
    if (!options.signal.aborted) options.reporter.warn(`backup failed: ${(error as Error).message}`);
    return undefined;
  }
}

/** Returns when a later backup exists, or the signal aborts. @throws {GapError | Error} */
async function recordAfter(backup: Backup, options: FollowOptions & { onRecording(): void }): Promise<void> {
  const { settings, connect, clock, reporter, signal, onRecording } = options;
  const { directory } = settings;
  const position = await findResumePosition(directory, backup);
  const client = new Client({ ...connect.clientOptions, onFailedAttempt: () => {} });
  try {
    const session = new Session({ client, directory, backup, position, clock, signal });
    await session.run({
      onRecording(last) {
        onRecording();
        reporter.info(`recording changes after revision ${last}, with ${backup.name}`);
      },
    });
  } finally {
    client.close();
  }
}

async function findResumePosition(directory: string, backup: Backup): Promise<ResumePosition> {
  const stem = backupStem(backup.name);
  const files = await listChangeFiles(directory);
  const own = files.filter((file) => file.backup === stem);
  const newest = own.at(-1);
  if (newest !== undefined) {
    const path = join(directory, newest.name);
    let position = { last: newest.firstRevision - 1, end: 0, clusterId: 0n };
    for await (const { frame, end } of readFrames(path)) {
      const { clusterId } = frame.kind === "begin" ? frame : position;
      position = { clusterId, end, last: lastRevisionIn(frame) ?? position.last };
    }
    const { last, end, clusterId } = position;
    return { last, file: end === 0 ? undefined : { path, end, clusterId } };
  }
  const earlier = files.filter((file) => file.backup < stem).at(-1)?.backup;
  if (earlier === undefined) return { last: backup.revision, file: undefined };
  const paths = files.filter((file) => file.backup === earlier).map(({ name }) => join(directory, name));
  return carryOver(paths, { directory, backup });
}

function lastRevisionIn(frame: ChangeFrame): number | undefined {
  return frame.kind === "changes" ? frame.events.at(-1)?.kv?.modRevision : undefined;
}

/**
 * Changes recorded during a backup belong to both it and the previous one. They are copied with their timestamps, since
 * the server may have compacted them. The file is renamed into place when complete.
 */
async function carryOver(
  paths: readonly string[],
  { directory, backup }: { readonly directory: string; readonly backup: Backup },
): Promise<ResumePosition> {
  const { revision: after } = backup;
  const path = changeFilePath(directory, { backup: backupStem(backup.name), firstRevision: after + 1 });
  const unfinished = `${path}.partial`;
  let writer: ChangeWriter | undefined;
  let clusterId = 0n;
  let last = 0;
  let reachedMs: number | undefined;
  for (const from of paths) {
    for await (const { frame } of readFrames(from)) {
      if (frame.kind === "begin") {
        clusterId = frame.clusterId;
        last = Math.max(last, frame.after);
        continue;
      }
      last = lastRevisionIn(frame) ?? last;
      if (last <= after) {
        if (last === after && frame.kind !== "lease") reachedMs ??= frame.atMs;
        if (frame.kind !== "lease") continue;
      }
      if (writer === undefined) {
        writer = await ChangeWriter.create(unfinished, { kind: "begin", clusterId, after });
      }
      if (reachedMs !== undefined && frame.kind !== "lease") {
        await writer.append([{ kind: "quiet", atMs: reachedMs }]);
        reachedMs = undefined;
      }
      await writer.append([frame.kind === "changes" ? laterThan(after, frame) : frame]);
    }
  }
  if (writer === undefined) return { last: Math.max(last, after), file: undefined };
  const end = writer.sizeBytes;
  await writer.close();
  if (last <= after) {
    await rm(unfinished);
    return { last: after, file: undefined };
  }
  await rename(unfinished, path);
  await makeNamesDurable(hostDisk(), path);
  return { last, file: { path, end, clusterId } };
}

function laterThan(after: number, frame: ChangeFrame & { readonly kind: "changes" }): ChangeFrame {
  return { ...frame, events: frame.events.filter(({ kv }) => kv!.modRevision > after) };
}

const { Watch } = services["etcdserverpb.Watch"];
const { LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { LeaseTimeToLiveRequest, WatchCreateRequest, WatchProgressRequest, WatchRequest } = etcdserverpb;

/** Changes are missing and cannot be fetched. A new backup is required. */
class GapError extends Error {
  override readonly name = "GapError";
}

/** Where recording continues. */
interface ResumePosition {
  /** The last recorded revision, or that of the backup. */
  readonly last: number;
  /** Undefined: nothing was recorded yet. */
  readonly file: { readonly path: string; readonly end: number; readonly clusterId: bigint } | undefined;
}

interface SessionOptions {
  readonly client: Client;
  readonly directory: string;
  readonly backup: Backup;
  readonly position: ResumePosition;
  readonly clock: OperationClock;
  readonly signal: AbortSignal;
}

/** One watch, from the last recorded revision on. */
class Session {
  readonly #options: SessionOptions;
  readonly #knownLeases = new Set<bigint>();
  #last: number;
  #writer: ChangeWriter | undefined;
  /** Changes up to this revision were made before the watch began. */
  #lateUntil = 0;
  #clusterId = 0n;
  /** The pending progress request. */
  #pendingProgress: { readonly atMs: number; readonly nowMs: number } | undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#last = options.position.last;
  }

  /** Returns when a later backup exists, or the signal aborts. @throws {GapError | ClientError | Error} */
  async run({ onRecording }: { onRecording(last: number): void }): Promise<void> {
    const { client, signal, clock } = this.#options;
    const stream = await client.stream(Watch, { signal });
    const everything = Buffer.from([0]);
    const createRequest = WatchCreateRequest.create({
      key: everything,
      rangeEnd: everything,
      startRevision: BigInt(this.#last + 1),
    });
    const leave = (): void => stream.cancel();
    signal.addEventListener("abort", leave);
    stream.send(WatchRequest.create({ createRequest }));
    let requestedMs = clock.nowMs();
    let syncedMs = requestedMs;
    let failure: unknown;
    const ticker = setInterval(() => {
      const nowMs = clock.nowMs();
      if (this.#pendingProgress !== undefined) {
        if (nowMs - this.#pendingProgress.nowMs < silenceMsMax) return;
        const message = `the server has not responded for ${silenceMsMax / 1_000} s`;
        stream.cancel(new ClientError({ code: Status.unavailable, message }));
      } else if (nowMs - requestedMs >= progressEveryMs) {
        requestedMs = nowMs;
        this.#pendingProgress = { atMs: clock.date().getTime(), nowMs };
        stream.send(WatchRequest.create({ progressRequest: WatchProgressRequest.create({}) }));
      }
      if (nowMs - syncedMs < syncEveryMs) return;
      syncedMs = nowMs;
      this.#writer?.sync().catch((error: unknown) => {
        failure = error;
        stream.cancel();
      });
    }, syncEveryMs);
    try {
      if (signal.aborted) leave();
      for await (const response of stream.responses()) {
        if (response.canceled) throw describeRejection(response, this.#last);
        if (response.created) {
          await this.#begin(response.header!);
          onRecording(this.#last);
        } else if (response.events.length > 0) await this.#record(response.events);
        else if (await this.#recordProgress(response.header!.revision)) return;
      }
      if (failure !== undefined) throw failure;
      if (!signal.aborted) throw new Error("the server closed the watch");
    } finally {
      clearInterval(ticker);
      signal.removeEventListener("abort", leave);
      stream.cancel();
      await this.#writer?.close();
    }
  }

  async #begin({ clusterId, revision }: etcdserverpb.ResponseHeader): Promise<void> {
    const { file } = this.#options.position;
    if (file !== undefined && file.clusterId !== clusterId) {
      throw new GapError("the cluster ID has changed");
    }
    if (revision < this.#last) {
      throw new GapError(`the cluster is at revision ${revision}, below the last saved revision ${this.#last}`);
    }
    this.#clusterId = clusterId;
    this.#lateUntil = revision;
    this.#writer = file === undefined ? await this.#createFile() : await ChangeWriter.resume(file.path, file.end);
  }

  #createFile(): Promise<ChangeWriter> {
    const { directory, backup } = this.#options;
    const name = { backup: backupStem(backup.name), firstRevision: this.#last + 1 };
    const begin = { kind: "begin", clusterId: this.#clusterId, after: this.#last } as const;
    return ChangeWriter.create(changeFilePath(directory, name), begin);
  }

  async #record(events: readonly mvccpb.Event[]): Promise<void> {
    const atMs = this.#options.clock.date().getTime();
    let next = this.#last;
    for (const { kv } of events) {
      const revision = kv!.modRevision;
      if (revision !== next && revision !== next + 1) {
        throw new GapError(`revision ${next + 1} is missing: the server sent ${revision} after ${next}`);
      }
      next = revision;
    }
    const isLate = ({ kv }: mvccpb.Event): boolean => kv!.modRevision <= this.#lateUntil;
    const late = events.filter(isLate);
    const live = events.filter((event) => !isLate(event));
    const frames: ChangeFrame[] = await this.#queryLeaseTtls(events);
    if (late.length > 0) frames.push({ kind: "changes", atMs, isLate: true, events: late });
    if (live.length > 0) frames.push({ kind: "changes", atMs, isLate: false, events: live });
    await this.#writer!.append(frames);
    this.#last = next;
    if (this.#writer!.sizeBytes >= changeFileBytesMax) await this.#nextFile();
  }

  /** Verifies the full file and starts a new one. The next session fetches any unreadable changes again. */
  async #nextFile(): Promise<void> {
    const { path, sizeBytes } = this.#writer!;
    await this.#writer!.close();
    let readable = 0;
    for await (const { end } of readFrames(path)) readable = end;
    if (readable !== sizeBytes) {
      this.#writer = undefined;
      throw new Error(`${path} is damaged at byte ${readable}`);
    }
    this.#writer = await this.#createFile();
  }

  async #queryLeaseTtls(events: readonly mvccpb.Event[]): Promise<ChangeFrame[]> {
    const ids = new Set(events.map(({ kv }) => kv!.lease));
    const unknown = [...ids].filter((id) => id !== 0n && !this.#knownLeases.has(id));
    const frames: ChangeFrame[] = [];
    if (this.#knownLeases.size + unknown.length > knownLeasesMax) this.#knownLeases.clear();
    for (let from = 0; from < unknown.length; from += leaseRequestsMax) {
      const some = unknown.slice(from, from + leaseRequestsMax);
      frames.push(...(await Promise.all(some.map((id) => this.#queryLeaseTtl(id)))));
    }
    for (const id of unknown) this.#knownLeases.add(id);
    return frames;
  }

  async #queryLeaseTtl(id: bigint): Promise<ChangeFrame> {
    const request = LeaseTimeToLiveRequest.create({ id });
    const { grantedTtl, ttl } = await this.#options.client.unary(LeaseTimeToLive, request, { timeoutMs: silenceMsMax });
    // The lease may have expired or been revoked.
    return { kind: "lease", id, term: ttl < 0n ? 0n : grantedTtl };
  }

  /** @returns whether a later backup takes over */
  async #recordProgress(revision: number): Promise<boolean> {
    const pending = this.#pendingProgress;
    this.#pendingProgress = undefined;
    // Old servers respond before the watch has caught up.
    if (pending !== undefined && revision === this.#last) {
      await this.#writer!.append([{ kind: "quiet", atMs: pending.atMs }]);
    }
    const { backup, directory } = this.#options;
    const newest = await newestBackup(directory);
    return newest !== undefined && newest.name !== backup.name && newest.revision <= this.#last;
  }
}

function describeRejection({ compactRevision, cancelReason }: etcdserverpb.WatchResponse, last: number): Error {
  if (compactRevision === 0) return new Error(cancelReason || "the server rejected the watch");
  return new GapError(`revisions ${last + 1} to ${compactRevision} were compacted before they were recorded`);
}
