// Records everything that is written to the cluster after the newest backup, until the process is asked to end.
//
// Uses one watch on all keys. Every write produces one revision and at least one event, so consecutive revisions prove
// that nothing is missing. A watch does not report users, roles or alarms: those come from the backup.
import { rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Setting } from "../../bin/etcdctl/connection.ts";
import { tell } from "../../bin/etcdctl/log-line.ts";
import { Client } from "../../client/core/index.ts";
import { ClientError, Status, upstreamText } from "../../client/light/index.ts";
import { type CliIo, interruption } from "../../platform/cli/index.ts";
import { becomeAccount, hostDisk, makeNamesDurable, tryLock } from "../../platform/host/index.ts";
import { etcdserverpb, type mvccpb, services } from "../../wire/protobuf/index.ts";
import { type Backup, newestBackup, prepareBackupDirectory } from "./backup-directory.ts";
import { type ChangeFrame, ChangeWriter, changeFilePath, readFrames, stemOf } from "./change-file.ts";
import { copyMissing, openCopyStore } from "./copies.ts";
import {
  askEveryMs,
  changeFileBytesMax,
  copyChangesEveryMs,
  knownLeasesMax,
  leaseQuestionsMax,
  retryMs,
  silenceMsMax,
  syncEveryMs,
} from "./limits.ts";
import { saveBackup } from "./make-backup.ts";
import { listChangeFiles } from "./recorded.ts";
import type { BackupSettings } from "./settings.ts";

const lockName = ".etcd-backup-changes-lock";

interface Following {
  readonly settings: BackupSettings;
  readonly setting: Setting;
  readonly io: CliIo;
}

