import { assert, Queue, type Reservation } from "../../../platform/base/index.ts";
import { StatusError } from "../../../wire/grpc/index.ts";
import type { HeaderPair } from "../../../wire/http2/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { MemberStream, type StreamFailure } from "../calls/member-stream.ts";
import { streamLimits } from "../limits.ts";
import type { MemberLink } from "../members/member-link.ts";
import type { ClientSession } from "../members/member-pool.ts";
import { type Events, noWatchId, readEvents } from "./watch-messages.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { WatchCancelRequest, WatchProgressRequest, WatchRequest, WatchResponse } = etcdserverpb;
type CreateRequest = etcdserverpb.WatchCreateRequest;
type Response = etcdserverpb.WatchResponse;

/** Rewrites one watch between the proxy and a member. A shared watch passes it only once. */
export type WatchLayer = (request: CreateRequest, memory: Reservation) => LayeredWatch;

interface LayeredWatch {
  readonly request: CreateRequest;
  /** Converts a response with events. It returns undefined to hold them back, and an error to end the stream. */
  convert(message: Buffer): Buffer | StatusError | undefined;
  close(): void;
}

/** A response with events, of which only the start has been read. The rest is discarded unless a function is called. */
export interface LargeResponse {
  readonly head: Events;
  readonly length: number;
  readonly pass: MemberStream["passLarge"];
  /** Waits for memory, and delivers it to `onEvents`. */
  read(): void;
}

interface MemberWatchesOptions<Owner> {
  readonly session: ClientSession;
  readonly metadata: readonly HeaderPair[];
  readonly memory: Reservation;
  readonly layer: WatchLayer | undefined;
  /** The member has accepted the watch, or rejected it (`response.canceled`). */
  onCreated(owner: Owner, response: Response): void;
  onEvents(owner: Owner, events: Events): void;
  onLarge(owner: Owner, large: LargeResponse): void;
  /** A progress notification or a cancellation. */
  onNotice(owner: Owner, response: Response): void;
  /** The response to a progress request, and whether it holds for a watch. */
  onProgress(response: Response, covers: (owner: Owner) => boolean): void;
  onEnd(failure: StreamFailure | undefined): void;
  onDrain?(): void;
  isInsideResponse?(): boolean;
}

interface MemberWatch<Owner> {
  readonly owner: Owner;
  readonly layered: LayeredWatch | undefined;
  /** The progress requests before this watch. */
  readonly requestsBefore: number;
  /** The member's ID for it, once it is confirmed. */
  id: number | undefined;
  createdRevision: number;
}

/** The watches on one stream to one member. */
export class MemberWatches<Owner> {
  readonly stream: MemberStream;
  readonly #options: MemberWatchesOptions<Owner>;
  readonly #byOwner = new Map<Owner, MemberWatch<Owner>>();
  readonly #byId = new Map<number, MemberWatch<Owner>>();
  /** Members respond to create requests in order, which is the only way to match a response with its watch. */
  readonly #creating = new Queue<MemberWatch<Owner>>();
  /** Members skip some progress requests, so the nth response belongs to the nth request or a later one. */
  #progressRequests = 0;
  #progressResponses = 0;

  constructor(link: MemberLink, options: MemberWatchesOptions<Owner>) {
    this.#options = options;
    this.stream = new MemberStream(link, {
      path: Watch.path,
      session: options.session,
      metadata: options.metadata,
      memory: options.memory,
      use: { kind: "stream", onStall: "move", requestBytes: 0 },
      wholeBytesMax: streamLimits.watchResponseBytesMax,
      onMessage: (message) => this.#onMessage(message),
      onLarge: (start, length) => this.#onLarge(start, length),
      onEnd: (failure) => this.#end(failure),
      onDrain: () => options.onDrain?.(),
      isInsideResponse: () => options.isInsideResponse?.() === true,
    });
  }

  isConfirmed(owner: Owner): boolean {
    return this.#byOwner.get(owner)?.id !== undefined;
  }

  /** The first key of a watch in the cluster, if a layer has changed it. */
  findKey(owner: Owner): Buffer | undefined {
    return this.#byOwner.get(owner)?.layered?.request.key;
  }

