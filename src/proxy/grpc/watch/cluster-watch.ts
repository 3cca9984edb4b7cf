import type { ResumableWatch, WatchState } from "../../../client/core/index.ts";
import type { MonotonicMs, Reservation } from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Delivery } from "./delivery.ts";
import type { Fragments } from "./fragments.ts";

const { WatchCreateRequest, WatchRequest } = etcdserverpb;
type WatchResponse = etcdserverpb.WatchResponse;

/** The range and options of a watch. Watches with the same ID get the same events. */
export interface WatchedRange {
  readonly id: string;
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
  readonly filters: readonly etcdserverpb.FilterType[];
  readonly prevKv: boolean;
}

/** A watch of a client. The hub changes `nextRevision` and `source`. */
export interface Watcher {
  /** The memory reservation of the client's call. */
  readonly memory: Reservation;
  readonly range: WatchedRange;
  /**
   * The first revision that the client has not received. 0 for a watch from now on, until the cluster reports its
   * revision.
   */
  nextRevision: number;
  /** The cluster watch that delivers this watcher's events. */
  source: ClusterWatch | undefined;
  /** Called when the cluster accepts the watch, or rejects it (`response.canceled`). It is called again on resume. */
  onCreated(response: WatchResponse): void;
  /** Returns false if the client is too slow. The hub then removes the watcher, which may be added again later. */
  onEvents(delivery: Delivery): boolean;
  onProgress(response: WatchResponse): void;
  onCanceled(response: WatchResponse): void;
  /** The watch has failed permanently. */
  onLost(error: unknown): void;
}

/**
 * One watch on the cluster, with the client watchers that receive its events. It starts with a single watcher, and
 * others can be merged into it only while it is active.
 */
export class ClusterWatch implements ResumableWatch {
  readonly range: WatchedRange;
  readonly watchers: Set<Watcher>;
  state: WatchState = { kind: "waiting" };
  /** The response that is arriving in fragments. */
  fragments: Fragments | undefined;
  /** The revision at which to resume. For a watch without a start revision, it is 0 until the cluster confirms. */
  nextRevision: number;
  /** A watcher that has everything before this revision misses nothing if it joins now. */
  joinableFrom = Number.POSITIVE_INFINITY;
  /** The cluster's revision when it accepted the watch. */
  #acceptedAt = 0;
  /** Until this time the watch may be replaying history, which would delay other watchers. */
  #historyUntilMs: MonotonicMs = 0;

  constructor(first: Watcher) {
    this.range = first.range;
    this.watchers = new Set([first]);
    this.nextRevision = first.nextRevision;
  }

  createRequest(): etcdserverpb.WatchRequest {
    const { key, rangeEnd, filters, prevKv } = this.range;
    const startRevision = BigInt(this.nextRevision);
    const fields = { key, rangeEnd, filters, prevKv, startRevision, progressNotify: true, fragment: true };
    return WatchRequest.create({ createRequest: WatchCreateRequest.create(fields) });
  }

  /** @param historyMs - how long history may take to begin or continue */
  accepted(response: WatchResponse, { nowMs, historyMs }: { nowMs: MonotonicMs; historyMs: number }) {
    const current = response.header?.revision ?? 0;
    this.#acceptedAt = current;
    if (this.nextRevision === 0) this.nextRevision = current + 1;
    else if (this.nextRevision <= current) this.#historyUntilMs = nowMs + historyMs;
    this.joinableFrom = Math.min(this.joinableFrom, this.nextRevision);
  }

  delivered(lastRevision: number, { nowMs, historyMs }: { nowMs: MonotonicMs; historyMs: number }) {
    this.nextRevision = lastRevision + 1;
    this.joinableFrom = lastRevision + 1;
    this.#historyUntilMs = lastRevision < this.#acceptedAt ? nowMs + historyMs : 0;
  }

  /** Records a progress notification, which says that no events are outstanding up to `revision`. */
  progressed(revision: number): void {
    this.nextRevision = Math.max(this.nextRevision, revision + 1);
    this.#historyUntilMs = 0;
  }

  dropFragments(): void {
    this.fragments?.clear();
    this.fragments = undefined;
  }

  isInHistory(nowMs: MonotonicMs): boolean {
    return this.#historyUntilMs > nowMs;
  }

  /** Whether the watchers of `other` can continue here, without a gap and without waiting for history. */
  canTake(other: ClusterWatch, nowMs: MonotonicMs): boolean {
    if (this.state.kind !== "active" || this.isInHistory(nowMs)) return false;
    for (const { nextRevision } of other.watchers) {
      if (nextRevision < this.joinableFrom) return false;
    }
    return true;
  }
}
