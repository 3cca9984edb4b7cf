import { assert, etcdErrors, type MonotonicMs, type Reservation, type Timer } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Caller } from "../calls/caller.ts";
import { lostText, type StreamFailure } from "../calls/member-stream.ts";
import { streamLimits } from "../limits.ts";
import type { MemberLink } from "../members/member-link.ts";
import { type ConnectorDeps, FeedConnector } from "./feed-connector.ts";
import { type LargeResponse, MemberWatches, type WatchLayer } from "./member-watches.ts";
import { ProgressRounds } from "./progress-rounds.ts";
import { RevertCheck } from "./revert-check.ts";
import { type Events, RevisionScanner, readHeadRevision, trimEvents } from "./watch-messages.ts";
import { WatchPosition } from "./watch-position.ts";
import { type FeedClient, type FeedWatch, toCreateRequest, type Watcher } from "./watcher.ts";

type Header = etcdserverpb.ResponseHeader;
type Response = etcdserverpb.WatchResponse;

export interface FeedDeps extends ConnectorDeps {
  readonly layer?: WatchLayer | undefined;
  /** Only the gRPC proxy has this. Without it, a feed has one client, and one watch for each of its watchers. */
  readonly share?: (feed: WatchFeed, start: FeedStart) => FeedSharing;
}

export interface FeedStart {
  readonly caller: Caller;
  /** The reservation of the client's call. */
  readonly memory: Reservation;
  /** The client has left another feed. */
  readonly isReplacement: boolean;
}

/** Decides which watches of a feed are merged, and whether its clients move to another feed. */
export interface FeedSharing {
  /** Replaces the reservation of the first client, which may leave before the others. */
  readonly memory: Reservation;
  /** The backlog beyond which a client has to leave a shared feed. */
  readonly backlogBytesMax: number;
  /** A shared response is held as a whole. Its watchers get a larger one separately, in pieces. */
  readonly responseBytesMax: number;
  /** The watch has been confirmed, or has advanced, with this many events. */
  onAdvanced(watch: FeedWatch, count: number): void;
  /** The watch is being cancelled, or is gone. */
  onEnding(watch: FeedWatch): void;
  /** The number of watchers that need no watch of their own has changed. */
  onShared(change: number): void;
  onPaused(): void;
  onClosed(): void;
}

export interface MovableClient extends FeedClient {
  /** Whether it waits for the creation or cancellation of a watch. */
  readonly isChanging: boolean;
  /** Its watchers are now on this feed. */
  onMoved(feed: WatchFeed): void;
}

/**
 * One stream to a member, which is the only source of its clients' responses. So these have the member's order. After
 * a failure, each watch is created once at another member. docs/internals/watch-proxying.md has examples.
 */
export class WatchFeed {
  readonly caller: Caller;
  readonly memory: Reservation;
  readonly sharing: FeedSharing | undefined;
  readonly clients = new Set<MovableClient>();
  readonly progress: ProgressRounds;
  /** The latest header from the member, for the responses that the proxy builds. */
  header: Header = etcdserverpb.ResponseHeader.create();
  readonly #deps: FeedDeps;
  readonly #connector: FeedConnector;
  /** In the order of their creation, which is also the order of their confirmations. */
  readonly #watches = new Set<FeedWatch>();
  readonly #fullClients = new Set<FeedClient>();
  #member: MemberWatches<FeedWatch> | undefined;
  /** There is at most one for each stream to a member. */
  #revertCheck: RevertCheck | undefined;
  /** When the feed last waited for its clients. */
  #pausedMs: MonotonicMs = Number.NEGATIVE_INFINITY;
  #timer: Timer;
  #isClosed = false;

