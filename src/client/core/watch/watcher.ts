// All watches of a client on one stream. When the stream breaks, another one is opened and each watch resumes at the
// revision after the last one delivered, so that no event is lost or duplicated. A watch with a slow reader leaves the
// stream and returns in the same way, so that it does not delay the others.
import { assert, Queue } from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { type ClientDeps, ClientError, Status } from "../../light/index.ts";
import type { ClientStream } from "../client-stream.ts";
import { streamLimits } from "../limits.ts";
import { isHalting, isLeaderless, StreamLoop } from "../stream-loop.ts";
import { responseBytes } from "./response-bytes.ts";
import { isStaleToken, toWatchError } from "./watch-failure.ts";
import { createRequest, type WatchOptions } from "./watch-options.ts";
import { WatchSubscription } from "./watch-subscription.ts";

const { WatchCancelRequest, WatchProgressRequest, WatchRequest } = etcdserverpb;
type WatchResponse = etcdserverpb.WatchResponse;
type WatchStream = ClientStream<etcdserverpb.WatchRequest, WatchResponse>;

/** How a watcher reaches a server. */
interface WatchServers {
  readonly deps: ClientDeps;
  /** Waits until a server is reached. @throws {ClientError} if `signal` aborts, or none may be used */
  openStream(signal: AbortSignal): Promise<WatchStream>;
  /** Fails over from a server without a leader, instead of ending the watches. */
  readonly leavesLeaderless: boolean;
  /** The token is no longer valid: the next stream needs a new one. */
  renewToken(): Promise<void>;
}

/** The state of one stream. */
interface OpenStream {
  readonly stream: WatchStream;
  /** Requested and not confirmed yet, in order: the server confirms in the order of the requests. */
  readonly creating: Queue<WatchSubscription>;
  readonly active: Map<bigint, WatchSubscription>;
  readonly fragments: FragmentJoiner;
}

export class Watcher {
  readonly #servers: WatchServers;
  readonly #subscriptions = new Set<WatchSubscription>();
  /** Runs as long as there are watches. */
  readonly #loop: StreamLoop<WatchStream>;
  #open: OpenStream | undefined;
  #isProgressDue = false;
  #pauseMs: number = streamLimits.reopenPauseMs;
  #isTokenNew = false;

