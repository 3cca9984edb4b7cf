import type { Clock, MonotonicMs } from "./ports.ts";
import { Queue } from "./queue.ts";

/** How long work for clients may take in one iteration of the event loop before the rest waits. */
const turnsMs = 5;
const turnsMsMax = 40;
const overloadMs = 5_000;
/** Limits the number of turns per iteration, because each turn also has unmeasured costs, such as its system calls. */
const turnsMaxDefault = 250;
/** Heavy turns have a lower limit, because one may just resume a socket, whose data is then read outside any turn. */
const heavyTurnsMax = 32;

/**
 * The priority of waiting work, from highest to lowest. A connection is heavy if it has used up its previous turn.
 * Otherwise it is essential if it makes essential calls, such as lease renewals, and light if it does not.
 */
export type TurnWeight = "essential" | "light" | "heavy";

type Work = () => void;

/**
 * Limits the time that all clients together get in one iteration of the event loop. A turn is one uninterrupted piece
 * of work for a client. Slicing each request is not enough, because a thousand requests that each yield after 2 ms
 * still take two seconds. Raft, apply and timers do not take turns, so they run in every iteration, however many
 * clients wait.
 */
export class Turns {
  /** The clock for work that is done for clients: its `yield` waits for a turn. */
  readonly clock: Clock;
  readonly #base: Clock;
  readonly #turnsMax: number;
  readonly #waiting = { essential: new Queue<Work>(), light: new Queue<Work>(), heavy: new Queue<Work>() };
  /** The number and total duration of the turns that have run without waiting since the last `#begin`. */
  #admitted = 0;
  #spentMs = 0;
  #isDue = false;
  /** The number of `#step` calls that are scheduled for the next iteration, and the number left in this iteration. */
  #requested = 0;
  #stepsLeft = 0;
  #beganMs: MonotonicMs = 0;
  #hasServedHeavy = false;
  #allowedMs = turnsMs;
  /** True if work was still waiting at the last step of an iteration. `#endedMs` is the time of that step. */
  #isBehind = false;
  #endedMs: MonotonicMs = 0;
  #behindMs: MonotonicMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, turnsMax: number = turnsMaxDefault) {
    this.#base = clock;
    this.#turnsMax = turnsMax;
    this.clock = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs, run) => clock.after(delayMs, run),
      soon: (run) => clock.soon(run),
      yield: () => this.take("heavy"),
      preempts: () => clock.preempts?.() === true,
    };
  }

  /** Reports whether work may run now. If so, the caller passes its duration to `spend`. If not, it has to `wait`. */
  admits(): boolean {
    if (this.#lightCount > 0 || this.#admitted >= this.#turnsMax || this.#spentMs >= turnsMs) return false;
    // Under light load the counts carry over between iterations: resetting them each time would cost more than the
    // work.
    if (++this.#admitted > this.#turnsMax / 2) this.#schedule();
    return true;
  }

  get #lightCount(): number {
    return this.#waiting.essential.length + this.#waiting.light.length;
  }

  /** True if work has had to wait for more than one iteration within the last `overloadMs`. */
  get isOverloaded(): boolean {
    return this.#base.monotonicMs() - this.#behindMs < overloadMs;
  }

  spend(durationMs: number): void {
    this.#spentMs += durationMs;
    if (this.#spentMs > turnsMs / 2) this.#schedule();
  }

  /** Resolves in a later iteration. The turn lasts until the caller next waits for I/O. */
  take(weight: TurnWeight): Promise<void> {
    return new Promise((resolve) => this.wait(resolve, weight));
  }

  /** Calls `work` in a later iteration. */
  wait(work: Work, weight: TurnWeight): void {
    this.#waiting[weight].push(work);
    this.#schedule();
  }

  /**
   * Schedules a separate callback for each turn. Node runs promise continuations between callbacks, so their time is
   * measured too. Callbacks that run after the time is used up leave the work queued.
   */
  #schedule(): void {
    const wanted = Math.min(this.#turnsMax, this.#lightCount + Math.min(heavyTurnsMax, this.#waiting.heavy.length));
    if (!this.#isDue) {
      this.#isDue = true;
      this.#requested = 0;
      this.#base.soon(this.#begin);
    }
    for (; this.#requested < wanted; this.#requested++) this.#base.soon(this.#step);
  }

  readonly #begin = (): void => {
    this.#isDue = false;
    this.#admitted = this.#spentMs = 0;
    this.#stepsLeft = this.#requested;
    this.#hasServedHeavy = false;
    this.#beganMs = this.#base.monotonicMs();
    // If other work makes the iterations long, a fixed time would leave the clients almost nothing.
    const otherMs = this.#isBehind ? this.#beganMs - this.#endedMs : 0;
    this.#allowedMs = Math.min(turnsMsMax, Math.max(turnsMs, otherMs / 2));
  };

  readonly #step = (): void => {
    const { essential, heavy } = this.#waiting;
    const light = essential.length > 0 ? essential : this.#waiting.light;
    const isLast = --this.#stepsLeft === 0;
    const hasTime = this.#base.monotonicMs() - this.#beganMs < this.#allowedMs;
    // Heavy work gets the last turn if it has had none, so that light work cannot starve it.
    const isOwed = isLast && !this.#hasServedHeavy && heavy.length > 0;
    const queue = isOwed || light.length === 0 ? heavy : light;
    const work = hasTime || isOwed ? queue.shift() : undefined;
    if (work !== undefined && queue === heavy) this.#hasServedHeavy = true;
    if (isLast) {
      this.#isBehind = this.#lightCount + heavy.length > 0;
      this.#endedMs = this.#base.monotonicMs();
      if (this.#isBehind) {
        this.#behindMs = this.#endedMs;
        this.#schedule();
      }
    }
    work?.();
  };
}