  constructor(deps: FeedDeps, start: FeedStart) {
    this.caller = start.caller;
    this.sharing = deps.share?.(this, start);
    this.memory = this.sharing?.memory ?? start.memory;
    this.#deps = deps;
    this.progress = new ProgressRounds(
      deps.pool.clock,
      () => !this.isPaused && this.#member?.requestProgress() === true,
    );
    this.#connector = new FeedConnector(deps, this);
    this.#connector.connect();
    this.#timer = this.#refreshLater();
    deps.pool.compactionListeners.add(this.#refresh);
  }

  get link(): MemberLink | undefined {
    return this.#member?.stream.link;
  }

  get watches(): ReadonlySet<FeedWatch> {
    return this.#watches;
  }

  // For clients

  /** Watchers that have had one watch on another feed get one here too: a new one, or that of their placeholder. */
  add(client: MovableClient, from?: WatchFeed, placeholders?: ReadonlyMap<Watcher, Watcher>): void {
    const groups = Map.groupBy(client.listWatchers(), (one) => placeholders?.get(one) ?? one.watch ?? one);
    from?.remove(client);
    // As after a failover, the header shows that the client's stream is open, even if it has no watch.
    if (from !== undefined && this.header.revision === 0) this.header = from.header;
    this.clients.add(client);
    for (const watchers of groups.values()) {
      const placeholder = placeholders?.get(watchers[0]!);
      if (placeholder === undefined) this.create(watchers);
      else for (const watcher of watchers) this.#assign(watcher, placeholder.watch);
    }
  }

  remove(client: MovableClient): void {
    if (!this.clients.delete(client)) return;
    if (this.clients.size === 0) this.#close();
    for (const watcher of client.listWatchers()) this.release(watcher);
    this.setFull(client, false);
  }

  /** Creates one watch for these identical watchers, at the lowest of their positions. See `Watcher.findStart`. */
  create(watchers: readonly Watcher[], { isExact = false } = {}): void {
    assert(!this.#isClosed, "a closed feed gets no watch");
    const [start = 0n] = watchers.map((one) => one.findStart(isExact)).sort((a, b) => Number(a - b));
    const [{ key, state }] = watchers as [Watcher];
    const [position, isResumed] = [new WatchPosition(start), state !== "creating"];
    const watch: FeedWatch = { key, position, watchers: new Set(), isResumed, isCanceling: false };
    for (const watcher of watchers) this.#assign(watcher, watch);
    this.#watches.add(watch);
    this.#member?.create(watch, toCreateRequest(watch));
  }

  /** Asks the member to cancel a watch that serves only this watcher. @returns false if there is no such watch */
  requestCancel({ watch }: Watcher): boolean {
    if (watch?.watchers.size !== 1 || this.#member?.isConfirmed(watch) !== true) return false;
    watch.isCanceling = true;
    this.sharing?.onEnding(watch);
    this.#member.requestCancel(watch);
    return true;
  }

  release(watcher: Watcher): void {
    const { watch } = watcher;
    this.#assign(watcher, undefined);
    if (watch?.watchers.size === 0) this.#discard(watch);
  }

  /** The feed waits only if all its clients are full. */
  setFull(client: FeedClient, isFull: boolean): void {
    if (isFull) this.#fullClients.add(client);
    else this.#fullClients.delete(client);
    if (this.isPaused) this.#updateFlow();
    // Reading calls the clients, which must not happen from within their own calls.
    else queueMicrotask(() => this.#updateFlow());
  }

  // For `FeedSharing`

  /** Moves the watchers of one of its watches to another that covers it, and cancels the first. */
  merge(watch: FeedWatch, into: FeedWatch): void {
    assert(into.key === watch.key && into.position.covers(watch.position), "a merged watch loses no event");
    for (const watcher of watch.watchers) this.#assign(watcher, into);
    this.#discard(watch);
  }

  /** Merges each watch into the identical one of the target, which also gets the clients. This feed closes. */
  moveTo(target: WatchFeed, watches: ReadonlyMap<string, FeedWatch>): void {
    this.#endStream();
    for (const watch of this.#watches) this.merge(watch, watches.get(watch.key)!);
    this.#close();
    for (const client of this.clients) target.clients.add(client);
    for (const client of this.clients) client.onMoved(target);
  }

  // For `FeedConnector`

  begin(link: MemberLink, metadata: Caller["metadata"]): void {
    for (const client of this.clients) client.onConnected();
    if (this.#isClosed) return;
    this.#member = new MemberWatches<FeedWatch>(link, {
      session: this.caller.session,
      metadata,
      memory: this.memory,
      layer: this.#deps.layer,
      onCreated: (watch, response) => this.#onCreated(watch, response, metadata),
      onEvents: (watch, events) => this.#onEvents(watch, events),
      onLarge: (watch, large) => this.#onLarge(watch, large),
      onNotice: (watch, response) =>
        response.canceled ? this.#onCanceled(watch, response) : this.#onNotification(watch, response),
      onProgress: ({ header }, covers) => this.#onProgress(header!, covers),
      onEnd: (failure) =>
        this.#onLost(failure ?? { kind: "lost", code: StatusCode.unavailable, message: lostText }, link),
      onDrain: () => this.progress.resume(),
      isInsideResponse: () => this.clients.values().some((client) => client.isInsideResponse),
    });
    for (const watch of this.#watches) this.#member.create(watch, toCreateRequest(watch));
    this.#updateFlow();
  }

  fail(error: StatusError): void {
    for (const client of this.clients) client.fail(error);
    this.#close();
  }

  // The member's responses

  #onCreated(watch: FeedWatch, response: Response, metadata: Caller["metadata"]): void {
    const { position, watchers, isResumed } = watch;
    this.#connector.noteAccepted();
    this.header = response.header ?? this.header;
    if (!response.canceled) position.confirm(this.header.revision);
    for (const { client } of watchers) client.checkCluster(this.header);
    if (!isResumed) for (const watcher of watchers) watcher.client.onCreated(watcher, response);
    else if (response.compactRevision > 0) this.#onCanceled(watch, { ...response, created: false });
    else if (response.canceled) for (const { client } of watchers) client.onRejected();
    if (!response.canceled && watchers.values().some(({ seenRevision }) => seenRevision > this.header.revision))
      this.#revertCheck ??= this.#checkRevert(watch, metadata);
    if (response.canceled) this.#discard(watch);
    else this.sharing?.onAdvanced(watch, 0);
  }

  #checkRevert(watch: FeedWatch, metadata: Caller["metadata"]): RevertCheck {
    const watchers = this.#watches.values().flatMap(({ watchers }) => watchers);
    return new RevertCheck(this.#deps.pool, {
      session: this.caller.session,
      metadata,
      memory: this.memory,
      key: this.#member!.findKey(watch) ?? toCreateRequest(watch).key,
      seenRevision: watchers.reduce((highest, { seenRevision }) => Math.max(highest, seenRevision), 0),
      readMemberRevision: () => this.header.revision,
      onReverted: (revision) => {
        for (const client of this.clients) client.onReverted(revision);
      },
    });
  }

  /** A watcher may already have some of the events, if it was resumed or merged. Those at one position share a copy. */
  #onEvents(watch: FeedWatch, events: Events): void {
    let trimmed: Map<number, Events> | undefined;
    for (const watcher of watch.watchers) {
      const { client, clientRevision } = watcher;
      if (events.firstRevision >= clientRevision) client.onEvents(watcher, events);
      else if (events.lastRevision >= clientRevision) {
        trimmed ??= new Map();
        const rest = trimmed.getOrInsertComputed(clientRevision, () => trimEvents(events, clientRevision));
        client.onEvents(watcher, rest);
      }
    }
    if (events.isFragment) return;
    watch.position.noteEvents(events.lastRevision);
    this.sharing?.onAdvanced(watch, events.count);
  }

  #onLarge(watch: FeedWatch, large: LargeResponse): void {
    if (this.#readsWhole(watch, large.length)) large.read();
    else {
      this.#unshare(watch);
      if (watch.watchers.size > 0) this.#pass(watch, large);
    }
  }

  /** Only a whole response can be copied to several watchers, or have a repeated revision cut out of it. */
  #readsWhole({ watchers, position }: FeedWatch, length: number): boolean {
    const { clientRevision, allowsFragments } = watchers.values().next().value!;
    const isSmall = length <= streamLimits.watchResponseBytesMax;
    if (watchers.size === 1 && this.clients.size === 1) return isSmall && position.nextRevision < clientRevision;
    // A stream cannot leave its feed between fragments.
    return isSmall || allowsFragments || (length <= this.sharing!.responseBytesMax && !this.memory.isShort);
  }

