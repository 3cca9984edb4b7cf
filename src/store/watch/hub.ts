import { assert } from "../../platform/base/index.ts";
import type { Change, ChangedSpan, Missing, Store, WriteResult } from "../mvcc/index.ts";
import { WatchEvent } from "./event.ts";
import { lookUpFirst, WatchHistory } from "./history.ts";
import { LargeRevision } from "./large-revision.ts";
import { fragmentOverheadBytes, syncNotifyWatchersMax, watchersPerStep, wholeRevisionBytesMax } from "./limits.ts";
import { eventsResponse, fragmentedResponses, ResponseHeaders, type WatchIdentity } from "./response.ts";
import { type WatchHost, type WatchSink, WatchStream } from "./stream.ts";
import type { CatchUpPlan, Watcher, WatchGroup, WatchRange } from "./watcher.ts";
import { WatcherRegistry } from "./watcher-registry.ts";

interface WatchHubOptions {
  readonly store: Store;
  /** Cluster, member and term for the response headers; called again for each revision. */
  readonly identity: () => WatchIdentity;
  /** The value of --max-request-bytes. Responses that exceed it by 512 KiB are fragmented if the watcher allows it. */
  readonly requestBytesMax: number;
  /**
   * Called when `catchUp` has work to do, and not again until `catchUp` has returned "idle". The callback should only
   * schedule that work. It is also called when the first stream opens, because `tick` is needed from then on.
   */
  readonly onLag: () => void;
  /** @default syncNotifyWatchersMax */
  readonly syncNotifyWatchersMax?: number;
}

interface WatchStreamOptions {
  /** Time between progress notifications (etcd: 10 minutes plus up to a tenth at random). */
  readonly progressIntervalMs: number;
}

export type CatchUpResult =
  /** No watcher can continue: all have caught up, or wait for their clients. */
  | { readonly kind: "idle" }
  /** Call again after yielding to other work. */
  | { readonly kind: "more" }
  /** Load these pages, pin them, and call again. */
  | Missing;

interface WatchMetrics {
  readonly streams: number;
  readonly watchers: number;
  /** Unsynced watchers: etcd's slow watchers. */
  readonly slowWatchers: number;
  /** Events sent since the start, counted once for each watcher. */
  readonly eventsSent: number;
}

/**
 * Delivers changes to watchers. A watcher is either synced and gets changes as they are made, or reads the history in
 * steps until it has caught up. A client that does not keep up costs no memory: its watchers become unsynced, and
 * continue where they were when it accepts events again.
 */
export class WatchHub {
  readonly #registry: WatcherRegistry;
  readonly #headers: ResponseHeaders;
  readonly #fragmentBytes: number;
  readonly #syncNotifyWatchersMax: number;
  readonly #streams = new Set<WatchStream>();
  /** Closed streams whose watchers have not all been removed yet. */
  readonly #endedStreams = new Set<WatchStream>();
  #store: Store;
  #history: WatchHistory;
  /** The last revision passed to `notify`, or the store's revision if there has been none yet. */
  #revision: number;
  #eventsSent = 0;

  constructor({ store, identity, requestBytesMax, onLag, ...limits }: WatchHubOptions) {
    this.#registry = new WatcherRegistry(onLag);
    this.#headers = new ResponseHeaders(identity);
    this.#fragmentBytes = requestBytesMax + fragmentOverheadBytes;
    this.#syncNotifyWatchersMax = limits.syncNotifyWatchersMax ?? syncNotifyWatchersMax;
    this.#store = store;
    this.#history = new WatchHistory(store);
    this.#revision = store.currentRevision;
  }

  get metrics(): WatchMetrics {
    return {
      streams: this.#streams.size,
      watchers: this.#registry.size,
      slowWatchers: this.#registry.size - this.#registry.synced,
      eventsSent: this.#eventsSent,
    };
  }

  get hasStreams(): boolean {
    return this.#streams.size > 0;
  }

  /** Equals `metrics.eventsSent`, but does not allocate an object. */
  get eventsSent(): number {
    return this.#eventsSent;
  }

