import type { Clock } from "./ports.ts";

/** How long background work may hold the event loop. */
const sliceMs = 5;

/**
 * Splits long-running work into time slices: call `pause` wherever the work can be interrupted. Any other code may run
 * during a pause, so conditions must be checked after it.
 */
export class Slicer {
  readonly #clock: Clock;
  protected sliceMs: number;
  #startedMs: number;
  #wake: (() => void) | undefined;
  #skipsSleeps = false;

  constructor(clock: Clock, heldMs: number = sliceMs) {
    this.#clock = clock;
    this.sliceMs = heldMs;
    this.#startedMs = clock.monotonicMs();
  }

  /** Check this before awaiting `pause`, which costs a microtask even if there is time left. */
  get isDue(): boolean {
    return this.#clock.monotonicMs() - this.#startedMs >= this.sliceMs || this.#clock.preempts?.() === true;
  }

  pause(): Promise<void> {
    return this.#yield();
  }

  async #yield(): Promise<void> {
    await this.#clock.yield();
    this.#startedMs = this.#clock.monotonicMs();
  }

  /** Sleeps for `restMs` before the next slice, so that background work leaves time for other work. */
  async rest(restMs: number): Promise<void> {
    if (restMs <= 0 || this.#skipsSleeps) return this.#yield();
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.after(restMs, resolve);
    this.#wake = resolve;
    await promise;
    timer.cancel();
    this.#startedMs = this.#clock.monotonicMs();
  }

  /** Ends the current sleep, and skips all later ones. */
  skipSleeps(): void {
    this.#skipsSleeps = true;
    this.#wake?.();
  }
}

/** A shorter wait for a CPU also occurs on an idle host. */
const cpuWaitMsMin = 5;
const restMsMax = 100;
const backgroundSliceMsMin = 0.5;

/**
 * A slicer for work that no request waits for. On a busy host, the thread's share of a CPU may be barely enough for the
 * requests. So if the thread has waited for a CPU during a pause, the work rests for twice that time. That makes it at
 * most three times slower, so it ends under any load.
 *
 * A request needs several turns of the event loop, and waits for a slice in each. So a slice lasts only as long as the
 * pause before it, which is short unless the thread is busy.
 */
export class BackgroundSlicer extends Slicer {
  readonly #clock: Clock;

  constructor(clock: Clock) {
    super(clock, backgroundSliceMsMin);
    this.#clock = clock;
  }

  override async pause(): Promise<void> {
    // The event loop does not sleep during a pause, so time without a CPU is time spent waiting for one.
    const beforeMs = this.#offCpuMs();
    const pausedAtMs = this.#clock.monotonicMs();
    await super.pause();
    this.sliceMs = Math.min(sliceMs, Math.max(backgroundSliceMsMin, this.#clock.monotonicMs() - pausedAtMs));
    const waitedMs = this.#offCpuMs() - beforeMs;
    if (waitedMs >= cpuWaitMsMin) await this.rest(Math.min(restMsMax, 2 * waitedMs));
  }

  #offCpuMs(): number {
    const clock = this.#clock;
    return clock.cpuMs === undefined ? 0 : clock.monotonicMs() - clock.cpuMs();
  }
}
