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
import { Handover } from "./handover.ts";
import { InterruptedWatches } from "./interrupted-watches.ts";
import { type FeedDeps, type MovableClient, WatchFeed } from "./watch-feed.ts";
import { type Events, encodeResponse, noWatchId } from "./watch-messages.ts";
import { Watcher } from "./watcher.ts";

type Request = etcdserverpb.WatchRequest;
type Response = etcdserverpb.WatchResponse;

/** etcdserverpb.Watch/Watch */
export function watchMethod(deps: FeedDeps & { identify(call: ServerCall): Caller }): ServiceMethod {
  return streaming(
    { ...services["etcdserverpb.Watch"].Watch, response: encoded },
    (call) => new ClientWatches(call, deps.identify(call), deps),
  );
}

/** One Watch call of a client: its requests, its watch IDs and its responses. All its watchers are on one feed. */
class ClientWatches implements MovableClient {
  readonly #call: BidiCall<Request, Buffer>;
  readonly #deps: FeedDeps;
  readonly #caller: Caller;
  readonly #output: ClientOutput;
  readonly #interrupted: InterruptedWatches;
  /** The confirmed watchers. */
  readonly #watchers = new Map<bigint, Watcher>();
  /** The unconfirmed watchers, and the requests after them, which may refer to them. */
  readonly #pending = new Queue<Watcher | Request>();
  readonly #canceling = new Set<Watcher>();
  #feed: WatchFeed;
  #history: History;
  #clusterId = 0n;
  /** Nothing else may be sent inside a fragmented or large response. */
  #state: "open" | "inside response" | "closed" = "open";
  #input: "reading" | "paused" | "awaiting memory" = "reading";
  /** While this is set, new watchers are not sent to the member. */
  #handover: Handover | undefined;
  #nextId = 0n;
  /** The highest revision that the client knows. It resumes at the last progress, so that must not be lower. */
  #revision = 0;
  /** What the client had seen in any response when it last requested progress. */
  #requestRevision = 0;
  /** The client's progress requests without a response. */
  #progressCount = 0;
  #progressTimer: Timer | undefined;

