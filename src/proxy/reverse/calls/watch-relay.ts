import { Queue } from "../../../platform/base/index.ts";
import { ProtobufError } from "../../../wire/protobuf/index.ts";
import { callLimits } from "../limits.ts";
import type { History } from "../members/member-pool.ts";
import type { Lane } from "../upstream/upstream.ts";
import type { CallDeps, CallStart } from "./call-deps.ts";
import { InterruptedWatches } from "./interrupted-watches.ts";
import { type Interjection, StreamRelay, type StreamTracker } from "./stream-relay.ts";
import {
  encodeCancelRequest,
  encodeCompactedResponse,
  encodeCreateRequest,
  encodedProgressRequest,
  encodeResumeRequest,
  readWatchRequest,
  readWatchResponse,
  type WatchResponse,
} from "./watch-position.ts";

/** The watch ID in the response to a progress request. */
const everyWatcher = -1;

interface Watcher {
  readonly body: Buffer;
  /** The first revision that the client has not received. */
  nextRevision: number;
  /** The client has only a part of a response. */
  isMidResponse: boolean;
  isCancelRequested: boolean;
  /** The watcher existed at the last stream-wide progress notification. */
  hasSeenProgress: boolean;
}

/** A pending request to create a watcher. Members respond in order. */
type Creation =
  | { readonly kind: "new"; readonly body: Buffer; readonly startRevision: number }
  /** Recreates, on another member, a watcher that the client already knows. */
  | { readonly kind: "again"; readonly watchId: number };

/** The watchers of a stream and their positions. */
export class Watchers implements StreamTracker {
  readonly #watchers = new Map<number, Watcher>();
  #creations = new Queue<Creation>();
  /** The client's pending progress requests. */
  #pendingProgressRequests = 0;
  /** The proxy's own progress request is pending. */
  #isOwnProgressPending = false;
  /** Revision of this member's last stream-wide progress notification. */
  #progressRevision = 0;
  #isFollowed = true;
  /**
   * The IDs of watchers that the client was told are cancelled, but whose cancellation the member has not confirmed.
   */
  readonly #stale = new Set<number>();
  readonly #interrupted: InterruptedWatches | undefined;
  /** The memory that the watchers and the pending create requests occupy. */
  heldBytes = 0;
  lane: Lane | undefined;

  constructor(interrupted?: InterruptedWatches) {
    this.#interrupted = interrupted;
  }

