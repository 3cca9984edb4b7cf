import { assert } from "../../../platform/base/index.ts";
import type { LargeMessage, StatusError } from "../../../wire/grpc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { streamLimits } from "../limits.ts";
import { type Events, encodeResponse } from "./watch-messages.ts";
import type { WatchPosition } from "./watch-position.ts";

const { WatchCreateRequest } = etcdserverpb;
type CreateRequest = etcdserverpb.WatchCreateRequest;
type Response = etcdserverpb.WatchResponse;

/** What a feed needs of a client's stream. */
export interface FeedClient {
  /** Whether it has only a part of a response. It cannot continue on another stream then. */
  readonly isInsideResponse: boolean;
  /** The unconfirmed watchers come last, in the order of their requests. */
  listWatchers(): Watcher[];
  /** The feed has a new stream to a member, and is about to create the watches there. */
  onConnected(): void;
  /** Ends all running watchers if this header is from another cluster than the last one. */
  checkCluster(header: etcdserverpb.ResponseHeader): void;
  /** The cluster is back at this revision, below one that a watcher has seen. */
  onReverted(revision: number): void;
  /** The member has accepted or rejected a new watcher. */
  onCreated(watcher: Watcher, response: Response): void;
  onEvents(watcher: Watcher, events: Events): void;
  /** `onSent` follows when the client has read the message. */
  onLarge(message: LargeMessage): void;
  /** Moves its watchers from a shared feed to a new one. */
  replayAlone(): void;
  onSent(watcher: Watcher, events: Pick<Events, "lastRevision" | "isFragment">): void;
  /** A progress notification or a cancellation. */
  onNotice(watcher: Watcher, response: Response): void;
  /** The member has rejected a watcher that was already running. */
  onRejected(): void;
  /** Responds to its cancel requests without waiting for the member. */
  finishCancels(): void;
  fail(error: StatusError): void;
}

/** One watch at a member. It serves one watcher, unless the gRPC proxy has merged identical ones. */
export interface FeedWatch {
  readonly key: string;
  readonly position: WatchPosition;
  readonly watchers: Set<Watcher>;
  /** It replaces a watch that the clients have already had confirmed. */
  readonly isResumed: boolean;
  isCanceling: boolean;
}

export function toCreateRequest({ key, position: { startRevision } }: FeedWatch): CreateRequest {
  return { ...WatchCreateRequest.decode(Buffer.from(key, "latin1")), startRevision };
}

/** One watch of a client. */
export class Watcher {
  readonly client: FeedClient;
  /** The encoded request without ID and start revision, one character per byte. Equal keys get the same events. */
  readonly key: string;
  readonly startRevision: bigint;
  /** The highest revision that its client had seen in any response when it requested the watcher. */
  readonly requestRevision: number;
  readonly allowsFragments: boolean;
  /** A compacted watcher keeps its ID until the client cancels it, as at a member. */
  state: "creating" | "active" | "compacted" | "ended" = "creating";
  /** The client's ID for it. While the watcher is being created, 0 asks for the first free one. */
  id: bigint;
  idField: Buffer | undefined;
  #watch: FeedWatch | undefined;
  /** The highest revision that its client knew at its creation. */
  #knownRevision = 0;
  #clientRevision = 0;
  /** Its position when it left its last watch. */
  #leftRevision = 0;

  constructor(client: FeedClient, request: CreateRequest, requestRevision = 0) {
    this.requestRevision = requestRevision;
    this.client = client;
    this.id = request.watchId;
    this.startRevision = request.startRevision;
    this.allowsFragments = request.fragment;
    this.key = WatchCreateRequest.encode({ ...request, watchId: 0n, startRevision: 0n }).toString("latin1");
  }

  /** The key counts three times, for the requests to the member. */
  get bytes(): number {
    return streamLimits.watcherBytes + 3 * this.key.length;
  }

  get watch(): FeedWatch | undefined {
    return this.#watch;
  }

  /** The revision at which the client itself would resume. It must get no earlier event. */
  get clientRevision(): number {
    return this.#clientRevision;
  }

  /** The first revision whose events may be outstanding. For a quiet watcher, it is ahead of `clientRevision`. */
  get nextRevision(): number {
    return Math.max(this.#clientRevision, this.#leftRevision, this.#watch?.position.nextRevision ?? 0);
  }

  /** The highest revision that the cluster is known to have had. */
  get seenRevision(): number {
    return Math.max(this.#knownRevision, this.#isAtStart ? 0 : this.nextRevision - 1);
  }

  /**
   * The start revision of a new watch for it. A member reports no progress on a stream until it has reached the start
   * of every watch, which an idle cluster never would. So a watch repeats the last revision, unless `isExact`.
   */
  findStart(isExact: boolean): bigint {
    // A number would round a start in the far future.
    return this.#isAtStart ? this.startRevision : BigInt(this.nextRevision - (isExact ? 0 : 1));
  }

  /**
   * @param at.revision - Without a start, the watcher begins after this, even if its member has not reached it.
   * @param at.known - The highest revision that its client knows.
   */
  confirm(id: bigint, { revision, known }: { readonly revision: number; readonly known: number }): void {
    assert(this.state === "creating", "a watcher is confirmed once");
    this.state = "active";
    this.id = id;
    this.idField = encodeResponse({ watchId: id });
    this.#knownRevision = known;
    this.#clientRevision = Math.max(this.#watch!.position.nextRevision, this.startRevision === 0n ? revision + 1 : 0);
  }

  /** Records that the client has been sent everything up to this revision. */
  noteSent(revision: number): void {
    assert(this.state !== "creating", "a watcher gets nothing before its confirmation");
    this.#clientRevision = Math.max(this.#clientRevision, revision + 1);
  }

  /** @returns the change in the number of watchers that need no watch of their own */
  moveTo(watch: FeedWatch | undefined): number {
    const before = this.#watch?.watchers;
    this.#leftRevision = this.nextRevision;
    this.#watch = watch;
    before?.delete(this);
    watch?.watchers.add(this);
    return Number((watch?.watchers.size ?? 0) > 1) - Number((before?.size ?? 0) > 0);
  }

  get #isAtStart(): boolean {
    return this.state === "creating" || this.nextRevision === Number(this.startRevision);
  }
}