  openStream(sink: WatchSink, { progressIntervalMs }: WatchStreamOptions): WatchStream {
    const stream = new WatchStream(this.#hostOfStreams(), { sink, progressIntervalMs });
    this.#streams.add(stream);
    if (this.#streams.size === 1) this.#registry.announce();
    return stream;
  }

  #hostOfStreams(): WatchHost {
    return {
      headers: this.#headers,
      registry: this.#registry,
      currentRevision: () => this.#revision,
      start: (watcher) => this.#start(watcher),
      ended: (stream) => this.#ended(stream),
    };
  }

  #ended(stream: WatchStream): void {
    this.#streams.delete(stream);
    if (stream.removeSome()) return;
    this.#endedStreams.add(stream);
    this.#registry.announce();
  }

  #start(watcher: Watcher): void {
    const { state } = watcher;
    if (state.kind !== "created") return;
    if (state.fromRevision > this.#revision) this.#registry.sync(watcher, state.fromRevision);
    else this.#registry.lag(watcher, state.fromRevision, lookUpFirst);
  }

  /**
   * Delivers the changes of one transaction. Call it for each transaction, in order, before anything else happens to
   * the hub: as a listener of `Store.onChanges`.
   */
  notify({ revision, changes, span }: WriteResult): void {
    assert(revision > this.#revision, "revisions are delivered in order");
    this.#revision = revision;
    if (this.#registry.synced === 0) return;
    if (span !== undefined) {
      this.#lagAll(revision, span);
      return;
    }
    let notified = 0;
    for (const range of this.#rangesOf(changes)) {
      // The list is copied, because a failing sink may remove its watchers and their groups during the loop.
      for (const group of [...range.groups]) {
        const { size } = group.synced;
        if (size === 0) continue;
        const fields = this.#fieldsFor(group, range.pending);
        if (fields?.length === 0) continue;
        notified += size;
        if (notified > this.#syncNotifyWatchersMax) this.#registry.lagGroup(group, revision);
        else this.#broadcast(group, fields);
      }
      range.pending.length = 0;
    }
  }

  /** The ranges that contain changed keys, with the changes in `pending`. */
  #rangesOf(changes: readonly Change[]): WatchRange[] {
    const touched: WatchRange[] = [];
    const found: WatchRange[] = [];
    for (const change of changes) {
      found.length = 0;
      this.#registry.ranges.collect(change.key, found);
      if (found.length === 0) continue;
      const event = new WatchEvent(change);
      for (const range of found) {
        if (range.pending.length === 0) touched.push(range);
        range.pending.push(event);
      }
    }
    return touched;
  }

  /** @param fields - the encoded events, or undefined if the watchers must read this revision from the history */
  #broadcast(group: WatchGroup, fields: readonly Buffer[] | undefined): void {
    for (const watcher of group.synced) {
      const { state, stream } = watcher;
      assert(state.kind === "synced", "a group's synced watchers are synced");
      if (this.#revision < state.fromRevision) continue;
      if (fields === undefined || stream.isFull) this.#registry.lag(watcher, this.#revision);
      else if (stream.admits(fields)) this.#send(watcher, fields);
      else this.#registry.lag(watcher, this.#revision);
    }
  }

  /** Encodes a group's events. Returns undefined if they are too large or a previous key-value is not in memory. */
  #fieldsFor(group: WatchGroup, events: readonly WatchEvent[]): readonly Buffer[] | undefined {
    const fields: Buffer[] = [];
    let bytes = 0;
    for (const event of events) {
      if (!group.wantsKind(event.change)) continue;
      if (bytes > wholeRevisionBytesMax) return undefined;
      const field = group.options.prevKv ? event.fieldWithPrevious(this.#store) : event.field();
      if ("kind" in field) return undefined;
      fields.push(field);
      bytes += field.length;
    }
    return fields;
  }

  #send(watcher: Watcher, events: readonly Buffer[]): void {
    const { stream, idField, allowsFragments } = watcher;
    const response = { headerField: this.#headers.field(this.#revision), idField, events };
    watcher.isQuiet = false;
    this.#eventsSent += events.length;
    if (!allowsFragments) {
      stream.sendEvents(eventsResponse({ ...response, isFragment: false }));
      return;
    }
    for (const part of fragmentedResponses(response, this.#fragmentBytes)) stream.sendEvents(part);
  }

  /** Advances one lagging watcher by one step: reads at most 1000 revisions of the history. */
  catchUp(): CatchUpResult {
    const [ended] = this.#endedStreams;
    if (ended?.removeSome()) this.#endedStreams.delete(ended);
    const isMore = this.#registry.requeueBatch() || this.#endedStreams.size > 0;
    const watcher = this.#registry.lagging.first();
    if (watcher === undefined && isMore) return { kind: "more" };
    if (watcher === undefined) {
      this.#registry.settled();
      this.#history.release();
      return { kind: "idle" };
    }
    const { state } = watcher;
    assert(state.kind === "catching-up", "only lagging watchers are queued");
    const missing = this.#step(watcher, state);
    if (missing !== undefined) return missing;
    this.#registry.lagging.shift();
    return { kind: "more" };
  }

  #step(watcher: Watcher, { nextRevision, plan }: { nextRevision: number; plan: CatchUpPlan }): Missing | undefined {
    const { stream, group } = watcher;
    const { compactRevision } = this.#store;
    if (stream.isFull) {
      stream.parked.add(watcher);
    } else if (nextRevision > this.#revision) {
      this.#caughtUp(watcher, nextRevision);
    } else if (nextRevision < compactRevision) {
      stream.cancelCompacted(watcher, compactRevision);
      stream.sendPendingProgress();
    } else {
      const missed = this.#history.missedBy(group, { from: nextRevision, plan, round: this.#registry.lagging.round });
      if (missed.kind === "missing") return missed;
      if (missed.kind !== "large" && !stream.admits(missed.fields)) {
        stream.parked.add(watcher);
        return undefined;
      }
      if (missed.kind === "large") this.#sendLarge(watcher, missed.revision);
      else if (missed.fields.length > 0) this.#send(watcher, missed.fields);
      if (watcher.state.kind === "cancelled") return undefined;
      const next = missed.kind === "large" ? missed.revision + 1 : missed.next;
      if (next > this.#revision) this.#caughtUp(watcher, next);
      else this.#registry.lag(watcher, next, missed.kind === "large" ? plan : missed.plan);
    }
    return undefined;
  }

  /**
   * Starts sending a large revision. The stream sends nothing else until that ends, so the caller can advance the
   * watcher to the next revision at once.
   */
  #sendLarge(watcher: Watcher, revision: number): void {
    const { stream, group, idField, allowsFragments } = watcher;
    const hasPrevious = group.options.prevKv && revision > this.#store.compactRevision;
    const held = this.#store.hold(hasPrevious ? revision - 1 : revision);
    const subs = held.findChanges(revision, group.range);
    if (subs === undefined) {
      held.release();
      return;
    }
    const onSent = (events: number): void => {
      watcher.isQuiet = false;
      this.#eventsSent += events;
    };
    const headerField = this.#headers.field(this.#revision);
    const fragmentBytes = allowsFragments ? this.#fragmentBytes : undefined;
    const options = { revision, subs, group, hasPrevious, headerField, idField, fragmentBytes, onSent };
    stream.sendLarge(new LargeRevision(held, options));
  }

  #caughtUp(watcher: Watcher, fromRevision: number): void {
    this.#registry.sync(watcher, fromRevision);
    watcher.stream.sendPendingProgress();
  }

  /**
   * Sends progress notifications to idle watchers, and pending responses to progress requests.
   * @returns whether notifications were due
   */
  tick(nowMs: number): boolean {
    let wasDue = false;
    for (const stream of this.#streams) wasDue = stream.tick(nowMs) || wasDue;
    return wasDue;
  }

  /** The key space was replaced by a leader's snapshot: all watchers continue in the new one, from where they are. */
  replaceStore(store: Store): void {
    const nextRevision = this.#revision + 1;
    this.#store = store;
    this.#history = new WatchHistory(store);
    this.#revision = store.currentRevision;
    this.#lagAll(nextRevision);
  }

  /**
   * Marks watchers as unsynced, so that they read the history from `revision`, or from their start revision if that is
   * later. With `span`, only the watchers whose range overlaps it are affected.
   */
  #lagAll(revision: number, span?: ChangedSpan): void {
    for (const group of this.#registry.ranges.groups()) {
      if (span !== undefined && !group.range.overlaps(span)) continue;
      if (group.synced.size > watchersPerStep) {
        this.#registry.lagGroup(group, revision);
        continue;
      }
      for (const watcher of group.synced) {
        const { state } = watcher;
        assert(state.kind === "synced", "a group's synced watchers are synced");
        const fromRevision = Math.max(revision, state.fromRevision);
        if (fromRevision <= this.#revision) this.#registry.lag(watcher, fromRevision);
      }
    }
  }
}

export function createWatchHub(options: WatchHubOptions): WatchHub {
  return new WatchHub(options);
}
