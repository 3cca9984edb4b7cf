// Multiplexes the watches of all clients with the same credentials on one stream to the cluster. Each watch starts as
// the client requested it. Watches on the same range are merged once one has caught up with the other. When the stream
// breaks, watches resume on another member at the revision after the last one delivered.

import { type WatchCall, WatchStream } from "../../../client/core/index.ts";
import type { ClientDeps } from "../../../client/light/index.ts";
import { isStaleToken, StreamLoop } from "../../../client/policy/index.ts";
import { assert, type Clock, type Timer } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { type etcdserverpb, type mvccpb, services } from "../../../wire/protobuf/index.ts";
import type { Cluster, Hold } from "../cluster/cluster.ts";
import type { Caller } from "../cluster/credentials.ts";
import { proxyLimits } from "../limits.ts";
import { ClusterWatch, type Watcher } from "./cluster-watch.ts";
import { Delivery, noWatchId } from "./delivery.ts";
import { Fragments } from "./fragments.ts";

const { Watch } = services["etcdserverpb.Watch"];
type WatchResponse = etcdserverpb.WatchResponse;
type OpenStream = WatchStream<ClusterWatch>;

export interface HubDeps {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly deps: ClientDeps;
  /** Converts the cluster's keys to those of clients. */
  readonly shown: (events: readonly mvccpb.Event[]) => readonly mvccpb.Event[];
  /** Called with the cluster's events before they are delivered. */
  readonly onEvents: (events: readonly mvccpb.Event[]) => void;
  readonly metrics: WatchMetrics;
  /** The memory limit for the events of one revision. A watch that exceeds it fails. */
  readonly revisionBytesMax: number;
}

interface WatchMetrics {
  /** Watchers that share a watch at the cluster with others. */
  shared(change: number): void;
  /** Events delivered without being sent by the cluster again. */
  repeated(count: number): void;
}

interface Progress {
  onStreamProgress(response: WatchResponse): void;
}

/** The watches of one range at the cluster. */
interface RangeWatches {
  readonly all: Set<ClusterWatch>;
  /** The watch that others are merged into. */
  main: ClusterWatch | undefined;
}

const tooLargeText = "etcdproxy: the events of one revision exceed the memory of this proxy";

export class WatchHub {
  readonly #deps: HubDeps;
  readonly #caller: Caller;
  readonly #onIdle: () => void;
  readonly #ranges = new Map<string, RangeWatches>();
  /** All watches, in the order in which they are created on a stream. */
  readonly #watches = new Set<ClusterWatch>();
  readonly #loop: StreamLoop<WatchCall>;
  readonly #progressRequesters = new Set<Progress>();
  /** Streams whose token is being renewed. They are cancelled when the new token has arrived. */
  readonly #staleStreams = new WeakSet<OpenStream>();
  #hold: Hold | undefined;
  #open: OpenStream | undefined;
  /**
   * The token was renewed since the last accepted watch. Prevents endless retries if a member rejects every new token.
   */
  #isTokenNew = false;
  #joining: Timer | undefined;