  /**
   * The message passes unread at the client's pace, and so needs no memory. A waiting stream would hold its window, and
   * many of them could fill the budget.
   */
  #pass(watch: FeedWatch, { head, pass }: LargeResponse): void {
    const [watcher] = [...watch.watchers] as [Watcher];
    const { client, clientRevision, idField } = watcher;
    const mayRepeat = Math.max(watch.position.nextRevision, head.firstRevision) < clientRevision;
    if (mayRepeat && !client.isInsideResponse) {
      // It may begin with the repeated revision, which cannot be cut out of it. The header shows if it has no other.
      client.finishCancels();
      if (readHeadRevision(head) < clientRevision) {
        if (!head.isFragment) watch.position.noteEvents(clientRevision - 1);
      } else if (watch.watchers.size > 0) this.#replace(watch, { isExact: true });
      return;
    }
    const scanner = new RevisionScanner();
    const onComplete = (): void => {
      if (!this.#watches.has(watch)) return;
      client.onSent(watcher, { lastRevision: scanner.lastRevision, isFragment: head.isFragment });
      if (!head.isFragment) watch.position.noteEvents(scanner.lastRevision);
    };
    const observer = { onPiece: (piece: Buffer) => scanner.push(piece), onComplete };
    client.onLarge(pass(Buffer.concat([head.before, idField!, head.after]), observer));
  }