/** @throws {Error} if the directory cannot be used, or another process records there */
export async function followChanges(following: Following): Promise<void> {
  const { settings, io } = following;
  const { directory } = settings;
  // `ps` and `top` would show Node's name for the thread.
  await writeFile("/proc/self/comm", "etcdctl").catch(() => undefined);
  const owner = await prepareBackupDirectory(directory);
  if (owner !== undefined) {
    // For good, since recording, copying and backups overlap. The account may be unable to read this program's files.
    await import("../../store/datadir/index.ts");
    becomeAccount(owner);
  }
  const lock = tryLock(join(directory, lockName));
  if (lock === undefined) throw new Error(`changes are already recorded to ${directory}`);
  const signal = interruption(io);
  const copying = copyRegularly(following);
  let waitMs: number = retryMs.first;
  try {
    while (!signal.aborted) {
      try {
        const backup = (await newestBackup(directory)) ?? (await makeBackup(following, signal));
        if (backup !== undefined) {
          await recordAfter(backup, { following, signal, onRecording: () => (waitMs = retryMs.first) });
          continue;
        }
      } catch (error) {
        if (signal.aborted) break;
        if (error instanceof GapError) {
          tell(io, "error", `${error.message}: another backup is made, and changes are recorded after it`);
          if ((await makeBackup(following, signal)) !== undefined) continue;
        } else tell(io, "warn", `changes are not recorded: ${reasonOf(error)}`);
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
function copyRegularly({ settings, io }: Following): NodeJS.Timeout | undefined {
  const { copies, directory } = settings;
  if (copies === undefined) return undefined;
  let isCopying = false;
  return setInterval(() => {
    if (isCopying) return;
    isCopying = true;
    openCopyStore(copies, io.env)
      .then((store) => copyMissing(directory, store))
      .catch((error: Error) => tell(io, "warn", `changes are not copied: ${error.message}`))
      .finally(() => {
        isCopying = false;
      });
  }, copyChangesEveryMs);
}

function reasonOf(error: unknown): string {
  return error instanceof ClientError ? upstreamText(error) : (error as Error).message;
}

/** Undefined if the backup failed, or another process is making one. */
async function makeBackup({ settings, setting, io }: Following, signal: AbortSignal): Promise<Backup | undefined> {
  try {
    return (await saveBackup({ settings, setting, io, signal })).backup;
  } catch (error) {
    if (!signal.aborted) tell(io, "warn", `no backup: ${(error as Error).message}`);
    return undefined;
  }
}

interface Recording {
  readonly following: Following;
  readonly signal: AbortSignal;
  onRecording(): void;
}

/** Ends when there is a later backup, or the signal aborts. @throws {GapError | Error} */
async function recordAfter(backup: Backup, recording: Recording): Promise<void> {
  const { following, signal, onRecording } = recording;
  const { settings, setting, io } = following;
  const { directory } = settings;
  const place = await placeAfter(directory, backup);
  const client = new Client({ ...setting.clientOptions, onFailedAttempt: () => {} });
  try {
    const session = new Session({ client, directory, backup, place, io, signal });
    await session.run({
      onRecording(last) {
        onRecording();
        io.stderr.write(`recording changes after revision ${last}, with ${backup.name}\n`);
      },
    });
  } finally {
    client.close();
  }
}

async function placeAfter(directory: string, backup: Backup): Promise<Place> {
  const stem = stemOf(backup.name);
  const files = await listChangeFiles(directory);
  const own = files.filter((file) => file.backup === stem);
  const newest = own.at(-1);
  if (newest !== undefined) {
    const path = join(directory, newest.name);
    let place = { last: newest.firstRevision - 1, end: 0, clusterId: 0n };
    for await (const { frame, end } of readFrames(path)) {
      const { clusterId } = frame.kind === "begin" ? frame : place;
      place = { clusterId, end, last: lastOf(frame) ?? place.last };
    }
    const { last, end, clusterId } = place;
    return { last, file: end === 0 ? undefined : { path, end, clusterId } };
  }
  const earlier = files.filter((file) => file.backup < stem).at(-1)?.backup;
  if (earlier === undefined) return { last: backup.revision, file: undefined };
  const paths = files.filter((file) => file.backup === earlier).map(({ name }) => join(directory, name));
  return carryOver(paths, { directory, backup });
}

function lastOf(frame: ChangeFrame): number | undefined {
  return frame.kind === "changes" ? frame.events.at(-1)?.kv?.modRevision : undefined;
}

/**
 * Changes recorded during a backup belong to both it and the previous one. They are copied with their timestamps, since
 * the server may have compacted them. The file is renamed into place when complete.
 */
async function carryOver(
  paths: readonly string[],
  { directory, backup }: { readonly directory: string; readonly backup: Backup },
): Promise<Place> {
  const { revision: after } = backup;
  const path = changeFilePath(directory, { backup: stemOf(backup.name), firstRevision: after + 1 });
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
      last = lastOf(frame) ?? last;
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
interface Place {
  /** The last recorded revision, or that of the backup. */
  readonly last: number;
  /** Undefined: nothing was recorded yet. */
  readonly file: { readonly path: string; readonly end: number; readonly clusterId: bigint } | undefined;
}

interface SessionOptions {
  readonly client: Client;
  readonly directory: string;
  readonly backup: Backup;
  readonly place: Place;
  readonly io: Pick<CliIo, "date" | "nowMs">;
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
  #asked: { readonly atMs: number; readonly nowMs: number } | undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#last = options.place.last;
  }

  /** Ends when there is a later backup, or the signal aborts. @throws {GapError | ClientError | Error} */
  async run({ onRecording }: { onRecording(last: number): void }): Promise<void> {
    const { client, signal, io } = this.#options;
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
    let askedMs = io.nowMs();
    let syncedMs = askedMs;
    let failure: unknown;
    const ticker = setInterval(() => {
      const nowMs = io.nowMs();
      if (this.#asked !== undefined) {
        if (nowMs - this.#asked.nowMs < silenceMsMax) return;
        const message = `the server has not answered for ${silenceMsMax / 1_000} s`;
        stream.cancel(new ClientError({ code: Status.unavailable, message }));
      } else if (nowMs - askedMs >= askEveryMs) {
        askedMs = nowMs;
        this.#asked = { atMs: io.date().getTime(), nowMs };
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
        if (response.canceled) throw rejectionOf(response, this.#last);
        if (response.created) {
          await this.#begin(response.header!);
          onRecording(this.#last);
        } else if (response.events.length > 0) await this.#record(response.events);
        else if (await this.#noteQuiet(response.header!.revision)) return;
      }
      if (failure !== undefined) throw failure;
      if (!signal.aborted) throw new Error("the server ended the watch");
    } finally {
      clearInterval(ticker);
      signal.removeEventListener("abort", leave);
      stream.cancel();
      await this.#writer?.close();
    }
  }

  async #begin({ clusterId, revision }: etcdserverpb.ResponseHeader): Promise<void> {
    const { file } = this.#options.place;
    if (file !== undefined && file.clusterId !== clusterId) {
      throw new GapError("the cluster is another one than before");
    }
    if (revision < this.#last) {
      throw new GapError(`the cluster is at revision ${revision}, before ${this.#last} of the backup`);
    }
    this.#clusterId = clusterId;
    this.#lateUntil = revision;
    this.#writer = file === undefined ? await this.#createFile() : await ChangeWriter.resume(file.path, file.end);
  }

  #createFile(): Promise<ChangeWriter> {
    const { directory, backup } = this.#options;
    const name = { backup: stemOf(backup.name), firstRevision: this.#last + 1 };
    const begin = { kind: "begin", clusterId: this.#clusterId, after: this.#last } as const;
    return ChangeWriter.create(changeFilePath(directory, name), begin);
  }

  async #record(events: readonly mvccpb.Event[]): Promise<void> {
    const atMs = this.#options.io.date().getTime();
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
    const frames: ChangeFrame[] = await this.#termsOfLeases(events);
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

  async #termsOfLeases(events: readonly mvccpb.Event[]): Promise<ChangeFrame[]> {
    const ids = new Set(events.map(({ kv }) => kv!.lease));
    const unknown = [...ids].filter((id) => id !== 0n && !this.#knownLeases.has(id));
    const frames: ChangeFrame[] = [];
    if (this.#knownLeases.size + unknown.length > knownLeasesMax) this.#knownLeases.clear();
    for (let from = 0; from < unknown.length; from += leaseQuestionsMax) {
      const some = unknown.slice(from, from + leaseQuestionsMax);
      frames.push(...(await Promise.all(some.map((id) => this.#termOf(id)))));
    }
    for (const id of unknown) this.#knownLeases.add(id);
    return frames;
  }

  async #termOf(id: bigint): Promise<ChangeFrame> {
    const request = LeaseTimeToLiveRequest.create({ id });
    const { grantedTtl, ttl } = await this.#options.client.unary(LeaseTimeToLive, request, { timeoutMs: silenceMsMax });
    // The lease may have expired or been revoked.
    return { kind: "lease", id, term: ttl < 0n ? 0n : grantedTtl };
  }

  /** @returns whether a later backup takes over */
  async #noteQuiet(revision: number): Promise<boolean> {
    const asked = this.#asked;
    this.#asked = undefined;
    // Old servers answer before the watch has caught up.
    if (asked !== undefined && revision === this.#last) {
      await this.#writer!.append([{ kind: "quiet", atMs: asked.atMs }]);
    }
    const { backup, directory } = this.#options;
    const newest = await newestBackup(directory);
    return newest !== undefined && newest.name !== backup.name && newest.revision <= this.#last;
  }
}

function rejectionOf({ compactRevision, cancelReason }: etcdserverpb.WatchResponse, last: number): Error {
  if (compactRevision === 0) return new Error(cancelReason || "the server refused the watch");
  return new GapError(`revisions ${last + 1} to ${compactRevision} were compacted before they were recorded`);
}
