import type { Namespace } from "../../../client/namespace/index.ts";
import { etcdErrors, type Reservation } from "../../../platform/base/index.ts";
import { type BidiCall, StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";
import type { ClusterWatch, WatchedRange, Watcher } from "./cluster-watch.ts";
import { type Delivery, encodeWatchId, noWatchId } from "./delivery.ts";
import type { WatchHub } from "./watch-hub.ts";

const { WatchCreateRequest, WatchRequest, WatchResponse } = etcdserverpb;
type CreateRequest = etcdserverpb.WatchCreateRequest;
type Response = etcdserverpb.WatchResponse;
type Call = BidiCall<etcdserverpb.WatchRequest, Buffer>;

/** A watch not yet confirmed to the client. */
interface Creating {
  readonly watcher: ClientWatcher | undefined;
  response: Response | undefined;
  /** The client has cancelled it already. */
  isCanceled: boolean;
}

interface ClientWatchesOptions {
  /**
   * Returns the shared hub for the client's credentials. A hub is discarded after its last watcher has left, so the
   * result can change.
   */
  readonly hub: () => WatchHub;
  /** Creates a hub for this client alone, for watches that could break the shared stream for others. */
  readonly isolatedHub: () => WatchHub;
  readonly namespace: Namespace;
  /** The header for responses that the proxy builds itself. */
  readonly header: () => etcdserverpb.ResponseHeader;
  /** Receives encoded messages. */
  readonly log: { readonly request: (bytes: Buffer) => void; readonly response: (bytes: Buffer) => void } | undefined;
}

/** One Watch call of a client, with its watchers. */
export class ClientWatches {
  readonly #call: Call;
  readonly #options: ClientWatchesOptions;
  readonly #watchers = new Map<bigint, ClientWatcher>();
  /**
   * Unconfirmed watches, with any responses already received. Kept in request order, which is the order clients expect.
   */
  readonly #creating: Creating[] = [];
  /** Watchers removed from the hub because the client is slow. */
  readonly #parked = new Set<ClientWatcher>();
  /**
   * The IDs of watches that a compaction has cancelled. As on a member, they stay in use until the client cancels them
   * too.
   */
  readonly #spentIds = new Set<bigint>();
  /** The hub that got this client's last progress request. */
  #progressHub: WatchHub | undefined;
  #isolatedHub: WatchHub | undefined;
  #nextId = 0n;
  #isFull = false;
  /** Whether a new watcher waits for memory. */
  #isWaiting = false;
  #isClosed = false;

  constructor(call: Call, options: ClientWatchesOptions) {
    this.#call = call;
    this.#options = options;
    call.sendHead();
    call.onMessage((request) => {
      options.log?.request(WatchRequest.encode(request));
      const { createRequest, cancelRequest, progressRequest } = request;
      if (createRequest !== undefined) this.#create(createRequest);
      else if (cancelRequest !== undefined) this.#cancel(cancelRequest.watchId);
      else if (progressRequest !== undefined) this.#requestProgress();
      if (!this.#hasRoom) call.pause();
    });
    // A client that ends its requests keeps watching until it cancels the call.
    call.onEnd(() => undefined);
    call.onDrain(() => this.#drained());
    call.onOver(() => this.#close());
  }

  get memory(): Reservation {
    return this.#call.memory;
  }

  /** Responds to the client's progress request, unless it is behind. */
  onStreamProgress(response: Response): void {
    const revision = response.header?.revision ?? 0;
    const hub = this.#progressHub;
    const isBehind =
      this.#isFull ||
      this.#parked.size > 0 ||
      this.#creating.length > 0 ||
      [...this.#watchers.values()].some(
        (watcher) => watcher.startRevision > revision || watcher.hub !== hub || watcher.source?.state.kind !== "active",
      );
    if (!isBehind) this.send(response);
  }

  onCreated(watcher: ClientWatcher, response: Response): void {
    const place = this.#creating.find((creating) => creating.watcher === watcher);
    // A resumed watcher has no pending create request. If it is rejected, the client has to create it again.
    if (place === undefined) {
      if (response.compactRevision > 0) this.onCanceled(watcher, { ...response, created: false });
      else if (response.canceled) this.fail(new StatusError(StatusCode.unavailable, response.cancelReason));
      return;
    }
    place.response = response;
    // An earlier watch may still be pending on another hub. Clients drop whatever arrives before a watch's
    // confirmation, so this watcher leaves its hub until its turn, and then resumes at the same revision.
    if (place !== this.#creating[0]) watcher.hub?.remove(watcher);
    this.#sendCreated();
    if (this.#hasRoom) this.#call.resume();
  }

  sendEvents(watcher: ClientWatcher, delivery: Delivery): boolean {
    if (this.#isFull) {
      this.#parked.add(watcher);
      return false;
    }
    for (const pieces of delivery.responsesFor(watcher)) {
      this.#options.log?.response(Buffer.concat(pieces));
      this.#sent(this.#call.sendEncoded(pieces));
    }
    return true;
  }

  onCanceled(watcher: ClientWatcher, response: Response): void {
    this.#watchers.delete(watcher.id);
    this.memory.shrink(watcher.bytes);
    if (response.compactRevision > 0) this.#spentIds.add(watcher.id);
    this.send(WatchResponse.create({ ...response, watchId: watcher.id }));
  }

  send(response: Response): void {
    const encoded = WatchResponse.encode(response);
    this.#options.log?.response(encoded);
    this.#sent(this.#call.send(encoded));
  }

  fail(error: unknown): void {
    this.#call.fail(error);
  }

  get #size(): number {
    return this.#watchers.size + this.#spentIds.size + this.#creating.length;
  }

  get #hasRoom(): boolean {
    return !this.#isFull && !this.#isWaiting && this.#creating.length < proxyLimits.creatingPerStreamMax;
  }

  #create(request: CreateRequest): void {
    // The request size is multiplied, because its keys are copied into the range ID and the request to the cluster.
    const bytes = proxyLimits.watcherBytes + 4 * WatchCreateRequest.size(request);
    if (this.#size >= proxyLimits.watchersPerStreamMax) {
      this.memory.charge(proxyLimits.watcherBytes);
      const response = this.#rejection(etcdErrors.RequestTooManyRequests.message);
      this.#creating.push({ watcher: undefined, response, isCanceled: false });
      this.#sendCreated();
    } else if (this.memory.tryGrow(bytes)) this.#begin(request, bytes);
    else this.#beginLater(request, bytes).catch((error: unknown) => this.fail(error));
  }

  /** Without memory, the stream fails instead of the watcher, because clients do not retry a rejected watcher. */
  async #beginLater(request: CreateRequest, bytes: number): Promise<void> {
    this.#isWaiting = true;
    await this.memory.grow(bytes);
    if (this.#isClosed) return;
    this.#isWaiting = false;
    this.#begin(request, bytes);
    if (this.#hasRoom) this.#call.resume();
  }

  #begin(request: CreateRequest, bytes: number): void {
    const watcher = new ClientWatcher(this, request, { namespace: this.#options.namespace, bytes });
    this.#creating.push({ watcher, response: undefined, isCanceled: false });
    this.#join(watcher);
  }

  #join(watcher: ClientWatcher): void {
    const shared = watcher.isLarge ? undefined : this.#options.hub();
    if (shared !== undefined && shared.size < proxyLimits.sharedWatchesMax) watcher.hub = shared;
    else {
      this.#isolatedHub ??= this.#options.isolatedHub();
      watcher.hub = this.#isolatedHub;
    }
    watcher.hub.add(watcher);
  }

  /** A hub's progress holds only for its own watchers, so a client with watchers in two hubs gets none. */
  #requestProgress(): void {
    const [first] = this.#watchers.values();
    if (first === undefined) return;
    this.#progressHub?.forget(this);
    this.#progressHub = first.hub;
    first.hub?.requestProgress(this);
  }

  /** Gives the watcher its ID. Rejected watchers do not consume an ID, as at a member. */
  #admit(watcher: ClientWatcher, response: Response): Response {
    if (watcher.id !== 0n && this.#isTaken(watcher.id)) {
      watcher.hub?.remove(watcher);
      return this.#rejection(etcdErrors.WatcherDuplicateId.message);
    }
    if (watcher.id === 0n) watcher.id = this.#freeId();
    this.#watchers.set(watcher.id, watcher);
    if (watcher.source === undefined) this.#join(watcher);
    return WatchResponse.create({ ...response, watchId: watcher.id });
  }

  #rejection(cancelReason: string): Response {
    const header = this.#options.header();
    const facts = { watchId: noWatchId, created: true, canceled: true };
    return WatchResponse.create({ ...facts, header, cancelReason });
  }

  #isTaken(id: bigint): boolean {
    return this.#watchers.has(id) || this.#spentIds.has(id);
  }

  #freeId(): bigint {
    while (this.#isTaken(this.#nextId)) this.#nextId += 1n;
    this.#nextId += 1n;
    return this.#nextId - 1n;
  }

  #sendCreated(): void {
    for (let next = this.#creating[0]; next?.response !== undefined; next = this.#creating[0]) {
      this.#creating.shift();
      const { watcher } = next;
      const response =
        watcher === undefined || next.response.canceled ? next.response : this.#admit(watcher, next.response);
      if (response.canceled) this.memory.shrink(watcher?.bytes ?? proxyLimits.watcherBytes);
      this.send(response);
      if (next.isCanceled && !response.canceled) this.#cancel(response.watchId);
    }
  }

  #cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined && !this.#spentIds.delete(id)) {
      const creating = this.#creating.find((one) => id !== 0n && one.watcher?.id === id);
      if (creating !== undefined) creating.isCanceled = true;
      return;
    }
    if (watcher !== undefined) this.#leave(watcher);
    const header = this.#options.header();
    this.send(WatchResponse.create({ header, watchId: id, canceled: true }));
  }

  #leave(watcher: ClientWatcher): void {
    this.#watchers.delete(watcher.id);
    this.#parked.delete(watcher);
    this.memory.shrink(watcher.bytes);
    watcher.hub?.remove(watcher);
  }

  #sent(hasRoom: boolean): void {
    if (hasRoom || this.#isFull) return;
    this.#isFull = true;
    this.#call.pause();
  }

  #drained(): void {
    if (!this.#isFull) return;
    this.#isFull = false;
    const parked = [...this.#parked];
    this.#parked.clear();
    for (const watcher of parked) this.#join(watcher);
    if (this.#hasRoom) this.#call.resume();
  }

  #close(): void {
    this.#isClosed = true;
    const all = [...this.#watchers.values(), ...this.#creating.map(({ watcher }) => watcher)];
    this.#creating.length = 0;
    this.#watchers.clear();
    this.#parked.clear();
    this.#progressHub?.forget(this);
    for (const watcher of all) watcher?.hub?.remove(watcher);
  }
}

/** One watch that a client has created. */
class ClientWatcher implements Watcher {
  readonly range: WatchedRange;
  readonly startRevision: number;
  readonly allowsFragments: boolean;
  readonly #wantsProgress: boolean;
  readonly #stream: ClientWatches;
  /** The watch ID that the client requested. If that is 0, the stream assigns an ID when the watch is confirmed. */
  #id: bigint;
  idField: Buffer;
  nextRevision: number;
  source: ClusterWatch | undefined;
  /** The hub that it was last added to. */
  hub: WatchHub | undefined;
  readonly isLarge: boolean;
  readonly memory: Reservation;
  /** The memory that is reserved for this watcher. */
  readonly bytes: number;

  constructor(
    stream: ClientWatches,
    request: CreateRequest,
    { namespace, bytes }: { namespace: Namespace; bytes: number },
  ) {
    this.#stream = stream;
    this.memory = stream.memory;
    this.bytes = bytes;
    this.#id = request.watchId;
    this.idField = encodeWatchId(this.#id);
    this.range = toKeyRange(request, namespace);
    this.isLarge = WatchCreateRequest.size(request) > proxyLimits.sharedWatchBytesMax;
    // A larger revision would be rounded, possibly beyond 64 bits. Clamping is harmless, as no cluster gets this far.
    this.startRevision = Math.min(Number(request.startRevision), Number.MAX_SAFE_INTEGER);
    this.nextRevision = this.startRevision;
    this.allowsFragments = request.fragment;
    this.#wantsProgress = request.progressNotify;
  }

  get id(): bigint {
    return this.#id;
  }

  set id(id: bigint) {
    this.#id = id;
    this.idField = encodeWatchId(id);
  }

  onCreated(response: Response): void {
    this.#stream.onCreated(this, response);
  }

  onEvents(delivery: Delivery): boolean {
    return this.#stream.sendEvents(this, delivery);
  }

  onProgress(response: Response): void {
    if (!this.#wantsProgress) return;
    this.#stream.send(WatchResponse.create({ ...response, watchId: this.id }));
  }

  onCanceled(response: Response): void {
    this.#stream.onCanceled(this, response);
  }

  onLost(error: unknown): void {
    this.#stream.fail(error);
  }
}

function toKeyRange(request: CreateRequest, namespace: Namespace): WatchedRange {
  const { filters, prevKv } = request;
  const { key, rangeEnd } = namespace.watched(request);
  const id = JSON.stringify([
    key.toString("latin1"),
    rangeEnd.toString("latin1"),
    prevKv,
    filters.toSorted((a, b) => a - b),
  ]);
  // The keys are copied, because a view would keep the socket's whole chunk in memory.
  return { id, key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd), filters, prevKv };
}
