// All watches of a client on one stream. When the stream breaks, another one is opened and each watch resumes at the
// revision after the last one delivered, so that no event is lost or duplicated. A watch with a slow reader leaves the
// stream and returns in the same way, so that it does not delay the others.
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { CallLimit, type ClientDeps, type ClientError, closedError, StreamLoop } from "../../policy/index.ts";
import { ProgressTracker } from "./progress-tracker.ts";
import { restoredError, toWatchError } from "./watch-failure.ts";
import type { WatchOptions } from "./watch-options.ts";
import { type WatchCall, WatchStream } from "./watch-stream.ts";
import { WatchSubscription } from "./watch-subscription.ts";

type WatchResponse = etcdserverpb.WatchResponse;

class OpenStream extends WatchStream<WatchSubscription> {
  readonly progress: ProgressTracker = new ProgressTracker(this);
  /** The cluster's revision, by a linearizable read since the stream was opened; 0 if there was none. */
  clusterRevision = 0;
}

/** How a watcher reaches a server. */
interface WatchServers {
  readonly deps: ClientDeps;
  /** Waits until a server is reached. @throws {ClientError} if `signal` aborts, or none may be used */
  openStream(signal: AbortSignal): Promise<WatchCall>;
  /** See `StreamLoop`. */
  readonly leaderlessMax: number | undefined;
  isCuredByLogin(error: ClientError): boolean;
  /** The version of the stream's server. @throws {ClientError} */
  fetchVersion(call: WatchCall, limit: CallLimit): Promise<string>;
  /** The cluster's revision, by a linearizable read of this key. @throws {ClientError} */
  fetchRevision(key: Buffer, signal: AbortSignal): Promise<number>;
}

export class Watcher {
  readonly #servers: WatchServers;
  readonly #subscriptions = new Set<WatchSubscription>();
  /** Runs as long as there are watches. */
  readonly #loop: StreamLoop<WatchCall>;
  #open: OpenStream | undefined;
  #isProgressDue = false;

  constructor(servers: WatchServers) {
    this.#servers = servers;
    this.#loop = new StreamLoop({
      deps: servers.deps,
      openStream: (signal) => servers.openStream(signal),
      serve: (stream, signal) => this.#serve(stream, signal),
      leaderlessMax: servers.leaderlessMax,
      isCuredByLogin: (error) => servers.isCuredByLogin(error),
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

  /** Cancels a watch. Its reader gets the error after the queued responses. */
  remove(subscription: WatchSubscription, error?: ClientError): void {
    this.#open?.remove(subscription);
    subscription.end(error);
    this.#drop(subscription);
  }

  /** Requests a response without events for every watch of the stream, with the server's current revision. */
  requestProgress(): void {
    this.#isProgressDue = true;
    this.#sendProgressRequest();
  }

  close(error: Error): void {
    for (const subscription of [...this.#subscriptions]) {
      subscription.end(error);
      this.#drop(subscription);
    }
  }

  /** Resolves when the stream ends. @throws {ClientError} if it broke */
  async #serve(call: WatchCall, signal: AbortSignal): Promise<void> {
    const open = new OpenStream(call);
    const limit = new CallLimit(this.#servers.deps, { signal });
    this.#open = open;
    // Watches are correct without it. They only meet a compaction sooner.
    open.progress.run(limit, () => this.#servers.fetchVersion(call, limit)).catch(() => {});
    try {
      for (const subscription of this.#subscriptions) open.create(subscription);
      for await (const response of call.responses()) {
        if (response.created) await this.#onCreated(open, response, signal);
        else if (response.canceled) this.#onRejected(open, open.onCanceled(response), response);
        else if (response.watchId === -1n) this.#onProgress(open, response);
        else this.#onEvents(open, response);
      }
    } finally {
      limit.end(closedError());
      open.close();
      if (this.#open === open) {
        this.#open = undefined;
        this.#isProgressDue ||= open.progress.isAwaited;
      }
    }
  }

  async #onCreated(open: OpenStream, response: WatchResponse, signal: AbortSignal): Promise<void> {
    const creation = open.onCreated(response);
    if (creation?.outcome === "rejected") this.#onRejected(open, creation.watch, response);
    if (creation?.outcome !== "accepted") return;
    const { watch } = creation;
    this.#loop.accepted();
    open.progress.confirmed(watch);
    const { clusterId = 0n, revision = 0 } = response.header ?? {};
    const isOtherCluster = clusterId !== 0n && watch.clusterId !== 0n && clusterId !== watch.clusterId;
    // A lower revision means a restore, or only a member that lags. Further responses wait for the difference.
    if (isOtherCluster || Math.max(revision, open.clusterRevision) < watch.reachedRevision) {
      open.clusterRevision = await this.#servers.fetchRevision(watch.options.key, signal);
      if (isOtherCluster || open.clusterRevision < watch.reachedRevision) {
        this.remove(watch, restoredError(open.clusterRevision));
        return;
      }
    }
    watch.created(response);
    if (this.#isProgressDue) this.#sendProgressRequest();
  }

  /** @throws {ClientError} for a stale token. A stream keeps its token, so all watches have to resume on a new one. */
  #onRejected(open: OpenStream, subscription: WatchSubscription | undefined, response: WatchResponse): void {
    if (subscription === undefined || subscription.state.kind === "ended") return;
    const error = toWatchError(response);
    if (this.#servers.isCuredByLogin(error)) {
      open.cancel(error);
      throw error;
    }
    this.remove(subscription, error);
  }

  #onProgress(open: OpenStream, response: WatchResponse): void {
    if (!open.progress.onResponse(response.header?.revision ?? 0)) return;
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
    open.progress.requestForReaders();
  }
}
