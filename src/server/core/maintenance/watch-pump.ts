import type { Clock, Random, Timer } from "../../../platform/base/index.ts";
import { Slicer } from "../../../platform/base/index.ts";
import type { PageLease, Store } from "../../../store/mvcc/index.ts";
import { applySliceMs } from "../options/limits.ts";
import type { WatchMeter } from "./watch-meter.ts";

interface WatchPumpDeps {
  readonly hub: Pick<WatchMeter, "hasStreams" | "catchUp" | "tick">;
  readonly state: { readonly store: Store };
  readonly clock: Clock;
  /** `--watch-progress-notify-interval` */
  readonly progressNotifyMs: number;
  failed(error: unknown): void;
}

/** How often idle watchers are checked for a progress notification: ten times per interval, within these bounds. */
const tickMsMin = 10;
const tickMsMax = 100;

/** Lets lagging watchers catch up, in slices between other work, and ticks the hub while it has streams. */
export class WatchPump {
  readonly #deps: WatchPumpDeps;
  #running = false;
  #stopped = false;
  #timer: Timer | undefined;

  constructor(deps: WatchPumpDeps) {
    this.#deps = deps;
  }

  /** Some watcher is behind and can continue, or the first stream has been opened. */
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
    const { hub, clock, progressNotifyMs } = this.#deps;
    if (this.#timer !== undefined || this.#stopped || !hub.hasStreams) return;
    const tickMs = Math.min(tickMsMax, Math.max(tickMsMin, Math.floor(progressNotifyMs / 10)));
    this.#timer = clock.after(tickMs, () => {
      this.#timer = undefined;
      hub.tick(clock.monotonicMs());
      this.#scheduleTick();
    });
  }

  async #run(): Promise<void> {
    const { hub, state, clock } = this.#deps;
    let lease: PageLease | undefined;
    // Not in the current tick: the apply or request that caused it goes first.
    await clock.yield();
    const slicer = new Slicer(clock, applySliceMs);
    while (!this.#stopped) {
      const result = hub.catchUp();
      if (result.kind === "idle") break;
      if (result.kind === "missing") {
        const { store } = state;
        try {
          const next = await store.load(result.pages);
          lease?.release();
          lease = next;
        } catch (error) {
          // Another store has replaced it meanwhile, and the hub uses that now.
          if (state.store === store) throw error;
        }
        continue;
      }
      if (slicer.isDue) await slicer.pause();
    }
    // In the same tick as the hub's "idle": a watcher that lags from now on wakes the pump again.
    this.#running = false;
    lease?.release();
    this.#scheduleTick();
  }
}

/**
 * Progress notifications come at this interval plus up to a tenth at random, so that streams do not get them all at
 * once (etcd).
 */
export function progressIntervalMs(intervalMs: number, random: Random): number {
  return intervalMs + random.below(Math.max(1, Math.floor(intervalMs / 10)));
}