  onClientMessage(bytes: Buffer, start: number, end: number): void {
    try {
      const request = readWatchRequest(bytes, start, end);
      // A stream that is no longer tracked would never remove the creation.
      if (request.kind === "create" && this.#isFollowed) {
        const { body, startRevision } = request;
        this.#creations.push({ kind: "new", body, startRevision });
        this.heldBytes += countBytes({ body });
        // Only a stream without watchers changes lanes, because a watcher's resume revision may have been compacted.
        if (this.#watchers.size === 0 && this.#creations.length > callLimits.lightPendingMax) this.lane = "bulk";
      } else if (request.kind === "cancel") {
        const watcher = this.#watchers.get(request.watchId);
        if (watcher !== undefined) watcher.isCancelRequested = true;
      } else if (request.kind === "progress") this.#pendingProgressRequests++;
    } catch (error) {
      this.#lose(error);
    }
  }

  onMemberMessage(bytes: Buffer, start: number, end: number): "pass" | "drop" | "broken" | Interjection {
    if (!this.#isFollowed) return "pass";
    try {
      const response = readWatchResponse(bytes, start, end);
      if (response.isCreated) return this.#created(response);
      if (response.watchId === everyWatcher) return this.#progressed(response.revision);
      if (this.#stale.has(response.watchId)) {
        if (response.isCanceled) this.#stale.delete(response.watchId);
        return "drop";
      }
      this.#advance(response);
    } catch (error) {
      this.#lose(error);
    }
    return "pass";
  }

  interrupted(history: History): void {
    this.#interrupted?.add(this.#watchers.size, history);
  }

  missed(): void {
    this.#isFollowed = false;
  }

  requestProgress(): Buffer | undefined {
    if (this.#watchers.size === 0 || !this.#isFollowed) return undefined;
    this.#isOwnProgressPending = true;
    return encodedProgressRequest;
  }

  /**
   * Cancels all watchers as compacted, so that clients read their keys again. After a restore, the watchers' revisions
   * refer to different events.
   */
  rewind(revision: number): readonly Buffer[] {
    const watchers = [...this.#watchers];
    if (!this.#isFollowed || watchers.some(([, { isMidResponse }]) => isMidResponse)) return [];
    for (const [watchId] of watchers) this.#forget(watchId);
    return watchers.map(([watchId]) => encodeCompactedResponse(watchId, revision));
  }

  restore(): readonly Buffer[] | undefined {
    if (!this.#isFollowed) return undefined;
    const watchers = [...this.#watchers].sort(([one], [other]) => one - other);
    if (watchers.some(([, { isMidResponse }]) => isMidResponse)) return undefined;
    // One response satisfies all pending progress requests.
    this.#pendingProgressRequests = Math.min(this.#pendingProgressRequests, 1);
    this.#stale.clear();
    this.#progressRevision = 0;
    this.#isOwnProgressPending = false;
    for (const [, watcher] of watchers) watcher.hasSeenProgress = false;
    const pending = [...this.#creations].filter((creation) => creation.kind === "new");
    const again = watchers.map(([watchId]) => ({ kind: "again", watchId }) as const);
    this.#creations = new Queue<Creation>([...again, ...pending]);
    return [
      // Watcher 0 must come first, because ID 0 in a request tells the member to assign the first free ID.
      ...watchers.map(([id, { body, nextRevision }]) => encodeResumeRequest(body, nextRevision, id)),
      ...watchers.filter(([, { isCancelRequested }]) => isCancelRequested).map(([id]) => encodeCancelRequest(id)),
      ...pending.map(({ body }) => encodeCreateRequest(body)),
      ...(this.#pendingProgressRequests > 0 ? [encodedProgressRequest] : []),
    ];
  }

  #created(response: WatchResponse): "pass" | "drop" | "broken" | Interjection {
    const creation = this.#creations.shift();
    if (creation?.kind === "again") {
      return response.isCanceled || response.watchId !== creation.watchId ? "broken" : "drop";
    }
    if (creation !== undefined) this.heldBytes -= countBytes(creation);
    if (creation === undefined) this.#isFollowed = false;
    else if (!response.isCanceled) {
      const { watchId, revision } = response;
      if (creation.startRevision > 0 && this.#interrupted?.takeIsStale()) {
        this.#stale.add(watchId);
        return { toClient: encodeCompactedResponse(watchId, revision), toMember: encodeCancelRequest(watchId) };
      }
      this.heldBytes += countBytes(creation);
      this.#watchers.set(watchId, {
        body: creation.body,
        nextRevision: creation.startRevision > 0 ? creation.startRevision : revision + 1,
        isMidResponse: false,
        isCancelRequested: false,
        hasSeenProgress: false,
      });
    }
    return "pass";
  }

  /**
   * Handles a stream-wide progress notification. Some upstream etcd releases send it too early, so only the previous
   * notification's revision is trusted. Without progress, an idle watcher would have to resume at a revision compacted
   * long ago.
   */
  #progressed(revision: number): "pass" | "drop" {
    const before = this.#progressRevision;
    this.#progressRevision = revision;
    for (const watcher of this.#watchers.values()) {
      if (watcher.hasSeenProgress) watcher.nextRevision = Math.max(watcher.nextRevision, before + 1);
      watcher.hasSeenProgress = true;
    }
    if (this.#pendingProgressRequests > 0) this.#pendingProgressRequests--;
    else if (this.#isOwnProgressPending) {
      this.#isOwnProgressPending = false;
      return "drop";
    }
    return "pass";
  }

  #advance(response: WatchResponse): void {
    const { watchId, isCanceled, isFragment, lastRevision, revision } = response;
    if (isCanceled) {
      this.#forget(watchId);
      return;
    }
    const watcher = this.#watchers.get(watchId);
    if (watcher === undefined) return;
    watcher.isMidResponse = isFragment;
    if (lastRevision > 0) watcher.nextRevision = lastRevision + 1;
    else if (!isFragment) watcher.nextRevision = Math.max(watcher.nextRevision, revision + 1);
  }

  #forget(watchId: number): void {
    const watcher = this.#watchers.get(watchId);
    if (watcher !== undefined) this.heldBytes -= countBytes(watcher);
    this.#watchers.delete(watchId);
  }

  #lose(error: unknown): void {
    if (!(error instanceof ProtobufError)) throw error;
    this.#isFollowed = false;
  }
}

function countBytes({ body }: { readonly body: Buffer }): number {
  return callLimits.watcherBytes + body.length;
}

/** Watch: watchers resume on another member without gaps or duplicates. */
export class WatchRelay extends StreamRelay {
  constructor(start: CallStart, deps: CallDeps, isWhole: boolean) {
    super(start, deps, { follower: new Watchers(new InterruptedWatches(start.session, deps.pool)), isWhole });
  }
}