  /** `onIdle` is called whenever the last watcher has left. */
  constructor(caller: Caller, deps: HubDeps, onIdle: () => void) {
    this.#caller = caller;
    this.#deps = deps;
    this.#onIdle = onIdle;
    this.#loop = new StreamLoop({
      deps: deps.deps,
      openStream: (signal) => this.#openStream(signal),
      serve: (stream) => this.#serve(stream),
      leaderlessMax: deps.cluster.endpoints.length,
      onFailure: (error) => this.#fail(error),
    });
  }

  /** Watches at the cluster, including those that are not confirmed or merged yet. */
  get size(): number {
    return this.#watches.size;
  }

  /**
   * Creates a cluster watch from the watcher's next revision. It may later be merged with another on the same range.
   */
  add(watcher: Watcher): void {
    const watch = new ClusterWatch(watcher);
    watcher.source = watch;
    this.#watches.add(watch);
    const { id } = watcher.range;
    const range = this.#ranges.get(id) ?? { all: new Set(), main: undefined };
    this.#ranges.set(id, range);
    range.all.add(watch);
    if (this.#loop.isRunning) this.#open?.create(watch);
    else this.#loop.begin();
  }

  remove(watcher: Watcher): void {
    const { source } = watcher;
    if (source === undefined) return;
    watcher.source = undefined;
    source.watchers.delete(watcher);
    if (source.watchers.size > 0) this.#deps.metrics.shared(-1);
    else this.#end(source);
  }

  /** Requests the revision up to which all watches of the stream have their events. */
  requestProgress(requester: Progress): void {
    this.#progressRequesters.add(requester);
    this.#open?.requestProgress();
  }

  forget(requester: Progress): void {
    this.#progressRequesters.delete(requester);
  }

  async #openStream(signal: AbortSignal): Promise<WatchCall> {
    this.#hold?.release();
    const hold = this.#deps.cluster.hold();
    this.#hold = hold;
    const { metadata, requiresLeader } = this.#caller;
    try {
      const options = this.#deps.cluster.callOptions({ signal, metadata, requiresLeader });
      return await hold.client.stream(Watch, options);
    } catch (error) {
      hold.release();
      throw error;
    }
  }

  /** Resolves when the stream ends. @throws {ClientError} if it broke */
  async #serve(call: WatchCall): Promise<void> {
    const open: OpenStream = new WatchStream(call);
    const hold = this.#hold;
    this.#open = open;
    try {
      for (const watch of this.#watches) open.create(watch);
      if (this.#progressRequesters.size > 0) open.requestProgress();
      for await (const response of call.responses()) this.#onResponse(open, response);
    } finally {
      open.close();
      hold?.release();
      if (this.#open === open) this.#open = undefined;
    }
  }

  /** Handles an error that a new stream would not fix. */
  #fail(error: Error): void {
    this.#loop.stop();
    const status = this.#deps.cluster.statusOf(error);
    for (const watch of [...this.#watches]) this.#lose(watch, status);
  }

  #lose(watch: ClusterWatch, error: unknown): void {
    for (const watcher of [...watch.watchers]) {
      this.remove(watcher);
      watcher.onLost(error);
    }
  }

  #onResponse(open: OpenStream, response: WatchResponse): void {
    this.#deps.cluster.latest.noteHeader(response.header);
    if (response.created) this.#onCreated(open, response);
    else if (response.watchId === noWatchId) this.#onStreamProgress(response);
    else {
      const watch = open.active.get(response.watchId);
      // Responses can still arrive for a watch that was removed.
      if (watch === undefined) return;
      if (response.canceled) this.#onCanceled(open, watch, response);
      else if (response.fragment || watch.fragments !== undefined) this.#onFragment(watch, response);
      else if (response.events.length > 0) this.#onEvents(watch, response);
      else this.#onProgress(watch, response);
    }
  }

  #onCreated(open: OpenStream, response: WatchResponse): void {
    const creation = open.onCreated(response);
    assert(creation !== undefined, "the cluster confirms only requested watches");
    const { watch, outcome } = creation;
    if (outcome === "rejected") {
      if (!isStaleToken(response.cancelReason) || !this.#renewsToken(open)) this.#onRejected(watch, response);
      return;
    }
    this.#isTokenNew = false;
    if (outcome === "abandoned") return;
    watch.accepted(response, this.#now());
    this.#loop.accepted();
    for (const watcher of watch.watchers) {
      if (watcher.nextRevision === 0) watcher.nextRevision = watch.nextRevision;
      watcher.onCreated(response);
    }
    this.#join(watch);
  }

  /**
   * Renews the token, and then reopens the stream, because a stream keeps the token that it was opened with. Returns
   * false if a new token would not help.
   */
  #renewsToken(open: OpenStream): boolean {
    const { cluster } = this.#deps;
    if (this.#staleStreams.has(open)) return true;
    if (this.#isTokenNew || !cluster.hasUser || this.#hold === undefined) return false;
    this.#isTokenNew = true;
    this.#staleStreams.add(open);
    void cluster.renewToken(this.#hold).then(() => open.cancel());
    return true;
  }

  /**
   * If a resumed watch is rejected, the client must recreate it: its token may have been valid for the first stream
   * only.
   */
  #onRejected(watch: ClusterWatch, response: WatchResponse): void {
    const wasAccepted = watch.joinableFrom !== Number.POSITIVE_INFINITY;
    if (wasAccepted && response.compactRevision === 0) {
      this.#lose(watch, new StatusError(StatusCode.unavailable, response.cancelReason));
      return;
    }
    for (const watcher of [...watch.watchers]) {
      this.remove(watcher);
      if (wasAccepted) watcher.onCanceled(response);
      else watcher.onCreated(response);
    }
  }

  #onCanceled(open: OpenStream, watch: ClusterWatch, response: WatchResponse): void {
    open.onCanceled(response);
    for (const watcher of [...watch.watchers]) {
      this.remove(watcher);
      // Some watchers of this watch may be ahead of the compaction.
      const isSpared = response.compactRevision > 0 && watcher.nextRevision >= response.compactRevision;
      if (isSpared) this.add(watcher);
      else watcher.onCanceled(response);
    }
  }

  #onFragment(watch: ClusterWatch, response: WatchResponse): void {
    const [first] = watch.watchers;
    watch.fragments ??= new Fragments(this.#deps.revisionBytesMax);
    const events = watch.fragments.add(response, first!.memory);
    if (!response.fragment) watch.fragments = undefined;
    if (events === "too large") this.#lose(watch, new StatusError(StatusCode.resourceExhausted, tooLargeText));
    else if (events.length > 0) this.#onEvents(watch, { ...response, events });
  }

  #onEvents(watch: ClusterWatch, response: WatchResponse): void {
    const { onEvents, shown, metrics } = this.#deps;
    onEvents(response.events);
    const delivery = new Delivery({ ...response, events: shown(response.events) });
    watch.delivered(delivery.lastRevision, this.#now());
    metrics.repeated((watch.watchers.size - 1) * response.events.length);
    for (const watcher of watch.watchers) {
      if (watcher.nextRevision > delivery.lastRevision) continue;
      if (watcher.onEvents(delivery)) watcher.nextRevision = delivery.lastRevision + 1;
      else this.remove(watcher);
    }
    this.#join(watch);
  }

  #onProgress(watch: ClusterWatch, response: WatchResponse): void {
    const revision = response.header?.revision ?? 0;
    watch.progressed(revision);
    for (const watcher of watch.watchers) {
      if (watcher.nextRevision > revision + 1) continue;
      watcher.nextRevision = revision + 1;
      watcher.onProgress(response);
    }
  }

  #onStreamProgress(response: WatchResponse): void {
    const requesters = [...this.#progressRequesters];
    this.#progressRequesters.clear();
    for (const requester of requesters) requester.onStreamProgress(response);
  }

  #end(watch: ClusterWatch): void {
    this.#open?.remove(watch);
    watch.state = { kind: "ended" };
    this.#watches.delete(watch);
    const range = this.#ranges.get(watch.range.id);
    range?.all.delete(watch);
    if (range?.main === watch) range.main = undefined;
    if (range?.all.size === 0) this.#ranges.delete(watch.range.id);
    // Deferred, because a watcher may be about to be added again.
    if (this.#watches.size === 0) this.#deps.clock.soon(() => this.#stopIfIdle());
  }

  #stopIfIdle(): void {
    if (this.#watches.size > 0) return;
    this.#loop.stop();
    this.#open?.cancel();
    this.#open = undefined;
    this.#hold?.release();
    this.#joining?.cancel();
    this.#joining = undefined;
    this.#onIdle();
  }

  /** Merges two watches on a range if one will deliver every event that the other still needs. */
  #join(watch: ClusterWatch): void {
    const range = this.#ranges.get(watch.range.id);
    if (range === undefined || watch.state.kind !== "active") return;
    const { main } = range;
    const { nowMs } = this.#now();
    if (main === undefined) range.main = watch;
    else if (main !== watch) {
      if (main.canTake(watch, nowMs)) this.#move(watch, main);
      else if (watch.canTake(main, nowMs)) {
        range.main = watch;
        this.#move(main, watch);
      } else if (main.isInHistory(nowMs) && !watch.isInHistory(nowMs)) range.main = watch;
    }
    if (range.all.size > 1) this.#joinLater();
  }

  #move(from: ClusterWatch, to: ClusterWatch): void {
    this.#deps.metrics.shared(1);
    for (const watcher of from.watchers) {
      watcher.source = to;
      to.watchers.add(watcher);
    }
    from.watchers.clear();
    this.#end(from);
  }

  /** Retries merging on a timer: an idle watch would otherwise never notice that it has caught up. */
  #joinLater(): void {
    this.#joining ??= this.#deps.clock.after(proxyLimits.joinMs, () => {
      this.#joining = undefined;
      for (const { all } of this.#ranges.values()) {
        if (all.size < 2) continue;
        for (const watch of [...all]) this.#join(watch);
      }
    });
  }

  #now(): { readonly nowMs: number; readonly historyMs: number } {
    return { nowMs: this.#deps.clock.monotonicMs(), historyMs: proxyLimits.historyPauseMs };
  }
}
