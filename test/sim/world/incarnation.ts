import type { Timer } from "../../../src/platform/base/index.ts";
import type { VirtualLoop } from "./virtual-loop.ts";

/**
 * One incarnation of a process, from its start to its crash or end. Everything that it waits for in the simulation goes
 * through here, so that it can crash at any of these points: from then on nothing arrives. A process that is held (a
 * suspended machine, a long pause of the event loop) gets everything when it is released.
 */
export class Incarnation {
  readonly #loop: VirtualLoop;
  #isOver = false;
  #heldUntilMs = 0;
  #timerCount = 0;

  constructor(loop: VirtualLoop) {
    this.#loop = loop;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get isHeld(): boolean {
    return this.#loop.nowMs < this.#heldUntilMs;
  }

  /** The timers that have neither fired nor been cancelled. */
  get timerCount(): number {
    return this.#timerCount;
  }

  end(): void {
    this.#isOver = true;
  }

  /** The process is paused for this long; its clock continues. */
  hold(durationMs: number): void {
    this.#heldUntilMs = Math.max(this.#heldUntilMs, this.#loop.nowMs + durationMs);
  }

  after(delayMs: number, run: () => void): Timer {
    let timer: Timer | undefined;
    const cancel = (): void => {
      if (timer === undefined) return;
      timer.cancel();
      timer = undefined;
      this.#timerCount--;
    };
    const fire = (): void => {
      if (this.#isOver) return;
      if (this.isHeld) timer = this.#loop.after(this.#heldUntilMs - this.#loop.nowMs, fire);
      else {
        cancel();
        run();
      }
    };
    timer = this.#loop.after(delayMs, fire);
    this.#timerCount++;
    return { cancel };
  }

  /** Never resolves once the incarnation has ended. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }
}
