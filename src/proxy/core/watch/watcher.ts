import type { HeaderPair } from "../../../wire/http2/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { streamLimits } from "../limits.ts";
import type { Member } from "../members/member.ts";
import type { MemberLink } from "../members/member-link.ts";
import { type Events, encodeResponse } from "./watch-messages.ts";

const { WatchCreateRequest } = etcdserverpb;
type CreateRequest = etcdserverpb.WatchCreateRequest;

/** watch-hub.ts documents these methods. */
export interface Hub {
  readonly upstream: Member;
  add(watcher: Watcher): void;
  remove(watcher: Watcher): void;
  offer(watcher: Watcher, link: MemberLink, metadata: readonly HeaderPair[]): void;
  detach(watcher: Watcher): void;
  sync(done: (response: etcdserverpb.WatchResponse | undefined) => void): void;
}

/** The identical watchers of a hub. */
export interface WatchGroup {
  readonly hub: Hub;
  /** Those on their own streams, and those on the shared watch. */
  readonly separate: Set<Watcher>;
  readonly joined: Set<Watcher>;
  /** Once the shared watch runs, this is the first revision that it will deliver. */
  shared: "none" | "creating" | number;
}

/** What a hub needs of a watcher's stream. */
export interface WatcherClient {
  /** Whether the client reads fast enough to share a watch. */
  readonly canShare: boolean;
  onEvents(watcher: Watcher, events: Events): void;
  onNotice(watcher: Watcher, response: etcdserverpb.WatchResponse): void;
  /** The watcher has moved to a shared watch, or has to continue without it. */
  onShared(watcher: Watcher): void;
  onUnshared(watcher: Watcher): void;
  refreshPositions(): void;
}

/** One watch of a client, and its position. */
export class Watcher {
  readonly client: WatcherClient;
  /** The encoded request without ID and start revision, one character per byte. Equal keys get the same events. */
  readonly key: string;
  readonly startRevision: bigint;
  /** A compacted watcher keeps its ID until the client cancels it, as at a member. */
  state: "creating" | "active" | "canceling" | "compacted" | "ended" = "creating";
  /** The client's ID for it. While the watcher is being created, 0 asks for the first free one. */
  id: bigint;
  idField: Buffer | undefined;
  /** The first revision that the client has not received. */
  nextRevision = 0;
  /** The revision at which the client itself would resume. */
  clientRevision = 0;
  /** False within a fragmented response, and after one that was too large to read. It cannot move then. */
  isPositionKnown = true;
  /** The cluster has not reached its start revision. */
  isInFuture = false;
  /** A progress revision that may have overtaken its events, and is only trusted an interval later. */
  claimedRevision = 0;
  /** The progress reported for it since its client asked. */
  progress: etcdserverpb.ResponseHeader | undefined;
  /** The identical watchers, once the member has accepted this one. */
  group: WatchGroup | undefined;

  constructor(client: WatcherClient, request: CreateRequest) {
    this.client = client;
    this.id = request.watchId;
    this.startRevision = request.startRevision;
    this.key = WatchCreateRequest.encode({ ...request, watchId: 0n, startRevision: 0n }).toString("latin1");
  }

  /** The key counts three times, for the requests to the member. */
  get bytes(): number {
    return streamLimits.watcherBytes + 3 * this.key.length;
  }

  get isShared(): boolean {
    return this.group?.joined.has(this) === true;
  }

  /** The request that creates the watch at its position. */
  toRequest(): CreateRequest {
    const startRevision = this.state === "creating" || this.isInFuture ? this.startRevision : BigInt(this.nextRevision);
    return { ...WatchCreateRequest.decode(Buffer.from(this.key, "latin1")), startRevision };
  }

  confirm(id: bigint, revision: number): void {
    this.state = "active";
    this.id = id;
    this.idField = encodeResponse({ watchId: id });
    this.nextRevision = this.clientRevision = this.startRevision === 0n ? revision + 1 : Number(this.startRevision);
    this.isInFuture = this.nextRevision > revision + 1;
  }

  /** Records that no event up to this revision is outstanding. */
  advance(revision: number): void {
    if (revision + 1 < this.nextRevision) return;
    this.nextRevision = revision + 1;
    this.isInFuture = false;
    this.isPositionKnown = true;
  }
}