  /** Leaves the watch at most one watcher, whose client has room and is alone on this feed. The others replay. */
  #unshare({ watchers }: FeedWatch): void {
    for (const { client } of watchers) if (this.clients.size > 1 || this.isPaused) client.replayAlone();
    for (const watcher of [...watchers].slice(1)) this.create([watcher]);
  }

  #onNotification(watch: FeedWatch, response: Response): void {
    for (const watcher of watch.watchers) watcher.client.onNotice(watcher, response);
    watch.position.noteProgress(response.header!.revision);
    this.sharing?.onAdvanced(watch, 0);
  }

  #onCanceled(watch: FeedWatch, response: Response): void {
    const { compactRevision } = response;
    const { nextRevision, startRevision } = watch.position;
    if (compactRevision > 0) {
      for (const { client } of watch.watchers) client.finishCancels();
      // A watcher that is ahead of its watch may need none of the compacted revisions.
      const lowest = Math.max(compactRevision, nextRevision + 1, Number(startRevision) + 1);
      const ahead = [...watch.watchers].filter((one) => one.nextRevision >= lowest && !one.client.isInsideResponse);
      // The new watch repeats the last revision, as after a failover, unless it would then start before `lowest`.
      if (ahead.length > 0) this.create(ahead, { isExact: ahead.some((one) => one.nextRevision === lowest) });
    }
    for (const watcher of watch.watchers) watcher.client.onNotice(watcher, response);
    this.#discard(watch);
  }

  #onProgress(header: Header, covers: (watch: FeedWatch) => boolean): void {
    const { hasOrderedProgress } = this.link!.member;
    const nowMs = this.#deps.pool.clock.monotonicMs();
    let isComplete = true;
    this.header = header;
    for (const watch of this.#watches) {
      const { position, isResumed } = watch;
      if (!covers(watch)) isComplete &&= position.state === "requested" && !isResumed;
      else if (hasOrderedProgress) position.noteProgress(header.revision);
      else position.noteClaim(header.revision, nowMs);
    }
    if (this.sharing !== undefined) for (const watch of this.#watches) this.sharing.onAdvanced(watch, 0);
    if (!isComplete) this.progress.request();
    this.progress.finish(isComplete ? header : undefined);
  }

  #onLost(failure: StreamFailure, link: MemberLink): void {
    const { kind, code, message } = failure;
    const isTransient =
      code === StatusCode.unavailable ||
      code === StatusCode.cancelled ||
      message === etcdErrors.NotSupportedForLearner.message;
    this.#endStream();
    const error = new StatusError(isTransient || kind === "no memory" ? StatusCode.unavailable : code, message);
    for (const client of this.clients) if (!isTransient || client.isInsideResponse) client.fail(error);
    if (this.#isClosed) return;
    for (const watch of [...this.#watches]) this.#replace(watch);
    const isEstablished = this.header.revision > 0 || this.#watches.values().some(({ isResumed }) => isResumed);
    this.#connector.reconnect(failure, link, isEstablished);
  }

  // Watches

  #assign(watcher: Watcher, watch: FeedWatch | undefined): void {
    const change = watcher.moveTo(watch);
    if (change !== 0) this.sharing?.onShared(change);
  }

  #replace(watch: FeedWatch, options?: { isExact: boolean }): void {
    this.#discard(watch);
    this.create([...watch.watchers], options);
  }

  #discard(watch: FeedWatch): void {
    this.#watches.delete(watch);
    this.#member?.remove(watch);
    this.sharing?.onEnding(watch);
  }

  #endStream(): void {
    this.#member?.close();
    this.#revertCheck?.cancel();
    this.#member = this.#revertCheck = undefined;
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer.cancel();
    this.#deps.pool.compactionListeners.delete(this.#refresh);
    this.#connector.stop();
    this.progress.stop();
    this.#endStream();
    for (const watch of this.#watches) this.#discard(watch);
    this.sharing?.onClosed();
  }

  // Flow and progress

  get isPaused(): boolean {
    return this.clients.size > 0 && this.#fullClients.size === this.clients.size;
  }

  /** The progress request comes first, because reading may pause the feed again at once. */
  #updateFlow(): void {
    if (this.isPaused) this.sharing?.onPaused();
    if (this.#member?.stream.isPaused === true) this.#pausedMs = this.#deps.pool.clock.monotonicMs();
    this.progress.resume();
    this.#member?.stream.setPaused(this.isPaused);
  }

  /** Keeps the positions of quiet watches ahead of compaction. */
  readonly #refresh = (): void => {
    if (this.#watches.size > 0) this.progress.request();
  };

  #refreshLater(): Timer {
    const { clock } = this.#deps.pool;
    return clock.after(streamLimits.progressMs, () => {
      this.#timer = this.#refreshLater();
      if (this.#member === undefined || this.isPaused) return;
      this.#connector.noteAccepted();
      const beforeMs = clock.monotonicMs() - streamLimits.overtakenMsMax;
      const hasFlowed = this.#pausedMs <= beforeMs && !this.clients.values().some((one) => one.isInsideResponse);
      if (hasFlowed) for (const { position } of this.#watches) position.trustClaim(beforeMs);
      this.#refresh();
    });
  }
}
