import { assert, etcdErrors, type MemoryBudget, type Reservation, type Timer } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Caller } from "../calls/caller.ts";
import { lostText, type StreamFailure } from "../calls/member-stream.ts";
import { streamLimits, watchBufferBytes } from "../limits.ts";
import type { MemberLink } from "../members/member-link.ts";
import { EventDelivery } from "./event-delivery.ts";
import { type ConnectorDeps, FeedConnector } from "./feed-connector.ts";
import { MemberWatches, type WatchLayer } from "./member-watches.ts";
import { ProgressRounds } from "./progress-rounds.ts";
import { WatchPosition } from "./watch-position.ts";
import { type FeedClient, type FeedWatch, toCreateRequest, type Watcher } from "./watcher.ts";

type Header = etcdserverpb.ResponseHeader;
type Response = etcdserverpb.WatchResponse;

export interface FeedDeps extends ConnectorDeps {
  readonly budget: MemoryBudget;
  readonly layer?: WatchLayer | undefined;
  readonly metrics?: {
    /** Counts the watchers that need no watch of their own at a member. */
    shared(change: number): void;
    /** Counts the events that were delivered without being sent by a member again. */
    repeated(count: number): void;
  };
}

export interface MovableClient extends FeedClient {
  /** Its watchers are now on this feed. */
  onMoved(feed: WatchFeed): void;
}

/** What decides about the moves between feeds. It must not change a feed from within these calls. */
export interface FeedObserver {
  /** A watch with this key has caught up, or has advanced since. */
  onCurrent(key: string): void;
  onRemoved(key: string): void;
  /** The member has responded to the creation of a spare. */
  onSpare(isAccepted: boolean): void;
  /** Called every `progressMs`. */
  onRefresh(): void;
  onClosed(): void;
}

interface FeedOptions {
  readonly caller: Caller;
  readonly memory: Reservation;
  /** Other clients with the same identity may join it. */
  readonly isShared: boolean;
  readonly observer: FeedObserver;
}

/**
 * One stream to a member, which is the only source of its clients' responses. So these have the member's order. Each
 * watcher begins with a watch of its own, for which the member checks permissions and replays history, and identical
 * watches are merged once they have caught up. After a failure, each watch is created once at another member.
 */
export class WatchFeed {
  readonly caller: Caller;
  readonly memory: Reservation;
  readonly isShared: boolean;
  readonly bufferBytesMax: number;
  readonly clients = new Set<MovableClient>();
  readonly progress: ProgressRounds;
  /** The latest header from the member, for the responses that the proxy builds. */
  header: Header = etcdserverpb.ResponseHeader.create();
  readonly #deps: FeedDeps;
  readonly #observer: FeedObserver;
  readonly #connector: FeedConnector;
  readonly #delivery = new EventDelivery(this);
  /** In the order of their creation, which is also the order of their confirmations. */
  readonly #watches = new Set<FeedWatch>();
  /** For each key, the watch into which others are merged. */
  readonly #current = new Map<string, FeedWatch>();
  /** See `#replaceFuture`. */
  readonly #future = new Set<FeedWatch>();
  readonly #fullClients = new Set<FeedClient>();
  #member: MemberWatches<FeedWatch> | undefined;
  #timer: Timer;
  #isClosed = false;

