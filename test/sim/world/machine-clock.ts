import type { Clock, MonotonicMs, Random, Timer, WallMs } from "../../../src/platform/base/index.ts";
import { chance } from "./dice.ts";
import type { Incarnation } from "./incarnation.ts";
import type { VirtualLoop } from "./virtual-loop.ts";

export interface ClockFaults {
  /** Milliseconds that the clock advances per true millisecond. */
  readonly rate: number;
  /** Offset of the wall clock. */
  readonly wallOffsetMs: number;
  /** Maximum delay before sliced work continues. */
  readonly sliceGapMsMax: number;
  /** Per mille of the points where work may be sliced at which it is. */
  readonly preemptionsPerMille: number;
}

const beginningOfTimeMs: WallMs = 1_700_000_000_000;
/** Maximum duration of an event loop iteration. */
const turnMsMax = 0.05;

/** A machine's clock, which is slightly too fast or too slow, and the iterations of one process's event loop. */
export class MachineClock implements Clock {
  readonly #loop: VirtualLoop;
  readonly #incarnation: Incarnation;
  readonly #random: Random;
  readonly #faults: ClockFaults;
  #lastTurnMs = 0;

  constructor(
    {
      loop,
      incarnation,
      random,
    }: { readonly loop: VirtualLoop; readonly incarnation: Incarnation; readonly random: Random },
    faults: ClockFaults,
  ) {
    this.#loop = loop;
    this.#incarnation = incarnation;
    this.#random = random;
    this.#faults = faults;
  }

  monotonicMs(): MonotonicMs {
    return this.#loop.nowMs * this.#faults.rate;
  }

  wallMs(): WallMs {
    const { rate, wallOffsetMs } = this.#faults;
    return Math.floor(beginningOfTimeMs + wallOffsetMs + this.#loop.nowMs * rate);
  }

  after(delayMs: number, run: () => void): Timer {
    return this.#incarnation.after(delayMs / this.#faults.rate, run);
  }

  soon(run: () => void): void {
    const turnMs = (turnMsMax * this.#random.below(100)) / 100;
    this.#lastTurnMs = Math.max(this.#lastTurnMs, this.#loop.nowMs + turnMs);
    this.#incarnation.after(this.#lastTurnMs - this.#loop.nowMs, run);
  }

  preempts(): boolean {
    return chance(this.#random, this.#faults.preemptionsPerMille);
  }

  yield(): Promise<void> {
    const { sliceGapMsMax } = this.#faults;
    return new Promise((resolve) => {
      if (sliceGapMsMax === 0) this.soon(resolve);
      else this.#incarnation.after(this.#random.below(sliceGapMsMax + 1), resolve);
    });
  }
}
