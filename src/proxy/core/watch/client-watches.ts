import { assert, etcdErrors, Queue, type Timer } from "../../../platform/base/index.ts";
import {
  type BidiCall,
  type LargeMessage,
  type ServerCall,
  type ServiceMethod,
  StatusCode,
  StatusError,
  streaming,
} from "../../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { Caller } from "../calls/caller.ts";
import { encoded, lostText } from "../calls/member-stream.ts";
import { streamLimits } from "../limits.ts";
import type { History } from "../members/member-pool.ts";
import { ClientOutput } from "./client-output.ts";
import { type MoverDeps, openOwnFeed } from "./feed-mover.ts";
import { InterruptedWatches } from "./interrupted-watches.ts";
import type { FeedDeps, MovableClient, WatchFeed } from "./watch-feed.ts";
import { type Events, encodeResponse, noWatchId } from "./watch-messages.ts";
import { type SeparationReason, Watcher } from "./watcher.ts";

type Request = etcdserverpb.WatchRequest;
type Response = etcdserverpb.WatchResponse;

/** etcdserverpb.Watch/Watch */
export function watchMethod(options: FeedDeps & { identify(call: ServerCall): Caller }): ServiceMethod {
  const deps = { ...options, groups: new Map() };
  return streaming(
    { ...services["etcdserverpb.Watch"].Watch, response: encoded },
    (call) => new ClientWatches(call, options.identify(call), deps),
  );
}

/** One Watch call of a client: its requests, its watch IDs and its responses. All its watchers are on one feed. */
class ClientWatches implements MovableClient {
  readonly #call: BidiCall<Request, Buffer>;
  readonly #deps: MoverDeps;
  readonly #caller: Caller;
  readonly #output: ClientOutput;
  readonly #interrupted: InterruptedWatches;
  /** The confirmed watchers. */
  readonly #watchers = new Map<bigint, Watcher>();
  /** The unconfirmed watchers, and the requests after them, which may refer to them. */
  readonly #pending = new Queue<Watcher | Request>();
  #feed: WatchFeed;
  #history: History;
  #clusterId = 0n;
  /** Nothing else may be sent inside a fragmented or large response, so no requests are served then. */
  #state: "open" | "inside response" | "closed" = "open";
  #input: "reading" | "paused" | "awaiting memory" = "reading";
  #nextId = 0n;
  /** The highest revision that the client knows. It resumes at the last progress, so that must not be lower. */
  #revision = 0;
  /** The client's progress requests without a response. */
  #progressCount = 0;
  #progressTimer: Timer | undefined;

