// Merges identical watches: docs/internals/decisions/0044-watch-feeds.md. Merging only cancels watches at the member,
// so it cannot fail.
import { createHash } from "node:crypto";
import type { MonotonicMs, Reservation, Timer } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import {
  type FeedSharing,
  type FeedStart,
  type FeedWatch,
  formatIdentity,
  type MemberPool,
  type WatchFeed,
} from "../../core/index.ts";
import { proxyLimits } from "../limits.ts";

const shedText = "etcdproxy: the watch stream was dropped for lack of memory";

interface SharingDeps {
  readonly pool: Pick<MemberPool, "clock" | "logger">;
  /** The size of the clients' memory budget. */
  readonly budgetBytes: number;
  readonly metrics: {
    /** Counts the watchers that need no watch of their own at a member. */
    shared(change: number): void;
    /** Counts the events that were delivered without being sent by a member again. */
    repeated(count: number): void;
  };
}

export function shareWatches(deps: SharingDeps): (feed: WatchFeed, start: FeedStart) => FeedSharing {
  const targets = new Map<string, SharedWatches>();
  return (feed, start) => new SharedWatches(feed, start, { ...deps, targets });
}

/** Merges the identical watches of one feed, and moves its clients to a feed that has exactly the same watches. */
class SharedWatches implements FeedSharing {
  readonly memory: Reservation;
  readonly backlogBytesMax: number;
  readonly responseBytesMax: number;
  readonly #feed: WatchFeed;
  /** `targets` has the feed that others should join, by the hash of its identity and watches. */
  readonly #deps: SharingDeps & { readonly targets: Map<string, SharedWatches> };
  /** For each key, the watch into which others are merged. */
  readonly #current = new Map<string, FeedWatch>();
  /** Its key in `targets`; undefined since `#current` has changed. */
  #hash: string | undefined;
  /** Runs while the feed must not be shared. */
  #pause: Timer | undefined;
  #askedMs: MonotonicMs = Number.NEGATIVE_INFINITY;
  #isReviewDue = false;

  constructor(feed: WatchFeed, start: FeedStart, deps: SharingDeps & { targets: Map<string, SharedWatches> }) {
    const { sharedBacklogBytesMax, sharedBacklogShare } = proxyLimits;
    const drop = (): void => feed.fail(new StatusError(StatusCode.unavailable, shedText));
    this.memory = start.memory.account.reserve({ drop }, "watches");
    this.backlogBytesMax = Math.min(sharedBacklogBytesMax, deps.budgetBytes * sharedBacklogShare);
    this.responseBytesMax = deps.budgetBytes * proxyLimits.revisionShare;
    this.#feed = feed;
    this.#deps = deps;
    if (start.isReplacement) this.onPaused();
  }

  onAdvanced(watch: FeedWatch, count: number): void {
    const { key, position, watchers, isCanceling } = watch;
    const [watcher] = watchers;
    if (watchers.size > 1) this.#deps.metrics.repeated((watchers.size - 1) * count);
    // Nothing may come between the fragments of a response, so all other watchers would have to wait for them.
    if (watcher === undefined || watcher.allowsFragments || isCanceling || position.state !== "current") return;
    const other = this.#current.get(key) ?? watch;
    if (other !== watch && other.position.covers(position)) this.#feed.merge(watch, other);
    else if (other === watch || position.covers(other.position)) {
      if (!this.#current.has(key)) this.#withdraw();
      this.#current.set(key, watch);
      if (other !== watch) this.#feed.merge(other, watch);
    } else this.#askProgress(this.#feed);
    this.#reviewSoon();
  }

  onEnding(watch: FeedWatch): void {
    if (this.#current.get(watch.key) === watch) {
      this.#current.delete(watch.key);
      this.#withdraw();
    }
    this.#reviewSoon();
  }

  onShared(change: number): void {
    this.#deps.metrics.shared(change);
  }

  onPaused(): void {
    this.#pause?.cancel();
    this.#pause = this.#deps.pool.clock.after(proxyLimits.unsharedMs, () => {
      this.#pause = undefined;
      this.#reviewSoon();
    });
  }

  onClosed(): void {
    this.#pause?.cancel();
    this.memory.close();
  }

  /** Whether all its watches have caught up and are merged, and nothing is about to change that. */
  get #isSteady(): boolean {
    const { watches, link, clients, isPaused } = this.#feed;
    const { size } = this.#current;
    if (size !== watches.size || size === 0 || size > proxyLimits.sharedWatchesMax) return false;
    // A client that changes its watches leaves a shared feed.
    const isChanging = clients.size === 1 && clients.values().some((client) => client.isChanging);
    // Without ordered progress, a client could not find the revision at which to leave.
    const isSuitable = link?.member.health === "fit" && link.member.hasOrderedProgress;
    return isSuitable && this.#pause === undefined && !isPaused && !isChanging;
  }

  #withdraw(): void {
    const { targets } = this.#deps;
    if (this.#hash !== undefined && targets.get(this.#hash) === this) targets.delete(this.#hash);
    this.#hash = undefined;
  }

  /** By then, the other streams have read their part of the same packets. */
  #reviewSoon(): void {
    if (this.#isReviewDue) return;
    this.#isReviewDue = true;
    queueMicrotask(() => {
      this.#isReviewDue = false;
      if (this.#isSteady) this.#review();
    });
  }

  #review(): void {
    const { targets } = this.#deps;
    this.#hash ??= createHash("sha256")
      .update(JSON.stringify([formatIdentity(this.#feed.caller.metadata), ...[...this.#current.keys()].sort()]))
      .digest("base64");
    const target = targets.get(this.#hash);
    if (target === this || (target !== undefined && this.#tryJoin(target))) return;
    if (target === undefined || !target.#isSteady || target.#tryJoin(this)) targets.set(this.#hash, this);
  }

  /** Quiet watches reach a common position only by progress. A watch that stays behind causes few requests. */
  #askProgress(feed: WatchFeed): void {
    const nowMs = this.#deps.pool.clock.monotonicMs();
    if (nowMs < this.#askedMs + proxyLimits.unsharedMs) return;
    this.#askedMs = nowMs;
    feed.progress.request(() => this.#reviewSoon());
  }

  #tryJoin(target: SharedWatches): boolean {
    const isCovered = ({ key, position }: FeedWatch): boolean => target.#current.get(key)!.position.covers(position);
    if (!target.#isSteady || this.#feed.clients.values().some((client) => client.isChanging)) return false;
    if (!this.#current.values().every(isCovered)) {
      this.#askProgress(target.#feed);
      return false;
    }
    this.#deps.pool.logger.debug("moved a watch stream", { reason: "identical watches" });
    this.#feed.moveTo(target.#feed, target.#current);
    return true;
  }
}