  constructor(deps: FeedDeps, { caller, memory, isShared, observer }: FeedOptions) {
    this.caller = caller;
    this.memory = memory;
    this.isShared = isShared;
    this.bufferBytesMax = watchBufferBytes(deps.budget.fullBytes);
    this.#deps = deps;
    this.#observer = observer;
    this.progress = new ProgressRounds(
      deps.pool.clock,
      () => !this.#isPaused && this.#member?.requestProgress() === true,
    );
    this.#connector = new FeedConnector(deps, this);
    this.#connector.connect();
    this.#timer = this.#refreshLater();
    deps.pool.compactionListeners.add(this.#refresh);
  }

  get link(): MemberLink | undefined {
    return this.#member?.stream.link;
  }

  get size(): number {
    return this.#watches.size;
  }

  /** Whether it delivers events as they come. */
  get isFlowing(): boolean {
    return this.#member !== undefined && !this.#isPaused && !this.#delivery.isPassing;
  }

  get isCreating(): boolean {
    return this.#member?.isCreating ?? true;
  }

  // For clients

  add(client: MovableClient): void {
    this.clients.add(client);
    for (const watcher of client.listWatchers()) this.create(watcher);
  }

  remove(client: MovableClient): void {
    if (!this.clients.delete(client)) return;
    if (this.clients.size === 0) this.close();
    for (const watcher of client.listWatchers()) this.release(watcher);
    this.setFull(client, false);
  }

  create(watcher: Watcher): void {
    this.#create(watcher.key, [watcher]);
  }

  /** Asks the member to cancel a watch that serves only this watcher. @returns false if there is no such watch */
  requestCancel({ watch }: Watcher): boolean {
    if (watch?.watchers.size !== 1 || this.#member?.isConfirmed(watch) !== true) return false;
    watch.isCanceling = true;
    this.#unlist(watch);
    this.#member.requestCancel(watch);
    return true;
  }

  release(watcher: Watcher): void {
    const { watch } = watcher;
    this.#assign(watcher, undefined);
    if (watch?.watchers.size === 0) this.discard(watch);
  }

  /** The feed waits only if all its clients are full. */
  setFull(client: FeedClient, isFull: boolean): void {
    if (isFull) this.#fullClients.add(client);
    else this.#fullClients.delete(client);
    if (this.#isPaused) this.#member?.stream.setPaused(true);
    // Reading calls the clients, which must not happen from within their own calls.
    else queueMicrotask(() => this.#updateFlow());
  }

  // For moves

  /** Creates a spare watch for each of these keys that has no watch here. */
  prepare(keys: Iterable<string>): void {
    for (const key of keys) if (!this.#current.has(key)) this.#create(key, []);
  }

  /** Takes over all clients of the other feed if no event would be lost, and closes that feed. */
  tryAbsorb(source: WatchFeed): boolean {
    const isCovered = ({ key, position, isCanceling }: FeedWatch): boolean =>
      !isCanceling && this.#current.get(key)?.position.covers(position) === true;
    if (!this.isFlowing || !source.isFlowing || !source.#watches.values().every(isCovered)) return false;
    for (const { key, watchers } of source.#watches)
      for (const watcher of watchers) this.#assign(watcher, this.#current.get(key));
    for (const client of source.clients) this.clients.add(client);
    source.close();
    for (const client of source.clients) client.onMoved(this);
    return true;
  }

  dropSpares(): void {
    if (this.clients.size === 0) this.close();
    for (const watch of this.#current.values()) if (watch.watchers.size === 0) this.discard(watch);
  }

  separateAll(): void {
    for (const client of this.clients) client.separate("failure");
    this.close();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer.cancel();
    this.#deps.pool.compactionListeners.delete(this.#refresh);
    this.#connector.stop();
    this.progress.stop();
    this.#member?.close();
    this.#member = undefined;
    for (const watch of this.#watches) this.discard(watch);
    this.#observer.onClosed();
  }

  // For `FeedConnector` and `EventDelivery`

  begin(link: MemberLink, metadata: Caller["metadata"]): void {
    for (const client of this.clients) client.onConnected();
    if (this.#isClosed) return;
    const member: MemberWatches<FeedWatch> = new MemberWatches<FeedWatch>(link, {
      metadata,
      memory: this.memory,
      layer: this.#deps.layer,
      onCreated: (watch, response) => this.#onCreated(watch, response),
      onAbandoned: () => this.#replaceFuture(),
      onEvents: (watch, events) => this.#delivery.onEvents(watch, events),
      onLarge: (watch, large) => this.#delivery.onLarge(watch, { ...large, stream: member.stream }),
      onNotice: (watch, response) =>
        response.canceled ? this.#onCanceled(watch, response) : this.#onNotification(watch, response),
      onProgress: ({ header }, covers) => this.#onProgress(header!, covers),
      onEnd: (failure) =>
        this.#onLost(failure ?? { kind: "lost", code: StatusCode.unavailable, message: lostText }, link),
      onDrain: () => this.progress.resume(),
    });
    this.#member = member;
    for (const watch of this.#watches) member.create(watch, toCreateRequest(watch));
    this.#updateFlow();
  }

  fail(error: StatusError): void {
    for (const client of this.clients) client.fail(error);
    this.close();
  }

  onDelivered(watch: FeedWatch, lastRevision: number, count: number): void {
    if (watch.watchers.size > 1) this.#deps.metrics?.repeated((watch.watchers.size - 1) * count);
    watch.position.noteEvents(lastRevision);
    this.#settle(watch);
  }

  discard(watch: FeedWatch): void {
    this.#watches.delete(watch);
    this.#future.delete(watch);
    this.#unlist(watch);
    this.#delivery.forget(watch);
    this.#member?.remove(watch);
  }

  // The member's responses

  #onCreated(watch: FeedWatch, response: Response): void {
    const { key, position, watchers, isResumed } = watch;
    this.#connector.noteAccepted();
    this.header = response.header ?? this.header;
    if (!response.canceled) position.confirm(this.header.revision);
    if (watchers.size === 0) this.#observer.onSpare(!response.canceled);
    for (const { client } of watchers) client.checkCluster(this.header);
    if (!isResumed) for (const watcher of watchers) watcher.client.onCreated(watcher, response);
    else if (response.compactRevision > 0) this.#onCanceled(watch, { ...response, created: false });
    else if (response.canceled) for (const { client } of watchers) client.onRejected();
    if (response.canceled) this.discard(watch);
    this.#settle(watch);
    const holdsBackOthers = isResumed || this.isShared || position.startRevision > this.header.revision + 1;
    if (this.#watches.has(watch) && holdsBackOthers && this.#isInFuture(watch)) this.#future.add(watch);
    // Without events, only progress shows that it has caught up.
    if (this.#watches.has(watch) && this.#current.get(key) !== watch) this.requestPositions();
    this.#replaceFuture();
  }

  #onNotification(watch: FeedWatch, response: Response): void {
    for (const watcher of watch.watchers) watcher.client.onNotice(watcher, response);
    watch.position.noteProgress(response.header!.revision);
    this.#settle(watch);
  }

  #onCanceled(watch: FeedWatch, response: Response): void {
    const { compactRevision } = response;
    // A watcher that is ahead of its watch may need none of the compacted revisions.
    const lowest = Math.max(compactRevision, watch.position.nextRevision + 1, Number(watch.position.startRevision) + 1);
    const ahead = [...watch.watchers].filter(({ nextRevision, state }) => state === "active" && nextRevision >= lowest);
    if (compactRevision > 0 && ahead.length > 0 && !this.#delivery.isPassing) this.#create(watch.key, ahead);
    for (const watcher of watch.watchers) watcher.client.onNotice(watcher, response);
    this.discard(watch);
  }

  #onProgress(header: Header, covers: (watch: FeedWatch) => boolean): void {
    const { hasOrderedProgress } = this.link!.upstream;
    let isComplete = true;
    this.header = header;
    for (const watch of this.#watches) {
      const { position, isResumed } = watch;
      if (!covers(watch)) isComplete &&= position.state === "requested" && !isResumed;
      else if (hasOrderedProgress) position.noteProgress(header.revision);
      else position.noteClaim(header.revision);
    }
    for (const watch of this.#watches) this.#settle(watch);
    if (!isComplete) this.progress.request();
    this.progress.finish(isComplete ? header : undefined);
  }

  #onLost(failure: StreamFailure, link: MemberLink): void {
    const { kind, code, message } = failure;
    const isTransient =
      code === StatusCode.unavailable ||
      code === StatusCode.cancelled ||
      message === etcdErrors.NotSupportedForLearner.message;
    this.#member = undefined;
    if (isTransient && this.clients.size > 0 && !this.#delivery.isPassing) {
      for (const watch of [...this.#watches]) {
        this.discard(watch);
        if (watch.watchers.size > 0) this.#create(watch.key, [...watch.watchers]);
      }
      this.#connector.reconnect(
        failure,
        link,
        this.header.revision > 0 || this.#watches.values().some(({ isResumed }) => isResumed),
      );
    }
    // The cause may be one client's watch.
    else if (this.clients.size > 1) this.separateAll();
    else this.fail(new StatusError(isTransient || kind === "no memory" ? StatusCode.unavailable : code, message));
  }

  // Watches

  /** Creates a watch at the lowest position of these watchers, or a spare at the member's current revision. */
  #create(key: string, watchers: readonly Watcher[]): void {
    assert(!this.#isClosed, "a closed feed gets no watch");
    const lowest = watchers.reduce((low, one) => (one.nextRevision < low!.nextRevision ? one : low), watchers[0]);
    const position = new WatchPosition(lowest?.resumeRevision ?? 0n);
    const isResumed = watchers.some(({ state }) => state !== "creating");
    const watch: FeedWatch = { key, position, watchers: new Set(), isResumed, isCanceling: false };
    for (const watcher of watchers) this.#assign(watcher, watch);
    this.#watches.add(watch);
    this.#member?.create(watch, toCreateRequest(watch));
  }

  /** Merges a watch that has caught up with an identical one, if their positions allow that. */
  #settle(watch: FeedWatch): void {
    const { key, position, isCanceling } = watch;
    if (position.state !== "current" || isCanceling || !this.#watches.has(watch)) return;
    const other = this.#current.getOrInsert(key, watch);
    if (other !== watch) {
      const isBetter = this.#isInFuture(other) && position.startRevision < other.position.startRevision;
      const [kept, merged] = isBetter && position.covers(other.position) ? [watch, other] : [other, watch];
      if (kept.position.covers(merged.position)) for (const watcher of merged.watchers) this.#assign(watcher, kept);
      this.#current.set(key, kept);
      if (merged.watchers.size === 0) this.discard(merged);
    }
    this.#observer.onCurrent(key);
  }

  /**
   * A member reports no progress on a stream until it has reached the start of every watch. That must delay neither
   * other clients nor the positions of quiet watches, and a failover must not cause it. So such a watch is merged into
   * a spare, one at a time.
   */
  #replaceFuture(): void {
    for (const watch of this.#future) {
      if (this.isCreating) return;
      this.#future.delete(watch);
      if (this.#isInFuture(watch)) this.#create(watch.key, []);
    }
  }

  #isInFuture({ position }: FeedWatch): boolean {
    return position.startRevision > this.header.revision;
  }

  #assign(watcher: Watcher, watch: FeedWatch | undefined): void {
    const change = watcher.moveTo(watch);
    if (change !== 0) this.#deps.metrics?.shared(change);
  }

  #unlist(watch: FeedWatch): void {
    if (this.#current.get(watch.key) !== watch) return;
    this.#current.delete(watch.key);
    this.#observer.onRemoved(watch.key);
  }

  // Flow and progress

  /** Updates the positions of quiet watches, if the member's progress can be trusted at once and they are few. */
  requestPositions(): void {
    if (this.link?.upstream.hasOrderedProgress === true && this.size <= streamLimits.sharedWatchesMax)
      this.progress.request();
  }

  get #isPaused(): boolean {
    return this.clients.size > 0 && this.#fullClients.size === this.clients.size;
  }

  #updateFlow(): void {
    this.#member?.stream.setPaused(this.#isPaused);
    this.progress.resume();
  }

  /** Keeps the positions of quiet watches ahead of compaction. */
  readonly #refresh = (): void => {
    if (this.size > 0) this.progress.request();
  };

  #refreshLater(): Timer {
    return this.#deps.pool.clock.after(streamLimits.progressMs, () => {
      this.#timer = this.#refreshLater();
      if (!this.isFlowing) return;
      this.#connector.noteAccepted();
      for (const { position } of this.#watches) position.trustClaim();
      this.#refresh();
      this.#observer.onRefresh();
    });
  }
}
