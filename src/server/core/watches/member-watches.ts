import { afterAbout, type Clock, type Random, Slicer, type Timer } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import type { PageLease, WriteResult } from "../../../store/mvcc/index.ts";
import type { WatchHub, WatchSink, WatchStream } from "../../../store/watch/index.ts";
import { applySliceMs } from "../options/limits.ts";
import type { LiveState } from "../state-machine/live-state.ts";

interface MemberWatchesDeps {
  readonly hub: WatchHub;
  readonly state: Pick<LiveState, "store">;
  readonly metrics: EtcdMetrics;
  readonly random: Random;
  readonly clock: Clock;
  /** `--watch-progress-notify-interval` */
  readonly progressNotifyMs: number;
  failed(error: unknown): void;
}

/** How often idle watchers are checked for a progress notification: ten times per interval, within these bounds. */
const tickMsMin = 10;
const tickMsMax = 100;

/**
 * Drives the watch hub, which has no clock and cannot wait for the disk. It passes each write to the hub, lets lagging
 * watchers catch up in slices between other work, and triggers progress notifications.
 */
export class MemberWatches {
  readonly #deps: MemberWatchesDeps;
  #running = false;
  #stopped = false;
  #timer: Timer | undefined;

  constructor(deps: MemberWatchesDeps) {
    this.#deps = deps;
  }

  /** Opens a client's watch stream. Its owner must call `drained` and `close`. */
  openStream(sink: WatchSink): WatchStream {
    const { hub, progressNotifyMs, random } = this.#deps;
    return hub.openStream(sink, { progressIntervalMs: progressIntervalMs(progressNotifyMs, random) });
  }

  /** Sends the events of a write to its watchers. `written` is undefined if the history has a gap. */
  notify(written: WriteResult | undefined): void {
    const { hub, state } = this.#deps;
    if (written === undefined) hub.replaceStore(state.store);
    else if (hub.hasStreams) this.#measureEvents(() => hub.notify(written));
    else hub.notify(written);
  }

  /** Starts the catch-up loop. Called when a lagging watcher can continue, and when the first stream is opened. */
  wake(): void {
    if (this.#running || this.#stopped) return;
    this.#running = true;
    this.#run().catch((error: unknown) => this.#deps.failed(error));
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #scheduleTick(): void {
    const { hub, clock, metrics, progressNotifyMs } = this.#deps;
    if (this.#timer !== undefined || this.#stopped || !hub.hasStreams) return;
    const tickMs = Math.min(tickMsMax, Math.max(tickMsMin, Math.floor(progressNotifyMs / 10)));
    this.#timer = afterAbout(clock, tickMs, () => {
      this.#timer = undefined;
      const startMs = clock.monotonicMs();
      if (hub.tick(startMs)) {
        const seconds = (clock.monotonicMs() - startMs) / 1_000;
        metrics.etcd_debugging_server_watch_send_loop_progress_duration_seconds.observe(seconds);
      }
      this.#scheduleTick();
    });
  }

  async #run(): Promise<void> {
    const { hub, state, clock } = this.#deps;
    let lease: PageLease | undefined;
    // Yield first, so that the entry or request that caused the wake-up is not delayed.
    await clock.yield();
    const slicer = new Slicer(clock, applySliceMs);
    while (!this.#stopped) {
      const result = this.#measureEvents(() => hub.catchUp());
      if (result.kind === "idle") break;
      if (result.kind === "missing") {
        const { store } = state;
        try {
          const next = await store.load(result.pages);
          lease?.release();
          lease = next;
        } catch (error) {
          // The error is ignored if a snapshot has replaced the store, because the hub already uses the new store.
          if (state.store === store) throw error;
        }
        continue;
      }
      if (slicer.isDue) await slicer.pause();
    }
    // The flag is cleared in the same tick in which the hub reports "idle", so any later lag starts a new run.
    this.#running = false;
    lease?.release();
    this.#scheduleTick();
  }

  /** One measurement covers all watchers of a revision, because reading the clock for each would slow the fan-out. */
  #measureEvents<Result>(send: () => Result): Result {
    const { hub, clock, metrics } = this.#deps;
    const sentBefore = hub.eventsSent;
    const startMs = clock.monotonicMs();
    const result = send();
    const events = hub.eventsSent - sentBefore;
    if (events === 0) return result;
    const seconds = (clock.monotonicMs() - startMs) / 1_000;
    metrics.etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds.observe(seconds);
    metrics.etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds.observe(seconds / events);
    return result;
  }
}

/**
 * Progress notifications come at this interval plus up to a tenth at random, so that streams do not get them all at
 * once (etcd).
 */
export function progressIntervalMs(intervalMs: number, random: Random): number {
  return intervalMs + random.below(Math.max(1, Math.floor(intervalMs / 10)));
}