  constructor(servers: WatchServers) {
    this.#servers = servers;
    this.#loop = new StreamLoop({
      deps: servers.deps,
      openStream: (signal) => servers.openStream(signal),
      serve: (stream) => this.#serve(stream),
      pauseMsAfter: (error) => this.#pauseMsAfter(error),
      onFailure: (error) => this.close(error),
    });
  }

  add(options: WatchOptions): WatchSubscription {
    const subscription = new WatchSubscription(options, () => this.#resume(subscription));
    this.#subscriptions.add(subscription);
    if (this.#loop.isRunning) this.#create(subscription);
    else this.#loop.begin();
    return subscription;
  }

  /** The reader has stopped. */
  remove(subscription: WatchSubscription): void {
    this.#cancelOnServer(subscription);
    subscription.end(undefined);
    this.#drop(subscription);
  }

  /** Requests a response without events for every watch of the stream, with the server's current revision. */
  requestProgress(): void {
    this.#isProgressDue = true;
    this.#sendProgressRequest();
  }

  /** All watches resume on another stream. */
  reopen(reason: ClientError): void {
    this.#open?.stream.cancel(reason);
  }

  close(error: Error): void {
    for (const subscription of [...this.#subscriptions]) {
      subscription.end(error);
      this.#drop(subscription);
    }
  }

  /** @throws {ClientError} if the error is not retryable */
  async #pauseMsAfter(error: ClientError | undefined): Promise<number> {
    const { reopenPauseFactor, reopenPauseMs, reopenPauseMsMax } = streamLimits;
    if (error === undefined) {
      this.#pauseMs = reopenPauseMs;
      return reopenPauseMs;
    }
    if (isStaleToken(error.message) && this.#mayRenewToken()) await this.#servers.renewToken();
    else if (isHalting(error) && !(this.#servers.leavesLeaderless && isLeaderless(error))) {
      throw error;
    }
    this.#pauseMs = Math.min(this.#pauseMs * reopenPauseFactor, reopenPauseMsMax);
    return this.#pauseMs;
  }

  /** True once, until a watch is accepted: otherwise a server that rejects each new token would be retried forever. */
  #mayRenewToken(): boolean {
    if (this.#isTokenNew) return false;
    this.#isTokenNew = true;
    return true;
  }

  /** Resolves when the stream ends. @throws {ClientError} if it broke */
  async #serve(stream: WatchStream): Promise<void> {
    this.#open = { stream, creating: new Queue(), active: new Map(), fragments: new FragmentJoiner() };
    const open = this.#open;
    try {
      for (const subscription of this.#subscriptions) this.#create(subscription);
      for await (const response of stream.responses()) await this.#onResponse(open, response);
    } finally {
      stream.cancel();
      if (this.#open === open) this.#open = undefined;
      // Only this stream's own watches: one opened since is not affected.
      for (const subscription of [...open.creating, ...open.active.values()]) {
        if (subscription.state.kind !== "ended") subscription.state = { kind: "waiting" };
      }
    }
  }

  async #onResponse(open: OpenStream, response: WatchResponse): Promise<void> {
    if (response.created) await this.#onCreated(open, response);
    else if (response.canceled) await this.#onCanceled(open, response);
    else if (response.watchId === -1n) this.#onProgress(open, response);
    else this.#onEvents(open, response);
  }

  async #onCreated(open: OpenStream, response: WatchResponse): Promise<void> {
    const subscription = open.creating.shift();
    if (subscription === undefined) return;
    if (response.canceled || response.watchId < 0n) {
      await this.#onRejected(open, { subscription, response });
      return;
    }
    if (subscription.state.kind !== "creating") {
      // Its reader has stopped in the meantime.
      cancelWatch(open, response.watchId);
      return;
    }
    open.active.set(response.watchId, subscription);
    subscription.created(response);
    this.#isTokenNew = false;
    if (this.#isProgressDue) this.#sendProgressRequest();
  }

  async #onCanceled(open: OpenStream, response: WatchResponse): Promise<void> {
    const subscription = open.active.get(response.watchId);
    open.active.delete(response.watchId);
    open.fragments.forget(response.watchId);
    if (subscription !== undefined) await this.#onRejected(open, { subscription, response });
  }

  async #onRejected(
    open: OpenStream,
    { subscription, response }: { subscription: WatchSubscription; response: WatchResponse },
  ): Promise<void> {
    if (subscription.state.kind === "ended") return;
    if (isStaleToken(response.cancelReason) && this.#mayRenewToken()) {
      // The token belongs to the stream: all watches resume on a new one.
      subscription.state = { kind: "waiting" };
      await this.#servers.renewToken();
      open.stream.cancel();
      return;
    }
    subscription.end(toWatchError(response));
    this.#drop(subscription);
  }

  #onProgress(open: OpenStream, response: WatchResponse): void {
    for (const subscription of open.active.values()) {
      subscription.deliverProgress(response);
      this.#pauseIfFull(subscription);
    }
  }

  #onEvents(open: OpenStream, response: WatchResponse): void {
    const subscription = open.active.get(response.watchId);
    // Late responses for a cancelled watch are ignored: if the events are still wanted, they are requested again.
    if (subscription === undefined) return;
    const whole = open.fragments.join(response);
    if (whole === undefined) return;
    subscription.deliver(whole);
    this.#pauseIfFull(subscription);
  }

  #pauseIfFull(subscription: WatchSubscription): void {
    if (!subscription.isFull || subscription.state.kind !== "active") return;
    this.#cancelOnServer(subscription);
    subscription.state = { kind: "paused" };
  }

  /** The reader of a paused watch has caught up. */
  #resume(subscription: WatchSubscription): void {
    if (subscription.state.kind !== "paused") return;
    subscription.state = { kind: "waiting" };
    this.#create(subscription);
  }

  #create(subscription: WatchSubscription): void {
    const open = this.#open;
    if (open === undefined || subscription.state.kind !== "waiting") return;
    subscription.state = { kind: "creating" };
    open.creating.push(subscription);
    open.stream.send(createRequest(subscription.options, subscription.nextRevision));
  }

  /** Cancels the watch at the server. One that is not confirmed yet is cancelled when it is. */
  #cancelOnServer({ state }: WatchSubscription): void {
    const open = this.#open;
    if (open === undefined || state.kind !== "active") return;
    open.active.delete(state.watchId);
    cancelWatch(open, state.watchId);
  }

  #drop(subscription: WatchSubscription): void {
    this.#subscriptions.delete(subscription);
    if (this.#subscriptions.size > 0) return;
    this.#loop.stop();
    this.#open?.stream.cancel();
    this.#open = undefined;
  }

  #sendProgressRequest(): void {
    const open = this.#open;
    if (open === undefined || open.active.size === 0) return;
    this.#isProgressDue = false;
    open.stream.send(WatchRequest.create({ progressRequest: WatchProgressRequest.create() }));
  }
}

function cancelWatch(open: OpenStream, watchId: bigint): void {
  assert(watchId >= 0n, "the server numbers watches from 0");
  open.fragments.forget(watchId);
  open.stream.send(WatchRequest.create({ cancelRequest: WatchCancelRequest.create({ watchId }) }));
}

interface Pieces {
  readonly pieces: WatchResponse[];
  bytes: number;
}

/** Joins responses that the server sent in fragments: a revision is delivered completely or not at all. */
class FragmentJoiner {
  readonly #open = new Map<bigint, Pieces>();

  /** The complete response, or undefined while more fragments follow. @throws {ClientError} if it grows too large */
  join(response: WatchResponse): WatchResponse | undefined {
    const open = this.#open.get(response.watchId);
    if (!response.fragment && open === undefined) return response;
    const { pieces, bytes } = open ?? { pieces: [], bytes: 0 };
    const joined = { pieces, bytes: bytes + responseBytes(response) };
    if (joined.bytes > streamLimits.joinedBytes) {
      this.#open.delete(response.watchId);
      const message = `fragments of one response have more than ${streamLimits.joinedBytes} bytes`;
      throw new ClientError({ code: Status.resourceExhausted, message });
    }
    pieces.push(response);
    this.#open.set(response.watchId, joined);
    if (response.fragment) return undefined;
    this.#open.delete(response.watchId);
    const events = pieces.flatMap((piece) => piece.events);
    return etcdserverpb.WatchResponse.create({ ...response, events });
  }

  forget(watchId: bigint): void {
    this.#open.delete(watchId);
  }
}
