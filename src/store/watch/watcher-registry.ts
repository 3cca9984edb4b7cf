import type { Key, RangeEnd } from "../mvcc/index.ts";
import { LaggingQueue } from "./lagging-queue.ts";
import { watchersPerStep } from "./limits.ts";
import { WatchRanges } from "./ranges.ts";
import type { CatchUpPlan, Watcher, WatcherStream, WatchGroup, WatchOptions } from "./watcher.ts";

/**
 * Synced watchers of a group that have fallen behind together. Their states change in `WatcherRegistry.requeueBatch`.
 */
interface UnsyncedBatch {
  readonly watchers: Iterator<Watcher>;
  readonly nextRevision: number;
}

/** Synced watchers tend to fall behind together, and a scan encodes each event once for all of them. */
const scanFirst: CatchUpPlan = { keysMax: 0, waitedRevisions: 0 };

/** The registry of all watchers and their states; every change of state is made here. */
export class WatcherRegistry {
  readonly ranges = new WatchRanges();
  /** Lagging watchers whose clients accept events. The others wait in `WatcherStream.parked`. */
  readonly lagging = new LaggingQueue();
  readonly #unsyncedBatches = new Set<UnsyncedBatch>();
  readonly #onLag: () => void;
  #isLagAnnounced = false;
  #size = 0;
  #synced = 0;

  /** `onLag` is called when `lagging` is no longer empty, and not again before `settled` was called. */
  constructor(onLag: () => void) {
    this.#onLag = onLag;
  }

  get size(): number {
    return this.#size;
  }

  get synced(): number {
    return this.#synced;
  }

  /** Registers a new watcher and returns its group. The watcher gets no events until `sync` or `lag` is called. */
  join(key: Key, end: RangeEnd, options: WatchOptions): WatchGroup {
    this.#size++;
    return this.ranges.join(key, end, options);
  }

  remove(watcher: Watcher): void {
    this.#size--;
    this.#unsync(watcher);
    watcher.stream.parked.delete(watcher);
    watcher.state = { kind: "cancelled" };
    this.ranges.leave(watcher.group);
  }

  /**
   * Marks a watcher as synced, so that it gets events from `fromRevision` on as they occur. It must have no backlog.
   */
  sync(watcher: Watcher, fromRevision: number): void {
    watcher.state = { kind: "synced", fromRevision };
    watcher.group.synced.add(watcher);
    this.#synced++;
  }

  #unsync(watcher: Watcher): void {
    if (watcher.group.synced.delete(watcher)) this.#synced--;
  }

  /**
   * The watcher reads the history from `nextRevision` on, when it reaches the front of the queue and its client accepts
   * events.
   */
  lag(watcher: Watcher, nextRevision: number, plan: CatchUpPlan = scanFirst): void {
    this.#unsync(watcher);
    watcher.state = { kind: "catching-up", nextRevision, plan };
    if (watcher.stream.isFull) watcher.stream.parked.add(watcher);
    else this.#queue(watcher);
  }

  /** Like `lag` for all synced watchers of a group. There may be very many, so `requeueBatch` updates them in steps. */
  lagGroup(group: WatchGroup, nextRevision: number): void {
    if (group.synced.size === 0) return;
    this.#synced -= group.synced.size;
    this.#unsyncedBatches.add({ watchers: group.synced.values(), nextRevision });
    group.synced = new Set();
    this.announce();
  }

  /** Queues the next batch of watchers that fell behind as a group. @returns whether there are more */
  requeueBatch(): boolean {
    let left = watchersPerStep;
    for (const batch of this.#unsyncedBatches) {
      for (; left > 0; left--) {
        const { done, value: watcher } = batch.watchers.next();
        if (done) {
          this.#unsyncedBatches.delete(batch);
          break;
        }
        const { state } = watcher;
        if (state.kind !== "synced") continue;
        this.lag(watcher, Math.max(batch.nextRevision, state.fromRevision));
      }
      if (left === 0) return true;
    }
    return false;
  }

  #queue(watcher: Watcher): void {
    this.lagging.add(watcher);
    this.announce();
  }

  /** Signals that there is work for `WatchHub.catchUp`. */
  announce(): void {
    if (this.#isLagAnnounced) return;
    this.#isLagAnnounced = true;
    this.#onLag();
  }

  /** Queues the parked watchers of a stream whose client accepts events again. */
  resume({ parked }: WatcherStream): void {
    for (const watcher of parked) this.#queue(watcher);
    parked.clear();
  }

  /** Call when `lagging` is empty after `requeueBatch`. */
  settled(): void {
    this.#isLagAnnounced = false;
  }
}