  constructor(call: BidiCall<Request, Buffer>, caller: Caller, deps: FeedDeps) {
    this.#call = call;
    this.#deps = deps;
    this.#caller = caller;
    this.#history = deps.pool.history;
    this.#interrupted = new InterruptedWatches(caller.session, deps.pool);
    this.#output = new ClientOutput(call, () => this.#onOutputChange());
    this.#feed = new WatchFeed(deps, { caller, memory: call.memory, isReplacement: false });
    this.#feed.add(this);
    call.memory.charge(streamLimits.watchStreamBytes);
    call.sendHead();
    call.onMessage((request) => this.#onRequest(request));
    // A client that ends its requests keeps watching until it cancels the call.
    call.onEnd(() => {});
    call.onOver(() => this.#close());
  }

  // For the feed

  get isInsideResponse(): boolean {
    return this.#state === "inside response";
  }

  get isChanging(): boolean {
    return this.#pending.length > 0 || this.#canceling.size > 0 || this.isInsideResponse;
  }

  listWatchers(): Watcher[] {
    return [...this.#listRunning(), ...this.#listUnconfirmed()];
  }

  onConnected(): void {
    const { history } = this.#deps.pool;
    this.finishCancels();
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

  onReverted(revision: number): void {
    this.#betweenResponses(() => this.#beginHistory(revision));
  }

  onMoved(feed: WatchFeed): void {
    this.#feed = feed;
    this.#cancelHandover();
    this.#onOutputChange();
    this.#requestProgress();
  }

  /** Gives a new watcher its ID. A rejected one does not consume an ID, as at a member. */
  onCreated(watcher: Watcher, response: Response): void {
    assert(this.#pending.shift() === watcher, "watchers are confirmed in the order of their requests");
    const other = watcher.id === 0n ? undefined : this.#watchers.get(watcher.id);
    if (other !== undefined && this.#canceling.has(other)) this.#finishCancel(other);
    const isDuplicate = other !== undefined && other.state !== "ended";
    if (response.canceled || isDuplicate || this.#watchers.size >= streamLimits.watchersPerStreamMax) {
      const { message: cancelReason } = etcdErrors[isDuplicate ? "WatcherDuplicateId" : "RequestTooManyRequests"];
      this.#end(watcher, "ended");
      this.#respond(response.canceled ? response : { ...response, watchId: noWatchId, canceled: true, cancelReason });
    } else {
      while (watcher.id === 0n && this.#watchers.has(this.#nextId)) this.#nextId++;
      const revision = Math.max(this.#feed.header.revision, this.#findFloor(watcher.requestRevision));
      this.#revision = Math.max(this.#revision, revision);
      watcher.confirm(watcher.id === 0n ? this.#nextId++ : watcher.id, { revision, known: this.#revision });
      this.#watchers.set(watcher.id, watcher);
      this.#respond({ ...response, header: { ...this.#feed.header, revision }, watchId: watcher.id });
      if (watcher.startRevision > 0n && this.#interrupted.takeIsStale())
        this.#cancelAsCompacted(watcher, this.#feed.header.revision);
    }
    this.#servePending();
  }

  /** A shared feed does not wait for one client. One that falls too far behind gets the events from a new feed. */
  onEvents(watcher: Watcher, events: Events): void {
    if (this.#feed.clients.size > 1 && !this.isInsideResponse && !this.#canQueue(events.after.length))
      this.replayAlone();
    else {
      this.#output.send([events.before, watcher.idField!, events.after]);
      this.onSent(watcher, events);
    }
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
    if (response.canceled) {
      // A member that cancels a watcher sends no further fragments for it.
      this.#setState("open");
      this.#end(watcher, response.compactRevision > 0 ? "compacted" : "ended");
    } else if (!this.#output.isFull && this.#mayReport(response.header!.revision, [watcher])) {
      this.#noteSent(watcher, response.header!.revision);
    } else return;
    this.#respond({ ...response, watchId: watcher.id });
    if (watcher.state === "compacted" && this.#canceling.has(watcher)) this.#finishCancel(watcher);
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

  finishCancels(): void {
    if (this.#state === "open") for (const watcher of this.#canceling) this.#finishCancel(watcher);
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
    const [{ memory }, { session }] = [this.#call, this.#caller];
    const watcher = request.createRequest && new Watcher(this, request.createRequest, session.revision);
    if (request.progressRequest !== undefined) this.#requestRevision = session.revision;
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
    this.#pending.push(request);
    if (request instanceof Watcher && this.#handover === undefined) this.#create(request);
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
    if (this.#canceling.has(watcher)) return;
    const { watch } = watcher;
    const finish = (): void => this.#betweenResponses(() => this.#finishCancel(watcher));
    this.#canceling.add(watcher);
    if (watch === undefined || watch.position.state === "requested") finish();
    else if (!this.#feed.requestCancel(watcher)) this.#feed.progress.request(finish);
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
    if (state === "ended") this.#canceling.delete(watcher);
    watcher.state = state;
    this.#feed.release(watcher);
  }

  /** @param count - The requests to respond to. A repetition keeps it, as the first response may only be late. */
  #requestProgress(count = this.#progressCount): void {
    const feed = this.#feed;
    const repeat = (): void => this.#requestProgress(count);
    this.#progressTimer?.cancel();
    if (count === 0) return;
    feed.progress.request((header) => {
      if (feed !== this.#feed || this.#state === "closed") return;
      if (header === undefined) return repeat();
      this.checkCluster(header);
      if (!this.#mayAnswer(header.revision)) {
        this.#progressTimer = this.#deps.pool.clock.after(streamLimits.progressRetryMs, repeat);
        return;
      }
      this.#revision = header.revision;
      for (let left = Math.min(count, this.#progressCount); left > 0; left--, this.#progressCount--)
        this.#respond({ header, watchId: noWatchId });
      this.#requestProgress();
    });
  }

  #mayAnswer(revision: number): boolean {
    const isCurrent = revision >= this.#findFloor(this.#requestRevision);
    return isCurrent && !this.#output.isFull && this.#mayReport(revision, this.#listRunning());
  }

  /**
   * A response must not be older than what the client had seen at its request, although its calls may go to another
   * member than its watches. The session's revision is lower than that only if the cluster has gone back.
   */
  #findFloor(requestRevision: number): number {
    return Math.min(requestRevision, this.#caller.session.revision);
  }

  /** A client resumes after the reported revision, and the watch at the member may start earlier than a watcher. */
  #mayReport(revision: number, watchers: readonly Watcher[]): boolean {
    return revision >= this.#revision && watchers.every(({ clientRevision }) => revision + 1 >= clientRevision);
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
    if (this.#state !== "closed") this.#state = state;
  }

  #onOutputChange(): void {
    if (this.#state !== "closed") this.#feed.setFull(this, this.#output.isFull);
  }

  /**
   * Requests are also read while the client is slow, so that it can cancel the watch that floods it. Reading resumes in
   * a later tick, because requests must not change a feed while it delivers a response.
   */
  #updateInput(): void {
    const hasRoom = (): boolean =>
      this.#state !== "closed" && this.#pending.length < streamLimits.pendingWatchRequestsMax;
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

  #listUnconfirmed(): Watcher[] {
    return [...this.#pending].filter((request) => request instanceof Watcher);
  }

  #betweenResponses(run: () => void): void {
    if (this.#state === "open") run();
    else if (this.#state === "inside response") this.#feed.progress.request(() => this.#betweenResponses(run));
  }

  // New watchers, and leaving a shared feed

  /**
   * A client with a new watch leaves a shared feed, because the others would wait for its replay and its large events.
   * If it cannot, as with an expired token, it creates the watch there, and the member decides as on its own stream.
   */
  #create(watcher: Watcher): void {
    const from = this.#feed;
    const onFailed = (): void => {
      this.#handover = undefined;
      for (const one of this.#listUnconfirmed()) if (one.watch === undefined) from.create([one]);
    };
    // After a failed attempt, another would create the watches twice that the member has yet to confirm.
    const { first } = this.#pending;
    const isCreating = first instanceof Watcher && first.watch !== undefined;
    if (from.clients.size === 1 || isCreating || from.link?.member.hasOrderedProgress === false) from.create([watcher]);
    else this.#handover = new Handover(this, { pool: this.#deps.pool, from, to: this.#openFeed(), onFailed });
  }

  #cancelHandover(): void {
    this.#handover?.cancel();
    this.#handover = undefined;
  }

  #openFeed(): WatchFeed {
    return new WatchFeed(this.#deps, { caller: this.#caller, memory: this.#call.memory, isReplacement: true });
  }

  #canQueue(bytes: number): boolean {
    const { queuedBytes } = this.#output;
    if (this.#call.memory.isShort) return queuedBytes === 0 && bytes <= streamLimits.watchResponseBytesMax;
    return queuedBytes <= this.#feed.sharing!.backlogBytesMax;
  }

  /** The watches start again at their positions, as those of a slow client do within a member. */
  replayAlone(): void {
    this.#deps.pool.logger.debug("moved a watch stream", { reason: "slow client" });
    this.finishCancels();
    const feed = this.#openFeed();
    feed.add(this, this.#feed);
    this.onMoved(feed);
  }

  #close(): void {
    this.#state = "closed";
    this.#progressTimer?.cancel();
    this.#cancelHandover();
    this.#feed.remove(this);
  }
}
