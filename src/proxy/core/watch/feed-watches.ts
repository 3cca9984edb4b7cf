import { WatchPosition } from "./watch-position.ts";
import type { FeedWatch, Watcher } from "./watcher.ts";

interface WatchesOwner {
  /** The member's latest revision. */
  readRevision(): number;
  /** Whether the member has yet to confirm a watch. */
  isCreating(): boolean;
  onAdded(watch: FeedWatch): void;
  onDiscarded(watch: FeedWatch): void;
  /** The number of watchers that need no watch of their own has changed. */
  onShared(change: number): void;
}

export interface WatchesObserver {
  /** A watch with this key has caught up, or has advanced since. */
  onCurrent(key: string): void;
  onRemoved(key: string): void;
}

/**
 * The watches of one feed. Each watcher begins with a watch of its own, for which the member checks permissions and
 * replays history. Identical watches are merged once they have caught up.
 */
export class FeedWatches {
  readonly #owner: WatchesOwner;
  readonly #observer: WatchesObserver;
  readonly #all = new Set<FeedWatch>();
  /** For each key, the watch into which others are merged. */
  readonly #current = new Map<string, FeedWatch>();
  /** See `replaceFuture`. */
  readonly #future = new Set<FeedWatch>();

  constructor(owner: WatchesOwner, observer: WatchesObserver) {
    this.#owner = owner;
    this.#observer = observer;
  }

  /** In the order of their creation, which is also the order of their confirmations. */
  get all(): ReadonlySet<FeedWatch> {
    return this.#all;
  }

  /** Creates a watch at the lowest position of these watchers, or a spare at the member's current revision. */
  create(key: string, watchers: readonly Watcher[]): void {
    const lowest = watchers.reduce((low, one) => (one.nextRevision < low!.nextRevision ? one : low), watchers[0]);
    const position = new WatchPosition(lowest?.resumeRevision ?? 0n);
    const isResumed = watchers.some(({ state }) => state !== "creating");
    const watch: FeedWatch = { key, position, watchers: new Set(), isResumed, isCanceling: false };
    for (const watcher of watchers) this.#assign(watcher, watch);
    this.#all.add(watch);
    this.#owner.onAdded(watch);
  }

  /** Replaces each watch for another member. Its watchers stay together. */
  recreate(): void {
    for (const watch of [...this.#all]) {
      this.discard(watch);
      if (watch.watchers.size > 0) this.create(watch.key, [...watch.watchers]);
    }
  }

  release(watcher: Watcher): void {
    const { watch } = watcher;
    this.#assign(watcher, undefined);
    if (watch?.watchers.size === 0) this.discard(watch);
  }

  noteCanceling(watch: FeedWatch): void {
    watch.isCanceling = true;
    this.#unlist(watch);
  }

  discard(watch: FeedWatch): void {
    this.#all.delete(watch);
    this.#future.delete(watch);
    this.#unlist(watch);
    this.#owner.onDiscarded(watch);
  }

  /** Creates a spare for each of these keys that has no watch here. */
  createSpares(keys: Iterable<string>): void {
    for (const key of keys) if (!this.#current.has(key)) this.create(key, []);
  }

  dropSpares(): void {
    for (const watch of this.#current.values()) if (watch.watchers.size === 0) this.discard(watch);
  }

  /** Takes over all watchers of the source if no event would be lost. */
  tryAbsorb(source: FeedWatches): boolean {
    const isCovered = ({ key, position, isCanceling }: FeedWatch): boolean =>
      !isCanceling && this.#current.get(key)?.position.covers(position) === true;
    if (!source.#all.values().every(isCovered)) return false;
    for (const { key, watchers } of source.#all)
      for (const watcher of watchers) this.#assign(watcher, this.#current.get(key));
    return true;
  }

  /** Merges a watch that has caught up with an identical one, if their positions allow that. */
  settle(watch: FeedWatch): void {
    const { key, position, isCanceling } = watch;
    if (position.state !== "current" || isCanceling || !this.#all.has(watch)) return;
    const other = this.#current.getOrInsert(key, watch);
    if (other !== watch) {
      const isBetter = this.#isInFuture(other) && position.startRevision < other.position.startRevision;
      const [kept, merged] = isBetter && position.covers(other.position) ? [watch, other] : [other, watch];
      if (kept.position.covers(merged.position)) for (const watcher of merged.watchers) this.#assign(watcher, kept);
      this.#current.set(key, kept);
      if (merged.watchers.size === 0) this.discard(merged);
    }
    this.#observer.onCurrent(key);
  }

  /** Whether it has yet to catch up, or to be merged. */
  isUnsettled(watch: FeedWatch): boolean {
    return this.#all.has(watch) && this.#current.get(watch.key) !== watch;
  }

  /** Marks the watch for `replaceFuture` if it starts after the member's revision. */
  markIfFuture(watch: FeedWatch): void {
    if (this.#all.has(watch) && this.#isInFuture(watch)) this.#future.add(watch);
  }

  /**
   * A member reports no progress on a stream until it has reached the start of every watch. That must delay neither
   * other clients nor the positions of quiet watches, and a failover must not cause it. So such a watch is merged into
   * a spare, one at a time.
   */
  replaceFuture(): void {
    for (const watch of this.#future) {
      if (this.#owner.isCreating()) return;
      this.#future.delete(watch);
      if (this.#isInFuture(watch)) this.create(watch.key, []);
    }
  }

  #isInFuture({ position }: FeedWatch): boolean {
    return position.startRevision > this.#owner.readRevision();
  }

  #assign(watcher: Watcher, watch: FeedWatch | undefined): void {
    const change = watcher.moveTo(watch);
    if (change !== 0) this.#owner.onShared(change);
  }

  #unlist(watch: FeedWatch): void {
    if (this.#current.get(watch.key) !== watch) return;
    this.#current.delete(watch.key);
    this.#observer.onRemoved(watch.key);
  }
}
