import { backoffMs } from "../../../client/policy/index.ts";
import { etcdErrors, Queue, type Timer } from "../../../platform/base/index.ts";
import {
  type BidiCall,
  type ServerCall,
  type ServiceMethod,
  StatusCode,
  StatusError,
  streaming,
} from "../../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { type Caller, formatIdentity } from "../calls/caller.ts";
import { encoded, lostText, type StreamFailure } from "../calls/member-stream.ts";
import { streamLimits, upstreamLimits } from "../limits.ts";
import { chooseLane, type MemberLink } from "../members/member-link.ts";
import type { History, MemberPool } from "../members/member-pool.ts";
import { InterruptedWatches } from "./interrupted-watches.ts";
import { MemberWatches } from "./member-watches.ts";
import { type HubDeps, WatchHubs } from "./watch-hub.ts";
import { type Events, encodeResponse, noWatchId } from "./watch-messages.ts";
import { WatchProgress } from "./watch-progress.ts";
import { Watcher, type WatcherClient } from "./watcher.ts";

type Request = etcdserverpb.WatchRequest;
type Response = etcdserverpb.WatchResponse;

interface WatchDeps extends HubDeps {
  readonly pool: MemberPool;
  identify(call: ServerCall): Caller;
  /** Returns further metadata for each stream to a member, for a proxy that logs in for its clients. */
  readonly authorize?: (() => Promise<Caller["metadata"]>) | undefined;
  /** Streams wait for the cluster however long it takes, instead of failing with Unavailable. */
  readonly outlastsOutages: boolean;
}

/** etcdserverpb.Watch/Watch */
export function watchMethod(deps: WatchDeps): ServiceMethod {
  const hubs = new WatchHubs(deps);
  return streaming(
    { ...services["etcdserverpb.Watch"].Watch, response: encoded },
    (call) => new ClientWatches(call, deps, hubs),
  );
}

/**
 * One Watch call of a client. Its watchers run on a stream of its own to a member, unless they are shared. When that
 * stream fails, they are created on another one at their positions, so no event is lost or repeated.
 */
class ClientWatches implements WatcherClient {
  readonly #call: BidiCall<Request, Buffer>;
  readonly #deps: WatchDeps;
  readonly #hubs: WatchHubs;
  readonly #caller: Caller;
  readonly #progress: WatchProgress;
  readonly #interrupted: InterruptedWatches;
  /** The confirmed watchers. */
  readonly #watchers = new Map<bigint, Watcher>();
  /** The unconfirmed watchers, and the requests after them, which may refer to them. */
  readonly #pending = new Queue<Watcher | Request>();
  #own: MemberWatches<Watcher> | undefined;
  /** Exists while the next stream waits for a member. */
  #opening: { cancel(): void } | undefined;
  #metadata: Caller["metadata"];
  #history: History;
  /** The latest header from a member, for the responses that the proxy builds. */
  #header = etcdserverpb.ResponseHeader.create();
  #timer: Timer;
  #nextId = 0n;
  #failures = 0;
  #isFull = false;
  /**
   * Exists while a large or fragmented response is being sent, and holds the responses after it. Meanwhile no requests
   * are read and hubs deliver nothing, so events and notices come only from the own stream, in the member's order.
   */
  #held: Buffer[] | undefined;
  #awaitsMemory = false;
  #isClosed = false;

