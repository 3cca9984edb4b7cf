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
import { probeProgress } from "../members/probe.ts";
import { ClientOutput } from "./client-output.ts";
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
  #wait: { readonly kind: "leaving" | "catching up" } | undefined;
  #nextId = 0n;
  /** The highest revision that the client knows. It resumes at the last progress, so that must not be lower. */
  #revision = 0;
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
    return this.#pending.length > 0 || this.#canceling.size > 0;
  }

  listWatchers(): Watcher[] {
    return [...this.#listRunning(), ...this.#listUnconfirmed()];
  }

  onConnected(): void {
    const { history } = this.#deps.pool;
    this.finishCancels();
    if (this.#wait?.kind === "catching up") this.#endWait();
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
    this.#wait = undefined;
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
      this.#revision = Math.max(this.#revision, this.#feed.header.revision);
      watcher.confirm(watcher.id === 0n ? this.#nextId++ : watcher.id, this.#revision);
      this.#watchers.set(watcher.id, watcher);
      this.#respond({ ...response, watchId: watcher.id });
      if (watcher.startRevision > 0n && this.#interrupted.takeIsStale())
        this.#cancelAsCompacted(watcher, this.#feed.header.revision);
    }
    this.#servePending();
  }

  /** A shared feed does not wait for one client. One that falls too far behind gets the events from a new feed. */
  onEvents(watcher: Watcher, events: Events): void {
    if (this.#feed.clients.size > 1 && !this.#canQueue(events.after.length)) this.#replaceFeed("slow client");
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
    this.#pending.push(request);
    if (request instanceof Watcher && this.#wait === undefined) this.#create([request]);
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
    if (watch !== undefined && this.#feed.clients.size > 1) this.#leave();
    else if (watch === undefined || watch.position.state === "requested") finish();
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

  #requestProgress(): void {
    const [feed, count] = [this.#feed, this.#progressCount];
    this.#progressTimer?.cancel();
    if (count === 0) return;
    feed.progress.request((header) => {
      if (feed !== this.#feed || this.#state === "closed") return;
      if (header !== undefined) this.checkCluster(header);
      if (header !== undefined && (this.#output.isFull || !this.#mayReport(header.revision, this.#listRunning()))) {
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
    const waitsForStart = this.#feed.link?.member.hasOrderedProgress === true;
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
   * A watch without a start revision must begin after its client's writes. Those go to another member if this one was
   * unhealthy too briefly for the stream to move. Then a linearizable read makes this one catch up first.
   */
  #create(added: readonly Watcher[]): void {
    const { clients, link } = this.#feed;
    const isElsewhere = link !== undefined && link.member !== this.#caller.session.member;
    if (added.length === 0) return;
    if (clients.size > 1) this.#leave();
    else if (isElsewhere && added.some(({ startRevision }) => startRevision === 0n)) {
      const wait = { kind: "catching up" } as const;
      const proceed = (): void => {
        if (this.#wait !== wait || this.#state === "closed") return;
        for (const watcher of added) this.#feed.create([watcher]);
        this.#endWait();
      };
      this.#deps.pool.logger.debug("a new watch waits for its member to catch up");
      this.#wait = wait;
      probeProgress(link).then(proceed, proceed);
    } else for (const watcher of added) this.#feed.create([watcher]);
  }

  /**
   * The clients of a shared feed all have the same watches, so one that changes them leaves. It asks for progress
   * first, because the old positions of quiet watchers may have been compacted.
   */
  #leave(): void {
    if (this.#wait !== undefined) return;
    const wait = { kind: "leaving" } as const;
    this.#wait = wait;
    this.#feed.progress.request(() => {
      if (this.#wait !== wait || this.#state === "closed") return;
      if (this.#feed.clients.size > 1) return this.#replaceFeed("changed watches");
      this.finishCancels();
      this.#endWait();
    });
  }

  #endWait(): void {
    this.#wait = undefined;
    this.#create(this.#listUnconfirmed().filter(({ watch }) => watch === undefined));
  }

  #canQueue(bytes: number): boolean {
    const { queuedBytes } = this.#output;
    if (this.#call.memory.isShort) return queuedBytes === 0 && bytes <= streamLimits.watchResponseBytesMax;
    return queuedBytes <= this.#feed.sharing!.backlogBytesMax;
  }

  #replaceFeed(reason: string): void {
    this.#deps.pool.logger.debug("moved a watch stream", { reason });
    this.finishCancels();
    const feed = new WatchFeed(this.#deps, { caller: this.#caller, memory: this.#call.memory, isReplacement: true });
    feed.add(this, this.#feed);
    this.onMoved(feed);
  }

  #close(): void {
    this.#state = "closed";
    this.#progressTimer?.cancel();
    this.#feed.remove(this);
  }
}
