import { etcdErrors, type Reservation } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { LargeRevision } from "./large-revision.ts";
import { watcherBytes, watchersPerStep, watchersPerStreamMax } from "./limits.ts";
import { parseWatch, type WatchSpec } from "./request.ts";
import { encodeWatchIdField, noWatchId, type ResponseHeaders, type WatchPieces } from "./response.ts";
import type { Watcher, WatcherStream } from "./watcher.ts";
import type { WatcherRegistry } from "./watcher-registry.ts";

/**
 * Receives the responses of one stream, in order. `send` always accepts the response, returns false if the client is
 * slower than the responses, and never throws. After it returns false, the hub sends no events until
 * `WatchStream.drained`. It still responds to requests, so the caller must not read further requests either until the
 * stream has drained.
 */
export interface WatchSink {
  /** Accounts for the watchers' memory. The caller of `create` must check that there is room for `sizeOfWatcher`. */
  readonly memory?: Pick<Reservation, "charge" | "shrink"> | undefined;
  /**
   * Called before events are sent. If it returns false, the hub waits for `WatchStream.drained`.
   * @default always true
   */
  hasRoomFor?(bytes: number): boolean;
  send(response: WatchPieces): boolean;
  /**
   * Sends a revision at the client's pace. The sink must neither read requests nor call `WatchStream.drained` until all
   * of it is sent, and must then call `drained`. If sending fails, the sink must close the stream.
   */
  sendLarge(large: LargeRevision): void;
}

/** The hub operations that a stream uses. */
export interface WatchHost {
  readonly headers: ResponseHeaders;
  readonly registry: WatcherRegistry;
  /** All synced watchers have their events up to this revision. */
  currentRevision(): number;
  /** Starts delivering events to a watcher, after its created response has been sent. */
  start(watcher: Watcher): void;
  /** The stream is closed. Its watchers are to be removed in steps, with `removeSome`. */
  ended(stream: WatchStream): void;
}

/** One Watch RPC and the watchers that a client has created on it. */
export class WatchStream implements WatcherStream {
  readonly #host: WatchHost;
  readonly #sink: WatchSink;
  readonly #watchers = new Map<bigint, Watcher>();
  /** Ids of watchers canceled by a compaction: upstream etcd keeps them reserved until the client cancels them too. */
  readonly #compactedIds = new Set<bigint>();
  /** The reasons of watchers that `cancelWhere` has removed, until their cancel responses are sent. */
  readonly #unsentCancels = new Map<bigint, string>();
  readonly #endListeners = new Map<Watcher, () => void>();
  readonly #progressIntervalMs: number;
  readonly parked = new Set<Watcher>();
  #nextId = 0n;
  #isFull = false;
  #isSendingLarge = false;
  #isClosed = false;
  #isProgressWanted = false;
  /** The number of watchers that have requested progress notifications. */
  #notified = 0;
  #progressDueMs: number | undefined;

  constructor(host: WatchHost, options: { sink: WatchSink; progressIntervalMs: number }) {
    this.#host = host;
    this.#sink = options.sink;
    this.#progressIntervalMs = options.progressIntervalMs;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  get size(): number {
    return this.#watchers.size;
  }