  constructor(call: BidiCall<Request, Buffer>, deps: WatchDeps, hubs: WatchHubs) {
    this.#call = call;
    this.#deps = deps;
    this.#hubs = hubs;
    this.#caller = deps.identify(call);
    this.#metadata = this.#caller.metadata;
    this.#history = deps.pool.history;
    this.#interrupted = new InterruptedWatches(this.#caller.session, deps.pool);
    this.#progress = new WatchProgress({
      listWatchers: () => this.#listRunning(),
      requestOwn: () => this.#own?.requestProgress(),
      respond: (header) => this.#respond({ header, watchId: noWatchId }),
    });
    this.#timer = this.#refreshLater();
    call.memory.charge(streamLimits.watchStreamBytes);
    deps.pool.compactionListeners.add(this.#onCompaction);
    call.sendHead();
    call.onMessage((request) => this.#onRequest(request));
    // A client that ends its requests keeps watching until it cancels the call.
    call.onEnd(() => {});
    call.onDrain(() => {
      this.#isFull = false;
      this.#updateFlow();
    });
    call.onOver(() => this.#close());
    this.#open();
  }

  get canShare(): boolean {
    return this.#hasRoom && this.#progress.allowsSharing;
  }

  onEvents(watcher: Watcher, { before, after, lastRevision, isFragment }: Events): void {
    watcher.advance(lastRevision);
    watcher.clientRevision = lastRevision + 1;
    watcher.isPositionKnown = !isFragment;
    watcher.claimedRevision = 0;
    this.#progress.lastEventRevision = Math.max(this.#progress.lastEventRevision, lastRevision);
    this.#send([before, watcher.idField!, after]);
    if (isFragment) this.#hold();
    else this.#release();
  }

  onNotice(watcher: Watcher, response: Response): void {
    const wasCanceling = watcher.state === "canceling";
    if (!response.canceled) watcher.advance(response.header?.revision ?? 0);
    else this.#end(watcher, response.compactRevision > 0 ? "compacted" : "ended");
    this.#send([encodeResponse({ ...response, watchId: watcher.id })]);
    if (wasCanceling && watcher.state === "compacted") this.#finishCancel(watcher);
    // A member that cancels a watcher sends no further fragments for it.
    if (response.canceled && !watcher.isPositionKnown) this.#release();
  }

  onShared(watcher: Watcher): void {
    watcher.claimedRevision = 0;
    this.#own?.remove(watcher);
    if (this.#progress.isWanted) this.#progress.sync(watcher.group!.hub);
    if (this.#own?.size === 0) this.#closeOwn();
  }

  onUnshared(watcher: Watcher): void {
    if (this.#own === undefined) this.#open();
    else {
      this.#createAtMember(watcher);
      if (this.#progress.isWanted) this.#own?.requestProgress();
    }
  }

  refreshPositions(): void {
    if (this.#own?.stream.link.upstream.hasOrderedProgress === true) this.#own.requestProgress();
  }

  // The client's requests

  #onRequest(request: Request): void {
    const { memory } = this.#call;
    const watcher = request.createRequest && new Watcher(this, request.createRequest);
    if (watcher === undefined || memory.tryGrow(watcher.bytes)) this.#enqueue(watcher ?? request);
    else {
      this.#awaitsMemory = true;
      this.#call.pause();
      // Without memory, the stream fails instead of the watcher, because clients do not retry a rejected watcher.
      memory.grow(watcher.bytes).then(
        () => this.#enqueue(watcher),
        ({ message }: Error) => this.#interrupt(message),
      );
    }
  }

  #enqueue(request: Watcher | Request): void {
    this.#awaitsMemory = false;
    this.#pending.push(request);
    // A burst moves to the bulk lane, unless there are watchers, whose positions may have been compacted.
    const isBurst = this.#pending.length === streamLimits.pendingWatchRequestsMax && this.#watchers.size === 0;
    if (isBurst && this.#own?.stream.link.lane === "common") this.#closeOwn();
    if (this.#own === undefined && (isBurst || request instanceof Watcher)) this.#open();
    else if (request instanceof Watcher) this.#createAtMember(request);
    this.#servePending();
  }

  #servePending(): void {
    for (let next = this.#pending.first; next !== undefined && !(next instanceof Watcher); next = this.#pending.first) {
      this.#pending.shift();
      const watcher = next.cancelRequest && this.#watchers.get(next.cancelRequest.watchId);
      if (watcher !== undefined) this.#cancel(watcher);
      else if (next.progressRequest !== undefined) this.#progress.onClientRequest();
    }
    this.#updateFlow();
  }

  /** The member is asked first, so that the response follows the earlier events and has the current revision. */
  #cancel(watcher: Watcher): void {
    if (watcher.state === "canceling") return;
    watcher.state = "canceling";
    if (watcher.isShared) watcher.group!.hub.sync((response) => this.#finishCancel(watcher, response?.header));
    else if (this.#own?.isConfirmed(watcher) === true) this.#own.requestCancel(watcher);
    else this.#finishCancel(watcher);
  }

  #finishCancel(watcher: Watcher, header = this.#header): void {
    if (watcher.state === "ended") return;
    this.#end(watcher, "ended");
    this.#respond({ header, watchId: watcher.id, canceled: true });
    // A stream without watchers still has to notice a missing leader, and to serve progress requests.
    if (this.#watchers.size === 0) this.#open();
  }

  #end(watcher: Watcher, state: "compacted" | "ended"): void {
    if (state === "ended" && watcher.state !== "creating") this.#watchers.delete(watcher.id);
    if (state === "ended") this.#call.memory.shrink(watcher.bytes);
    watcher.state = state;
    this.#own?.remove(watcher);
    watcher.group?.hub.remove(watcher);
  }

  // The client's own stream to a member

  /** It opens in a later tick, when all watchers of a failed hub have returned. */
  #open(): void {
    if (this.#own !== undefined || this.#opening !== undefined || this.#isClosed) return;
    const { pool, authorize } = this.#deps;
    const opening = { cancel() {} };
    this.#opening = opening;
    const acquire = async (): Promise<void> => {
      this.#metadata = [...this.#caller.metadata, ...((await authorize?.()) ?? [])];
      if (this.#isClosed) return;
      const request = { session: this.#caller.session, lane: chooseLane(this.#call.memory) };
      opening.cancel = pool.acquire(request, (link) => {
        this.#opening = undefined;
        if (link !== undefined) this.#begin(link);
        else if (this.#deps.outlastsOutages && !pool.isStopped) this.#open();
        else this.#interrupt(pool.formatNoMemberError());
      });
    };
    const run = (): void => void acquire().catch((error: unknown) => this.#call.fail(error));
    if (this.#failures <= 1) run();
    else {
      const timer = pool.clock.after(backoffMs(this.#failures - 1, pool.fraction()), run);
      opening.cancel = () => timer.cancel();
    }
  }

  #begin(link: MemberLink): void {
    const own = new MemberWatches<Watcher>(link, {
      metadata: this.#metadata,
      memory: this.#call.memory,
      layer: this.#deps.layer,
      onCreated: (watcher, response) => this.#onCreated(watcher, response, link),
      onEvents: (watcher, events) => {
        this.onEvents(watcher, events);
        this.#offer(watcher, link);
      },
      onLarge: (watcher, head) => this.#sendLarge(watcher, head),
      onNotice: (watcher, response) => this.onNotice(watcher, response),
      onProgress: ({ header }, covered) => {
        this.#progress.onResponse(header!, covered, link.upstream);
        if (this.#progress.isWanted && covered.length < own.size) own.requestProgress();
        for (const watcher of covered) this.#offer(watcher, link);
      },
      onEnd: (failure) => this.#onLost(failure, link),
      onDrain: () => this.#updateFlow(),
    });
    this.#own = own;
    const { history } = this.#deps.pool;
    if (history !== this.#history) {
      this.#history = history;
      this.#progress.lastEventRevision = 0;
      for (const watcher of this.#listRunning()) this.#cancelAsCompacted(watcher, history.revision);
    }
    for (const watcher of [...this.#listRunning(), ...this.#pending]) {
      if (watcher instanceof Watcher && !watcher.isShared) this.#createAtMember(watcher);
    }
    if (this.#progress.isWanted) own.requestProgress();
    this.#updateFlow();
  }

  #createAtMember(watcher: Watcher): void {
    watcher.claimedRevision = 0;
    if (watcher.state === "canceling") this.#finishCancel(watcher);
    else if (watcher.state !== "ended") this.#own?.create(watcher, watcher.toRequest());
  }

  #onCreated(watcher: Watcher, response: Response, link: MemberLink): void {
    this.#failures = 0;
    this.#header = response.header ?? this.#header;
    if (watcher.state === "creating") this.#confirm(watcher, response);
    else if (response.compactRevision > 0) this.onNotice(watcher, { ...response, created: false });
    else if (response.canceled) this.#handBack();
    if (watcher.state === "active" && watcher.group?.hub.upstream !== link.upstream) {
      watcher.group?.hub.remove(watcher);
      this.#hubs.of(link.upstream, formatIdentity(this.#metadata)).add(watcher);
    }
    this.#offer(watcher, link);
    this.#servePending();
  }

  /** Gives a new watcher its ID. A rejected one does not consume an ID, as at a member. */
  #confirm(watcher: Watcher, response: Response): void {
    this.#pending.shift();
    const other = watcher.id === 0n ? undefined : this.#watchers.get(watcher.id);
    if (other?.state === "canceling") this.#finishCancel(other);
    const isDuplicate = other !== undefined && other.state !== "ended";
    if (response.canceled || isDuplicate || this.#watchers.size >= streamLimits.watchersPerStreamMax) {
      const { message: cancelReason } = etcdErrors[isDuplicate ? "WatcherDuplicateId" : "RequestTooManyRequests"];
      this.#end(watcher, "ended");
      this.#respond(response.canceled ? response : { ...response, watchId: noWatchId, canceled: true, cancelReason });
      return;
    }
    const { revision } = this.#header;
    while (watcher.id === 0n && this.#watchers.has(this.#nextId)) this.#nextId++;
    watcher.confirm(watcher.id === 0n ? this.#nextId++ : watcher.id, revision);
    this.#watchers.set(watcher.id, watcher);
    this.#respond({ ...response, watchId: watcher.id });
    if (watcher.startRevision > 0n && this.#interrupted.takeIsStale()) this.#cancelAsCompacted(watcher, revision);
  }

  #offer(watcher: Watcher, link: MemberLink): void {
    if (this.canShare) watcher.group?.hub.offer(watcher, link, this.#metadata);
  }

  /** After a restore, a watcher's revisions refer to different events. This makes its client read the keys again. */
  #cancelAsCompacted(watcher: Watcher, revision: number): void {
    this.#end(watcher, "ended");
    const header = etcdserverpb.ResponseHeader.create({ revision });
    this.#respond({ header, watchId: watcher.id, canceled: true, compactRevision: revision });
  }

  /**
   * A member has rejected a resumed watcher, usually because its token has expired. Only the client can log in again.
   * It first gets the positions, because the revisions that it knows may have been compacted.
   */
  #handBack(): void {
    for (const { id: watchId, nextRevision, clientRevision, isPositionKnown } of this.#listRunning()) {
      const header = { ...this.#header, revision: nextRevision - 1 };
      if (isPositionKnown && nextRevision > clientRevision) this.#respond({ header, watchId });
    }
    this.#interrupt(lostText);
  }

  #onLost(failure: StreamFailure | undefined, { upstream }: MemberLink): void {
    const { pool, outlastsOutages } = this.#deps;
    const { kind, code, message } = failure ?? { kind: "lost", code: StatusCode.unavailable, message: lostText };
    const isFromLearner = message === etcdErrors.NotSupportedForLearner.message;
    this.#own = undefined;
    if (kind === "no memory" || this.#listRunning().some(({ isPositionKnown }) => !isPositionKnown)) {
      this.#interrupt(message);
      return;
    }
    if (code !== StatusCode.unavailable && code !== StatusCode.cancelled && !isFromLearner) {
      this.#call.fail(new StatusError(code, message));
      return;
    }
    const hasAlternative = kind !== "status" || pool.leave(this.#caller.session, upstream);
    const mayRetry = ++this.#failures < upstreamLimits.attemptsMax && hasAlternative;
    if (mayRetry || (outlastsOutages && message !== etcdErrors.NoLeader.message)) this.#open();
    else this.#interrupt(message);
  }

  /** Ends the call in the way that makes clients resume their watches. */
  #interrupt(message: string): void {
    this.#interrupted.add(this.#listRunning().length, this.#history);
    this.#call.fail(new StatusError(StatusCode.unavailable, message));
  }

  readonly #onCompaction = (): void => {
    if (this.#hasRoom && this.#watchers.size > 0) this.#progress.request();
  };

  #refreshLater(): Timer {
    return this.#deps.pool.clock.after(streamLimits.progressMs, () => {
      this.#timer = this.#refreshLater();
      if (this.#own !== undefined) this.#failures = 0;
      if (this.#hasRoom) this.#progress.refresh();
    });
  }

  // Responses to the client

  get #hasRoom(): boolean {
    return !this.#isFull && this.#held === undefined;
  }

  #respond(fields: Partial<Response>): void {
    if (this.#held === undefined) this.#send([encodeResponse(fields)]);
    else this.#held.push(encodeResponse(fields));
  }

  #hold(): void {
    this.#held ??= [];
    this.#updateFlow();
  }

  #release(): void {
    if (this.#held === undefined) return;
    for (const response of this.#held) this.#send([response]);
    this.#held = undefined;
    this.#updateFlow();
  }

  #send(pieces: readonly Buffer[]): void {
    if (!this.#call.sendEncoded(pieces)) {
      this.#isFull = true;
      this.#updateFlow();
    }
  }

  #sendLarge(watcher: Watcher, { before, after, isFragment }: Events): void {
    const { revision } = etcdserverpb.WatchResponse.decode(before).header!;
    this.#progress.lastEventRevision = Math.max(this.#progress.lastEventRevision, revision);
    watcher.isPositionKnown = false;
    watcher.claimedRevision = 0;
    const message = this.#own!.stream.passLarge(Buffer.concat([before, watcher.idField!, after]), () => {
      if (isFragment) return;
      this.refreshPositions();
      this.#release();
    });
    this.#hold();
    this.#call.sendLarge(message);
  }

  #updateFlow(): void {
    this.#own?.stream.setPaused(this.#isFull);
    const isBusy =
      this.#pending.length >= streamLimits.pendingWatchRequestsMax || this.#own?.stream.isDrained === false;
    if (this.#hasRoom && !isBusy && !this.#awaitsMemory) this.#call.resume();
    else this.#call.pause();
  }

  #listRunning(): Watcher[] {
    return [...this.#watchers.values()].filter(({ state }) => state !== "compacted");
  }

  #closeOwn(): void {
    this.#own?.close();
    this.#own = undefined;
  }

  #close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#deps.pool.compactionListeners.delete(this.#onCompaction);
    this.#opening?.cancel();
    this.#closeOwn();
    for (const watcher of this.#watchers.values()) this.#end(watcher, "ended");
  }
}
