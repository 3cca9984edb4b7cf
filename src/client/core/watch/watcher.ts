// All watches of a client on one stream. When the stream breaks, another one is opened and each watch resumes at the
// revision after the last one delivered, so that no event is lost or duplicated. A watch with a slow reader leaves the
// stream and returns in the same way, so that it does not delay the others.
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { ClientDeps, ClientError } from "../../light/index.ts";
import { streamLimits } from "../limits.ts";
import { isHalting, isLeaderless, StreamLoop } from "../stream-loop.ts";
import { isStaleToken, toWatchError } from "./watch-failure.ts";
import type { WatchOptions } from "./watch-options.ts";
import { type WatchCall, WatchStream } from "./watch-stream.ts";
import { WatchSubscription } from "./watch-subscription.ts";

type WatchResponse = etcdserverpb.WatchResponse;
type OpenStream = WatchStream<WatchSubscription>;

/** How a watcher reaches a server. */
interface WatchServers {
  readonly deps: ClientDeps;
  /** Waits until a server is reached. @throws {ClientError} if `signal` aborts, or none may be used */
  openStream(signal: AbortSignal): Promise<WatchCall>;
  /** Fails over from a server without a leader, instead of ending the watches. */
  readonly leavesLeaderless: boolean;
  /** Discards a stale token, so that the next stream gets a new one. */
  renewToken(): Promise<void>;
}

export class Watcher {
  readonly #servers: WatchServers;
  readonly #subscriptions = new Set<WatchSubscription>();
  /** Runs as long as there are watches. */
  readonly #loop: StreamLoop<WatchCall>;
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
    if (this.#loop.isRunning) this.#open?.create(subscription);
    else this.#loop.begin();
    return subscription;
  }

  /** Cancels a watch whose reader has stopped. */
  remove(subscription: WatchSubscription): void {
    this.#open?.remove(subscription);
    subscription.end(undefined);
    this.#drop(subscription);
  }

  /** Requests a response without events for every watch of the stream, with the server's current revision. */
  requestProgress(): void {
    this.#isProgressDue = true;
    this.#sendProgressRequest();
  }

  /** Cancels the current stream, so that all watches resume on a new one. */
  reopen(reason: ClientError): void {
    this.#open?.cancel(reason);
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

  /**
   * Allows one token renewal until a watch is accepted again. Otherwise a server that rejects every new token would be
   * retried forever.
   */
  #mayRenewToken(): boolean {
    if (this.#isTokenNew) return false;
    this.#isTokenNew = true;
    return true;
  }

  /** Resolves when the stream ends. @throws {ClientError} if it broke */
  async #serve(call: WatchCall): Promise<void> {
    const open: OpenStream = new WatchStream(call);
    this.#open = open;
    try {
      for (const subscription of this.#subscriptions) open.create(subscription);
      for await (const response of call.responses()) await this.#onResponse(open, response);
    } finally {
      open.close();
      if (this.#open === open) this.#open = undefined;
    }
  }

  async #onResponse(open: OpenStream, response: WatchResponse): Promise<void> {
    if (response.created) await this.#onCreated(open, response);
    else if (response.canceled) await this.#onCanceled(open, response);
    else if (response.watchId === -1n) this.#onProgress(open, response);
    else this.#onEvents(open, response);
  }

  async #onCreated(open: OpenStream, response: WatchResponse): Promise<void> {
    const creation = open.onCreated(response);
    if (creation?.outcome === "rejected") await this.#onRejected(open, { subscription: creation.watch, response });
    if (creation?.outcome !== "accepted") return;
    creation.watch.created(response);
    this.#isTokenNew = false;
    if (this.#isProgressDue) this.#sendProgressRequest();
  }

  async #onCanceled(open: OpenStream, response: WatchResponse): Promise<void> {
    const subscription = open.onCanceled(response);
    if (subscription !== undefined) await this.#onRejected(open, { subscription, response });
  }

  async #onRejected(
    open: OpenStream,
    { subscription, response }: { subscription: WatchSubscription; response: WatchResponse },
  ): Promise<void> {
    if (subscription.state.kind === "ended") return;
    if (isStaleToken(response.cancelReason) && this.#mayRenewToken()) {
      // A stream keeps the token that it was opened with, so all watches have to resume on a new stream.
      await this.#servers.renewToken();
      open.cancel();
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
    const whole = subscription.joinFragments(response);
    if (whole === undefined) return;
    subscription.deliver(whole);
    this.#pauseIfFull(subscription);
  }

  #pauseIfFull(subscription: WatchSubscription): void {
    if (!subscription.isFull || subscription.state.kind !== "active") return;
    this.#open?.remove(subscription);
    subscription.state = { kind: "paused" };
  }

  /** Resumes a paused watch after its reader has caught up. */
  #resume(subscription: WatchSubscription): void {
    if (subscription.state.kind !== "paused") return;
    subscription.state = { kind: "waiting" };
    this.#open?.create(subscription);
  }

  #drop(subscription: WatchSubscription): void {
    this.#subscriptions.delete(subscription);
    if (this.#subscriptions.size > 0) return;
    this.#loop.stop();
    this.#open?.cancel();
    this.#open = undefined;
  }

  #sendProgressRequest(): void {
    const open = this.#open;
    if (open === undefined || open.active.size === 0) return;
    this.#isProgressDue = false;
    open.requestProgress();
  }
}
