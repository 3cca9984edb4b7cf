import { ManualClock } from "../../base/testing/manual-clock.ts";

/** A manual clock whose `soon` callbacks wait for the test, like those of a server that is busy. */
export class HeldClock extends ManualClock {
  readonly #held: (() => void)[] = [];

  override soon(run: () => void): void {
    this.#held.push(run);
  }

  get isTickDue(): boolean {
    return this.#held.length > 0;
  }

  /** Waits until there are callbacks, and runs those. */
  async nextTick(): Promise<void> {
    while (this.#held.length === 0) await this.yield();
    for (const run of this.#held.splice(0)) run();
  }
}