  #isTaken(id: bigint): boolean {
    return this.#watchers.has(id) || this.#compactedIds.has(id) || this.#unsentCancels.has(id);
  }

  /**
   * Adds a watcher, or sends a cancel response with the reason. The caller has checked the client's permission.
   * @param onEnd - Called once, when the watcher is rejected or cancelled, or the stream is closed.
   */
  create(request: etcdserverpb.WatchCreateRequest, onEnd?: () => void): void {
    const spec = parseWatch(request);
    if (spec.kind === "refused") {
      this.rejectCreate(spec.reason);
    } else if (this.#watchers.size + this.#compactedIds.size >= watchersPerStreamMax) {
      this.rejectCreate(etcdErrors.RequestTooManyRequests.message);
    } else if (this.#isTaken(spec.id) && spec.id !== 0n) {
      this.rejectCreate(etcdErrors.WatcherDuplicateId.message);
    } else {
      this.#begin(spec, onEnd);
      return;
    }
    onEnd?.();
  }

  #begin(spec: WatchSpec, onEnd: (() => void) | undefined): void {
    const nextRevision = this.#host.currentRevision() + 1;
    const fromRevision = spec.startRevision === 0 ? nextRevision : spec.startRevision;
    const watcher = this.#add(spec, fromRevision);
    if (onEnd !== undefined) this.#endListeners.set(watcher, onEnd);
    this.#sink.memory?.charge(sizeOfWatcher(spec));
    this.#control({ watchId: watcher.id, created: true });
    this.#host.start(watcher);
  }

  /** Rejects a create request, for example because permission is denied. */
  rejectCreate(cancelReason: string): void {
    this.#control({ watchId: noWatchId, created: true, canceled: true, cancelReason });
  }

  #freeId(): bigint {
    while (this.#isTaken(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #add(spec: WatchSpec, fromRevision: number): Watcher {
    const { startRevision, allowsFragments, progressNotify } = spec;
    const id = spec.id === 0n ? this.#freeId() : spec.id;
    const watcher: Watcher = {
      id,
      idField: encodeWatchIdField(id),
      stream: this,
      group: this.#host.registry.join(spec.key, spec.end, spec.options),
      startRevision,
      allowsFragments,
      progressNotify,
      state: { kind: "created", fromRevision },
      isQuiet: true,
    };
    this.#watchers.set(id, watcher);
    if (progressNotify) this.#notified++;
    return watcher;
  }

  /** Handles a client's request to cancel a watcher. Unknown ids are ignored. */
  cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher !== undefined) this.#remove(watcher);
    else if (!this.#compactedIds.delete(id)) return;
    this.#control({ watchId: id, canceled: true });
  }

  /** Cancels the watchers whose range has a reason, such as a lost permission. They get no further revision. */
  cancelWhere(findReason: (range: Pick<WatchSpec, "key" | "end">) => string | undefined): void {
    for (const watcher of this.#watchers.values()) {
      const reason = findReason(watcher.group.range);
      if (reason === undefined) continue;
      this.#remove(watcher);
      this.#unsentCancels.set(watcher.id, reason);
    }
    // Nothing may come between the parts of a large revision.
    if (!this.#isSendingLarge) this.#sendCancels();
  }

  #sendCancels(): void {
    for (const [watchId, cancelReason] of this.#unsentCancels) this.#control({ watchId, canceled: true, cancelReason });
    this.#unsentCancels.clear();
  }

  cancelCompacted(watcher: Watcher, compactRevision: number): void {
    this.#remove(watcher);
    const { id: watchId } = watcher;
    this.#compactedIds.add(watchId);
    this.#send(this.#host.headers.control(0, { watchId, canceled: true, compactRevision }));
  }

  #remove(watcher: Watcher): void {
    this.#watchers.delete(watcher.id);
    this.#endListeners.get(watcher)?.();
    this.#endListeners.delete(watcher);
    this.#sink.memory?.shrink(sizeOfWatcher(watcher.group.range));
    if (watcher.progressNotify) this.#notified--;
    this.#host.registry.remove(watcher);
  }

  /** Requests one progress response for all watchers. It is sent when they have all caught up with the store. */
  requestProgress(): void {
    this.#isProgressWanted = true;
    this.sendPendingProgress();
  }

  sendPendingProgress(): void {
    if (!this.#isProgressWanted || this.#isFull) return;
    for (const watcher of this.#watchers.values()) if (!this.#isCurrent(watcher)) return;
    this.#isProgressWanted = false;
    this.#control({ watchId: noWatchId });
  }

  #isCurrent(watcher: Watcher): boolean {
    const isSynced = watcher.group.synced.has(watcher);
    return isSynced && watcher.startRevision <= this.#host.currentRevision();
  }

  /**
   * Sends progress notifications to idle watchers when due. The interval starts at the first call with such a watcher.
   * @returns whether they were due
   */
  tick(nowMs: number): boolean {
    this.sendPendingProgress();
    if (this.#notified === 0) {
      this.#progressDueMs = undefined;
      return false;
    }
    this.#progressDueMs ??= nowMs + this.#progressIntervalMs;
    if (nowMs < this.#progressDueMs) return false;
    this.#progressDueMs = nowMs + this.#progressIntervalMs;
    for (const watcher of this.#watchers.values()) {
      if (!watcher.progressNotify) continue;
      const isDue = watcher.isQuiet && !this.#isFull && this.#isCurrent(watcher);
      if (isDue) this.#control({ watchId: watcher.id });
      watcher.isQuiet = true;
    }
    return true;
  }

  admits(events: readonly Buffer[]): boolean {
    let bytes = 0;
    for (const { length } of events) bytes += length;
    if (this.#sink.hasRoomFor?.(bytes) === false) this.#isFull = true;
    return !this.#isFull;
  }

  sendEvents(response: WatchPieces): void {
    this.#send(response);
  }

  sendLarge(large: LargeRevision): void {
    this.#isFull = true;
    this.#isSendingLarge = true;
    this.#sink.sendLarge(large);
  }

  #control(fields: Partial<etcdserverpb.WatchResponse>): void {
    this.#send(this.#host.headers.control(this.#host.currentRevision(), fields));
  }

  #send(response: WatchPieces): void {
    if (!this.#sink.send(response)) this.#isFull = true;
  }

  /** The sink calls this when it can accept events again. It resumes the parked watchers. */
  drained(): void {
    if (!this.#isFull || this.#isClosed) return;
    this.#isFull = false;
    this.#isSendingLarge = false;
    this.#sendCancels();
    this.#host.registry.resume(this);
    this.sendPendingProgress();
  }

  /** Stops sending events and starts removing the watchers. Call it when the RPC has ended. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#isFull = true;
    for (const onEnd of this.#endListeners.values()) onEnd();
    this.#endListeners.clear();
    this.#host.ended(this);
  }

  /** Removes some watchers of a closed stream. @returns true if none are left */
  removeSome(): boolean {
    let left = watchersPerStep;
    for (const watcher of this.#watchers.values()) {
      if (left-- === 0) return false;
      this.#remove(watcher);
    }
    return true;
  }
}

export function sizeOfWatcher({ key, end }: Readonly<Record<"key" | "end", { readonly length: number }>>): number {
  return watcherBytes + key.length + end.length;
}