  constructor(call: BidiCall<Request, Buffer>, caller: Caller, deps: MoverDeps) {
    this.#call = call;
    this.#deps = deps;
    this.#caller = caller;
    this.#history = deps.pool.history;
    this.#interrupted = new InterruptedWatches(caller.session, deps.pool);
    this.#output = new ClientOutput(call, () => this.#onOutputChange());
    this.#feed = this.#openFeed(0);
    call.memory.charge(streamLimits.watchStreamBytes);
    call.sendHead();
    call.onMessage((request) => this.#onRequest(request));
    // A client that ends its requests keeps watching until it cancels the call.
    call.onEnd(() => {});
    call.onOver(() => this.#close());
  }

  // For the feed

  listWatchers(): Watcher[] {
    return [...this.#listRunning(), ...[...this.#pending].filter((request) => request instanceof Watcher)];
  }

  canQueue(bytes: number): boolean {
    const { queuedBytes } = this.#output;
    if (this.#call.memory.isShort) return queuedBytes === 0 && bytes <= streamLimits.watchResponseBytesMax;
    return queuedBytes <= this.#feed.bufferBytesMax;
  }

  onConnected(): void {
    const { history } = this.#deps.pool;
    this.#finishCancels();
    if (history === this.#history) return;
    this.#history = history;
    this.#beginHistory(history.revision);
  }

  /** Only the reverse proxy follows restores by itself. Upstream's gRPC proxy sends headers without an ID. */
  checkCluster({ clusterId, revision }: etcdserverpb.ResponseHeader): void {
    if (clusterId === 0n || clusterId === this.#clusterId) return;
    if (this.#clusterId !== 0n) this.#beginHistory(revision);
    this.#clusterId = clusterId;
  }

  onMoved(feed: WatchFeed): void {
    this.#feed = feed;
    this.#finishCancels();
    this.#onOutputChange();
    this.#requestProgress();
  }

  /** Gives a new watcher its ID. A rejected one does not consume an ID, as at a member. */
  onCreated(watcher: Watcher, response: Response): void {
    assert(this.#pending.shift() === watcher, "watchers are confirmed in the order of their requests");
    const other = watcher.id === 0n ? undefined : this.#watchers.get(watcher.id);
    if (other?.state === "canceling") this.#finishCancel(other);
    const isDuplicate = other !== undefined && other.state !== "ended";
    if (response.canceled || isDuplicate || this.#watchers.size >= streamLimits.watchersPerStreamMax) {
      const { message: cancelReason } = etcdErrors[isDuplicate ? "WatcherDuplicateId" : "RequestTooManyRequests"];
      this.#end(watcher, "ended");
      this.#respond(response.canceled ? response : { ...response, watchId: noWatchId, canceled: true, cancelReason });
    } else {
      while (watcher.id === 0n && this.#watchers.has(this.#nextId)) this.#nextId++;
      watcher.confirm(watcher.id === 0n ? this.#nextId++ : watcher.id);
      this.#watchers.set(watcher.id, watcher);
      this.#revision = Math.max(this.#revision, this.#feed.header.revision);
      this.#respond({ ...response, watchId: watcher.id });
      if (watcher.startRevision > 0n && this.#interrupted.takeIsStale())
        this.#cancelAsCompacted(watcher, this.#feed.header.revision);
    }
    this.#servePending();
  }

  onEvents(watcher: Watcher, events: Events): void {
    this.#output.send([events.before, watcher.idField!, events.after]);
    this.onSent(watcher, events);
  }

  onLarge(message: LargeMessage): void {
    assert(this.#output.queuedBytes === 0, "a large response overtakes no other");
    this.#setState("inside response");
    this.#call.sendLarge(message);
  }

  onSent(watcher: Watcher, { lastRevision, isFragment }: Pick<Events, "lastRevision" | "isFragment">): void {
    if (!isFragment) this.#noteSent(watcher, lastRevision);
    this.#setState(isFragment ? "inside response" : "open");
  }

  onNotice(watcher: Watcher, response: Response): void {
    const wasCanceling = watcher.state === "canceling";
    if (response.canceled) {
      // A member that cancels a watcher sends no further fragments for it.
      this.#setState("open");
      this.#end(watcher, response.compactRevision > 0 ? "compacted" : "ended");
    } else if (!this.#output.isFull && this.#mayReport(response.header!.revision, [watcher])) {
      this.#noteSent(watcher, response.header!.revision);
    } else return;
    this.#respond({ ...response, watchId: watcher.id });
    if (wasCanceling && watcher.state === "compacted") this.#finishCancel(watcher);
  }

  /**
   * Usually the token has expired, and only the client can log in again. It first gets the positions, because the
   * revisions that it knows may have been compacted.
   */
  onRejected(): void {
    for (const { id: watchId, nextRevision, clientRevision } of this.#listRunning()) {
      const header = { ...this.#feed.header, revision: nextRevision - 1 };
      if (nextRevision > clientRevision) this.#respond({ header, watchId });
    }
    this.fail(new StatusError(StatusCode.unavailable, lostText));
  }

  separate(reason: SeparationReason): void {
    this.#deps.pool.logger.debug("moved a watch stream", { reason });
    if (this.#state === "open") this.#replaceFeed(streamLimits.separationMs);
    else this.fail(new StatusError(StatusCode.unavailable, lostText));
  }

  /** After Unavailable, clients resume their watches. */
  fail(error: StatusError): void {
    if (this.#state === "closed") return;
    if (error.code === StatusCode.unavailable) this.#interrupted.add(this.#listRunning().length, this.#history);
    this.#close();
    this.#call.pause();
    this.#output.fail(error);
  }

  // The client's requests

  #onRequest(request: Request): void {
    const { memory } = this.#call;
    const watcher = request.createRequest && new Watcher(this, request.createRequest);
    if (watcher === undefined || memory.tryGrow(watcher.bytes)) this.#enqueue(watcher ?? request);
    else {
      this.#input = "awaiting memory";
      this.#call.pause();
      // Without memory, the stream fails instead of the watcher, because clients do not retry a rejected watcher.
      memory.grow(watcher.bytes).then(
        () => {
          this.#input = "paused";
          this.#enqueue(watcher);
        },
        ({ message }: Error) => this.fail(new StatusError(StatusCode.unavailable, message)),
      );
    }
  }

  #enqueue(request: Watcher | Request): void {
    if (this.#state === "closed") return;
    const { clients, link, size } = this.#feed;
    const { pendingWatchRequestsMax, sharedWatchesMax, sharedRequestBytesMax } = streamLimits;
    this.#pending.push(request);
    // A burst moves to the bulk lane, unless there are watchers, whose positions may have been compacted.
    const isBurst = this.#pending.length === pendingWatchRequestsMax && this.#watchers.size === 0;
    if (isBurst && link?.lane === "common") this.#replaceFeed(0);
    else if (request instanceof Watcher) {
      if (clients.size > 1 && (size >= sharedWatchesMax || request.key.length > sharedRequestBytesMax))
        this.separate("large request");
      else this.#feed.create(request);
    }
    this.#servePending();
  }

  #servePending(): void {
    for (let next = this.#pending.first; next !== undefined && !(next instanceof Watcher); next = this.#pending.first) {
      this.#pending.shift();
      const watcher = next.cancelRequest && this.#watchers.get(next.cancelRequest.watchId);
      if (watcher !== undefined) this.#cancel(watcher);
      else if (next.progressRequest !== undefined && this.#progressCount < streamLimits.pendingWatchRequestsMax) {
        if (this.#progressCount++ === 0) this.#requestProgress();
      }
    }
    this.#updateInput();
  }

  /** The member is asked first, so that the response follows the earlier events and has the current revision. */
  #cancel(watcher: Watcher): void {
    if (watcher.state === "canceling") return;
    watcher.state = "canceling";
    const finish = (): void =>
      this.#state === "inside response" ? this.#feed.progress.request(finish) : this.#finishCancel(watcher);
    if (watcher.watch === undefined || watcher.watch.position.state === "requested") finish();
    else if (!this.#feed.requestCancel(watcher)) this.#feed.progress.request(finish);
  }

  #finishCancels(): void {
    for (const watcher of this.#watchers.values()) if (watcher.state === "canceling") this.#finishCancel(watcher);
  }

  #finishCancel(watcher: Watcher): void {
    if (watcher.state === "ended" || this.#state === "closed") return;
    this.#end(watcher, "ended");
    this.#respond({ header: this.#feed.header, watchId: watcher.id, canceled: true });
  }

  #beginHistory(revision: number): void {
    this.#revision = 0;
    for (const watcher of this.#listRunning()) this.#cancelAsCompacted(watcher, revision);
  }

  /** After a restore, a watcher's revisions refer to different events. This makes its client read the keys again. */
  #cancelAsCompacted(watcher: Watcher, revision: number): void {
    this.#end(watcher, "ended");
    const header = etcdserverpb.ResponseHeader.create({ revision });
    this.#respond({ header, watchId: watcher.id, canceled: true, compactRevision: revision });
  }

  #end(watcher: Watcher, state: "compacted" | "ended"): void {
    if (state === "ended" && watcher.state !== "creating") this.#watchers.delete(watcher.id);
    if (state === "ended") this.#call.memory.shrink(watcher.bytes);
    watcher.state = state;
    this.#feed.release(watcher);
  }

  #requestProgress(): void {
    const [feed, count] = [this.#feed, this.#progressCount];
    this.#progressTimer?.cancel();
    if (count === 0) return;
    feed.progress.request((header) => {
      if (feed !== this.#feed || this.#state === "closed") return;
      if (header !== undefined) this.checkCluster(header);
      if (header !== undefined && !this.#mayReport(header.revision, this.#listRunning())) {
        this.#progressTimer = this.#deps.pool.clock.after(streamLimits.progressRetryMs, () => this.#requestProgress());
        return;
      }
      for (
        let left = header === undefined ? 0 : Math.min(count, this.#progressCount);
        left > 0;
        left--, this.#progressCount--
      ) {
        this.#revision = header!.revision;
        this.#respond({ header, watchId: noWatchId });
      }
      this.#requestProgress();
    });
  }

  /** The watch at the member may have an earlier start than a watcher, which the member would have waited for. */
  #mayReport(revision: number, watchers: readonly Watcher[]): boolean {
    const waitsForStart = this.#feed.link?.upstream.hasOrderedProgress === true;
    const isReached = ({ startRevision, clientRevision }: Watcher): boolean =>
      revision + 1 >= clientRevision && (revision >= startRevision || !waitsForStart);
    return revision >= this.#revision && watchers.every(isReached);
  }

  // State and flow

  #noteSent(watcher: Watcher, revision: number): void {
    watcher.noteSent(revision);
    this.#revision = Math.max(this.#revision, revision);
  }

  #respond(fields: Partial<Response>): void {
    assert(this.#state !== "inside response", "nothing comes between the parts of a response");
    this.#output.send([encodeResponse(fields)]);
  }

  #setState(state: "open" | "inside response"): void {
    if (this.#state === state || this.#state === "closed") return;
    this.#state = state;
    this.#updateInput();
  }

  #onOutputChange(): void {
    if (this.#state !== "closed") this.#feed.setFull(this, this.#output.isFull);
    this.#updateInput();
  }

  /** Reading resumes in a later tick, because requests must not change a feed while it delivers a response. */
  #updateInput(): void {
    const hasRoom = (): boolean =>
      this.#state === "open" && !this.#output.isFull && this.#pending.length < streamLimits.pendingWatchRequestsMax;
    if (this.#input === "reading" && !hasRoom()) {
      this.#input = "paused";
      this.#call.pause();
    } else if (this.#input === "paused") {
      queueMicrotask(() => {
        if (this.#input !== "paused" || !hasRoom()) return;
        this.#input = "reading";
        this.#call.resume();
      });
    }
  }

  #listRunning(): Watcher[] {
    return [...this.#watchers.values()].filter(({ state }) => state !== "compacted");
  }

  #openFeed(pauseMs: number): WatchFeed {
    const feed = openOwnFeed(this.#deps, { caller: this.#caller, memory: this.#call.memory, pauseMs });
    feed.add(this);
    return feed;
  }

  #replaceFeed(pauseMs: number): void {
    this.#finishCancels();
    this.#feed.remove(this);
    this.onMoved(this.#openFeed(pauseMs));
  }

  #close(): void {
    this.#state = "closed";
    this.#progressTimer?.cancel();
    this.#feed.remove(this);
  }
}
