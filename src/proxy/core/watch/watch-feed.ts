import { assert, etcdErrors, type MemoryBudget, type Reservation, type Timer } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Caller } from "../calls/caller.ts";
import { lostText, type StreamFailure } from "../calls/member-stream.ts";
import { streamLimits, watchBufferBytes } from "../limits.ts";
import type { MemberLink } from "../members/member-link.ts";
import { EventDelivery } from "./event-delivery.ts";
import { type ConnectorDeps, FeedConnector } from "./feed-connector.ts";
import { FeedWatches, type WatchesObserver } from "./feed-watches.ts";
import { MemberWatches, type WatchLayer } from "./member-watches.ts";
import { ProgressRounds } from "./progress-rounds.ts";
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
export interface FeedObserver extends WatchesObserver {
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
 * One stream to a member, which is the only source of its clients' responses. So these have the member's order. After
 * a failure, each watch is created once at another member.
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
  readonly #watches: FeedWatches;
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
    this.#watches = new FeedWatches(
      {
        readRevision: () => this.header.revision,
        isCreating: () => this.isCreating,
        onAdded: (watch) => {
          assert(!this.#isClosed, "a closed feed gets no watch");
          this.#member?.create(watch, toCreateRequest(watch));
        },
        onDiscarded: (watch) => {
          this.#delivery.forget(watch);
          this.#member?.remove(watch);
        },
        onShared: (change) => deps.metrics?.shared(change),
      },
      observer,
    );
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
    return this.#watches.all.size;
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
    this.#watches.create(watcher.key, [watcher]);
  }

  /** Asks the member to cancel a watch that serves only this watcher. @returns false if there is no such watch */
  requestCancel({ watch }: Watcher): boolean {
    if (watch?.watchers.size !== 1 || this.#member?.isConfirmed(watch) !== true) return false;
    this.#watches.noteCanceling(watch);
    this.#member.requestCancel(watch);
    return true;
  }

  release(watcher: Watcher): void {
    this.#watches.release(watcher);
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

  prepare(keys: Iterable<string>): void {
    this.#watches.createSpares(keys);
  }

  /** Takes over all clients of the other feed if no event would be lost, and closes that feed. */
  tryAbsorb(source: WatchFeed): boolean {
    if (!this.isFlowing || !source.isFlowing || !this.#watches.tryAbsorb(source.#watches)) return false;
    for (const client of source.clients) this.clients.add(client);
    source.close();
    for (const client of source.clients) client.onMoved(this);
    return true;
  }

  dropSpares(): void {
    if (this.clients.size === 0) this.close();
    this.#watches.dropSpares();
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
    for (const watch of this.#watches.all) this.discard(watch);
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
      onAbandoned: () => this.#watches.replaceFuture(),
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
    for (const watch of this.#watches.all) member.create(watch, toCreateRequest(watch));
    this.#updateFlow();
  }

  fail(error: StatusError): void {
    for (const client of this.clients) client.fail(error);
    this.close();
  }

  onDelivered(watch: FeedWatch, lastRevision: number, count: number): void {
    if (watch.watchers.size > 1) this.#deps.metrics?.repeated((watch.watchers.size - 1) * count);
    watch.position.noteEvents(lastRevision);
    this.#watches.settle(watch);
  }

  discard(watch: FeedWatch): void {
    this.#watches.discard(watch);
  }

  // The member's responses

  #onCreated(watch: FeedWatch, response: Response): void {
    const { position, watchers, isResumed } = watch;
    this.#connector.noteAccepted();
    this.header = response.header ?? this.header;
    if (!response.canceled) position.confirm(this.header.revision);
    if (watchers.size === 0) this.#observer.onSpare(!response.canceled);
    for (const { client } of watchers) client.checkCluster(this.header);
    if (!isResumed) for (const watcher of watchers) watcher.client.onCreated(watcher, response);
    else if (response.compactRevision > 0) this.#onCanceled(watch, { ...response, created: false });
    else if (response.canceled) for (const { client } of watchers) client.onRejected();
    if (response.canceled) this.discard(watch);
    this.#watches.settle(watch);
    const holdsBackOthers = isResumed || this.isShared || position.startRevision > this.header.revision + 1;
    if (holdsBackOthers) this.#watches.markIfFuture(watch);
    // Without events, only progress shows that it has caught up.
    if (this.#watches.isUnsettled(watch)) this.requestPositions();
    this.#watches.replaceFuture();
  }

  #onNotification(watch: FeedWatch, response: Response): void {
    for (const watcher of watch.watchers) watcher.client.onNotice(watcher, response);
    watch.position.noteProgress(response.header!.revision);
    this.#watches.settle(watch);
  }

  #onCanceled(watch: FeedWatch, response: Response): void {
    const { compactRevision } = response;
    // A watcher that is ahead of its watch may need none of the compacted revisions.
    const lowest = Math.max(compactRevision, watch.position.nextRevision + 1, Number(watch.position.startRevision) + 1);
    const ahead = [...watch.watchers].filter(({ nextRevision, state }) => state === "active" && nextRevision >= lowest);
    if (compactRevision > 0 && ahead.length > 0 && !this.#delivery.isPassing) this.#watches.create(watch.key, ahead);
    for (const watcher of watch.watchers) watcher.client.onNotice(watcher, response);
    this.discard(watch);
  }

  #onProgress(header: Header, covers: (watch: FeedWatch) => boolean): void {
    const { hasOrderedProgress } = this.link!.upstream;
    let isComplete = true;
    this.header = header;
    for (const watch of this.#watches.all) {
      const { position, isResumed } = watch;
      if (!covers(watch)) isComplete &&= position.state === "requested" && !isResumed;
      else if (hasOrderedProgress) position.noteProgress(header.revision);
      else position.noteClaim(header.revision);
    }
    for (const watch of this.#watches.all) this.#watches.settle(watch);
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
      this.#watches.recreate();
      this.#connector.reconnect(
        failure,
        link,
        this.header.revision > 0 || this.#watches.all.values().some(({ isResumed }) => isResumed),
      );
    }
    // The cause may be one client's watch.
    else if (this.clients.size > 1) this.separateAll();
    else this.fail(new StatusError(isTransient || kind === "no memory" ? StatusCode.unavailable : code, message));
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
      for (const { position } of this.#watches.all) position.trustClaim();
      this.#refresh();
      this.#observer.onRefresh();
    });
  }
}
