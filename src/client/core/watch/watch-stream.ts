// Tracks which watches run on one Watch stream. A watch outlives its stream: when the stream ends, the watch waits for
// the next one, and is created there from the first revision that it has not received. So no event is lost or repeated.
import { Queue } from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { ClientError } from "../../light/index.ts";
import type { ClientStream } from "../client-stream.ts";

const { WatchCancelRequest, WatchProgressRequest, WatchRequest } = etcdserverpb;
type WatchResponse = etcdserverpb.WatchResponse;

export type WatchCall = ClientStream<etcdserverpb.WatchRequest, WatchResponse>;

export type WatchState =
  /** The watch is on no stream, and will be created as soon as one is open. */
  | { readonly kind: "waiting" }
  /** The create request was sent, and the server has not responded yet. */
  | { readonly kind: "creating" }
  | { readonly kind: "active"; readonly watchId: bigint }
  /** Its reader is slow, so the watch stays off the stream until its owner lets it wait again. */
  | { readonly kind: "paused" }
  | { readonly kind: "ended" };

export interface ResumableWatch {
  state: WatchState;
  /** Builds the request that creates the watch from the first revision that it has not received. */
  createRequest(): etcdserverpb.WatchRequest;
  /** Discards a partly received response. The server sends its events again when the watch resumes. */
  dropFragments(): void;
}

interface Creation<Watch> {
  readonly watch: Watch;
  /** A watch is abandoned if it ended before the server accepted it. */
  readonly outcome: "accepted" | "rejected" | "abandoned";
}

export class WatchStream<Watch extends ResumableWatch> {
  readonly #call: WatchCall;
  /** The server responds to create requests in order, which is the only way to match a response with its watch. */
  readonly #creating = new Queue<Watch>();
  readonly #active = new Map<bigint, Watch>();

  constructor(call: WatchCall) {
    this.#call = call;
  }

  /** The watches by their IDs. Responses may still arrive for a watch that was removed, and must be ignored. */
  get active(): ReadonlyMap<bigint, Watch> {
    return this.#active;
  }

  /** Creates the watch at the server, if it is waiting. */
  create(watch: Watch): void {
    if (watch.state.kind !== "waiting") return;
    watch.state = { kind: "creating" };
    this.#creating.push(watch);
    this.#call.send(watch.createRequest());
  }

  /** Cancels an active watch at the server. A watch that is being created has no ID yet, so `onCreated` cancels it. */
  remove(watch: Watch): void {
    const { state } = watch;
    if (state.kind !== "active") return;
    this.#active.delete(state.watchId);
    detach(watch);
    this.#sendCancel(state.watchId);
  }

  requestProgress(): void {
    this.#call.send(WatchRequest.create({ progressRequest: WatchProgressRequest.create() }));
  }

  /** Handles the response to a create request. Returns undefined if no such request was outstanding. */
  onCreated({ canceled, watchId }: WatchResponse): Creation<Watch> | undefined {
    const watch = this.#creating.shift();
    if (watch === undefined) return undefined;
    if (canceled || watchId < 0n) {
      detach(watch);
      return { watch, outcome: "rejected" };
    }
    if (watch.state.kind !== "creating") {
      this.#sendCancel(watchId);
      return { watch, outcome: "abandoned" };
    }
    watch.state = { kind: "active", watchId };
    this.#active.set(watchId, watch);
    return { watch, outcome: "accepted" };
  }

  /** Handles a cancellation by the server. Returns the watch, unless it was removed before. */
  onCanceled({ watchId, compactRevision }: WatchResponse): Watch | undefined {
    const watch = this.#active.get(watchId);
    this.#active.delete(watchId);
    if (watch === undefined) return undefined;
    detach(watch);
    // A compacted watch keeps its ID, and counts towards the stream's limit, until the client cancels it.
    if (compactRevision > 0) this.#sendCancel(watchId);
    return watch;
  }

  /** Cancels the call, so that the loop over its responses ends. */
  cancel(reason?: ClientError): void {
    this.#call.cancel(reason);
  }

  /** Must be called after the last response. The watches of this stream then wait for the next one. */
  close(): void {
    this.#call.cancel();
    for (const watch of [...this.#creating, ...this.#active.values()]) detach(watch);
  }

  #sendCancel(watchId: bigint): void {
    this.#call.send(WatchRequest.create({ cancelRequest: WatchCancelRequest.create({ watchId }) }));
  }
}

function detach(watch: ResumableWatch): void {
  watch.dropFragments();
  if (watch.state.kind !== "ended") watch.state = { kind: "waiting" };
}
