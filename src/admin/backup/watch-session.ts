// A session records changes through one watch on all keys at one member, starting at the last recorded revision. Every
// write produces one revision and at least one event, so consecutive revisions prove that nothing is missing.
import type { Client } from "../../client/core/index.ts";
import { ClientError, Status } from "../../client/light/index.ts";
import { etcdserverpb, type mvccpb, services } from "../../wire/protobuf/index.ts";
import type { Backup } from "./backup-directory.ts";
import { backupStem, type ChangeFrame, ChangeWriter, changeFilePath, readFrames } from "./change-file.ts";
import {
  changeFileBytesMax,
  knownLeasesMax,
  leaseRequestsMax,
  progressEveryMs,
  silenceMsMax,
  syncEveryMs,
} from "./limits.ts";
import type { OperationClock } from "./operation.ts";
import type { ResumePosition } from "./resume-position.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { LeaseTimeToLiveRequest, WatchCreateRequest, WatchProgressRequest, WatchRequest } = etcdserverpb;

/** Changes are missing and cannot be fetched. A new backup is required. */
export class GapError extends Error {
  override readonly name = "GapError";
}

/** The cluster has other data than what was recorded at the same revision. */
export class ForkError extends GapError {}

interface SessionOptions {
  readonly client: Client;
  readonly directory: string;
  readonly backup: Backup;
  readonly position: ResumePosition;
  readonly clock: OperationClock;
  readonly signal: AbortSignal;
  onRecording(last: number): void;
  /**
   * Called every few seconds. @param currentAtMs - all writes until this time are recorded and synced; undefined if
   * that is unknown
   * @returns whether the session ends
   */
  onProgress(last: number, currentAtMs: number | undefined): Promise<boolean>;
}

export class WatchSession {
  readonly #options: SessionOptions;
  readonly #knownLeases = new Set<bigint>();
  #last: number;
  #writer: ChangeWriter | undefined;
  /** Changes up to this revision were made before the watch began. */
  #lateUntil = 0;
  #clusterId = 0n;
  /** Set if the last recorded revision was compacted, so that the watch had to start at the next one. */
  #isLastCompacted = false;
  /** The pending progress request. */
  #pendingProgress: { readonly atMs: number; readonly nowMs: number } | undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#last = options.position.last;
  }

  /** Returns when `onProgress` says so, or the signal aborts. @throws {GapError | ClientError | Error} */
  async run(): Promise<void> {
    const { client, signal, clock } = this.#options;
    // Without `requiresLeader`, a partitioned member would keep reporting that nothing has been written.
    const stream = await client.stream(Watch, { signal, requiresLeader: true });
    const leave = (): void => stream.cancel();
    signal.addEventListener("abort", leave);
    // The watch starts at the last recorded revision, so that its events can be compared with the recording. Also, a
    // watch that starts at a future revision gets no response to progress requests.
    stream.send(watchEverything(this.#last));
    let requestedMs = Number.NEGATIVE_INFINITY;
    let syncedMs = clock.nowMs();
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
        const { canceled, compactRevision, created, events, header } = response;
        if (canceled && compactRevision === this.#last + 1 && !this.#isLastCompacted) {
          this.#isLastCompacted = true;
          stream.send(watchEverything(compactRevision));
        } else if (canceled) throw describeRejection(response, this.#last);
        else if (created) await this.#begin(header!);
        else if (events.length > 0) await this.#record(this.#withoutRecorded(events));
        else if (await this.#recordProgress(header!.revision)) return;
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
    if (this.#writer !== undefined) return;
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
    this.#options.onRecording(this.#last);
  }

  /**
   * Drops the events of the last recorded revision after comparing them with the recording. A cluster that was restored
   * to an earlier state may have different writes at the same revision.
   * @throws {GapError} if the events differ
   */
  #withoutRecorded(events: readonly mvccpb.Event[]): readonly mvccpb.Event[] {
    const { last, lastEvents } = this.#options.position;
    const repeated = events.filter(({ kv }) => kv!.modRevision === last);
    if (repeated.length === 0) return events;
    // A compaction at that revision may have removed some of its events.
    const recorded = new Set(lastEvents.map(formatEvent));
    if (recorded.size > 0 && !repeated.every((event) => recorded.has(formatEvent(event)))) {
      throw new ForkError(`the cluster's revision ${last} is not the one that was recorded`);
    }
    return events.slice(repeated.length);
  }

  #createFile(): Promise<ChangeWriter> {
    const { directory, backup } = this.#options;
    const name = { backup: backupStem(backup.name), firstRevision: this.#last + 1 };
    const begin = { kind: "begin", clusterId: this.#clusterId, after: this.#last } as const;
    return ChangeWriter.create(changeFilePath(directory, name), begin);
  }

  async #record(events: readonly mvccpb.Event[]): Promise<void> {
    if (events.length === 0) return;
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

  /** @returns whether the session ends */
  async #recordProgress(revision: number): Promise<boolean> {
    // Old servers respond before the watch has caught up.
    const atMs = revision === this.#last ? this.#pendingProgress?.atMs : undefined;
    this.#pendingProgress = undefined;
    if (atMs !== undefined) {
      await this.#writer!.append([{ kind: "quiet", atMs }]);
      await this.#writer!.sync();
    }
    return this.#options.onProgress(this.#last, atMs);
  }
}

function watchEverything(startRevision: number): etcdserverpb.WatchRequest {
  const everything = Buffer.from([0]);
  const range = { key: everything, rangeEnd: everything };
  return WatchRequest.create({
    createRequest: WatchCreateRequest.create({ ...range, startRevision: BigInt(startRevision) }),
  });
}

function formatEvent({ type, kv }: mvccpb.Event): string {
  return `${type} ${kv!.version} ${kv!.key.toString("base64")} ${kv!.value.toString("base64")}`;
}

function describeRejection({ compactRevision, cancelReason }: etcdserverpb.WatchResponse, last: number): Error {
  if (compactRevision === 0) return new Error(cancelReason || "the server rejected the watch");
  return new GapError(`revisions ${last + 1} to ${compactRevision} were compacted before they were recorded`);
}