  create(owner: Owner, request: CreateRequest): void {
    const layered = this.#options.layer?.(request, this.#options.memory);
    const watch = { owner, layered, requestsBefore: this.#progressRequests, id: undefined, createdRevision: 0 };
    this.#byOwner.set(owner, watch);
    this.#creating.push(watch);
    this.#send({ createRequest: { ...(layered?.request ?? request), watchId: 0n } });
  }

  /** Cancels a confirmed watch. Its owner gets the remaining events and the member's response. */
  requestCancel(owner: Owner): void {
    this.#sendCancel(this.#byOwner.get(owner)!.id!);
  }

  /** Cancels a watch. Its owner gets nothing more. */
  remove(owner: Owner): void {
    const watch = this.#byOwner.get(owner);
    if (watch !== undefined) this.#forget(watch);
    if (watch?.id !== undefined) this.#sendCancel(watch.id);
  }

  /** @returns false if the member does not read requests at the moment */
  requestProgress(): boolean {
    if (!this.stream.isDrained) return false;
    this.#progressRequests++;
    this.#send({ progressRequest: WatchProgressRequest.create() });
    return true;
  }

  close(): void {
    this.stream.cancel();
    for (const watch of this.#byOwner.values()) this.#forget(watch);
  }

  #onMessage(message: Buffer): void {
    const events = readEvents(message);
    if (events === undefined) {
      this.#onControl(WatchResponse.decode(message));
      return;
    }
    this.stream.link.monitor.noteProgress();
    const watch = this.#byId.get(events.watchId);
    if (watch === undefined) return;
    const converted = watch.layered === undefined ? message : watch.layered.convert(message);
    if (converted instanceof StatusError)
      this.#end({ kind: "status", code: converted.code, message: converted.message });
    else if (converted !== undefined)
      this.#options.onEvents(watch.owner, converted === message ? events : readEvents(converted)!);
  }

  #onLarge(start: Buffer, length: number): void {
    const head = readEvents(start, true)!;
    const watch = this.#byId.get(head.watchId);
    const read = (): void => this.stream.readLarge(start);
    const pass: LargeResponse["pass"] = (...args) => this.stream.passLarge(...args);
    this.stream.link.monitor.noteProgress();
    if (watch?.layered !== undefined) read();
    else if (watch !== undefined) this.#options.onLarge(watch.owner, { head, length, pass, read });
  }

  #onControl(response: Response): void {
    const watch = this.#byId.get(Number(response.watchId));
    if (response.created) this.#onCreated(response);
    else if (response.watchId === noWatchId) {
      this.#progressResponses++;
      this.#options.onProgress(response, (owner) =>
        this.#isCovered(this.#byOwner.get(owner), response.header!.revision),
      );
    } else if (watch !== undefined) {
      // After a compaction, the member keeps the ID until the watch is cancelled.
      if (response.compactRevision > 0) this.remove(watch.owner);
      else if (response.canceled) this.#forget(watch);
      this.#options.onNotice(watch.owner, response);
    }
  }

  /** Upstream's response to an earlier request can arrive after the confirmation of a watch, and ignore that watch. */
  #isCovered(watch: MemberWatch<Owner> | undefined, revision: number): boolean {
    if (watch?.id === undefined) return false;
    return (
      this.stream.link.member.canPush ||
      revision > watch.createdRevision ||
      watch.requestsBefore < this.#progressResponses
    );
  }

  #onCreated(response: Response): void {
    const watch = this.#creating.shift();
    assert(watch !== undefined, "a member confirms only requested watches");
    if (this.#byOwner.get(watch.owner) !== watch) {
      if (!response.canceled) this.#sendCancel(Number(response.watchId));
      return;
    }
    if (response.canceled) this.#forget(watch);
    else {
      watch.id = Number(response.watchId);
      watch.createdRevision = response.header?.revision ?? 0;
      this.#byId.set(watch.id, watch);
    }
    this.#options.onCreated(watch.owner, response);
  }

  #forget({ owner, id, layered }: MemberWatch<Owner>): void {
    this.#byOwner.delete(owner);
    if (id !== undefined) this.#byId.delete(id);
    layered?.close();
  }

  #end(failure: StreamFailure | undefined): void {
    this.close();
    this.#options.onEnd(failure);
  }

  #sendCancel(id: number): void {
    this.#send({ cancelRequest: WatchCancelRequest.create({ watchId: BigInt(id) }) });
  }

  #send(fields: Partial<etcdserverpb.WatchRequest>): void {
    this.stream.send(WatchRequest.encode(WatchRequest.create(fields)));
  }
}
