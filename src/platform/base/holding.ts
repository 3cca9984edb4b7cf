import type { Reservation } from "./memory-account.ts";

/** A part of a reservation whose size is easier to measure again than to follow. */
export class Holding {
  readonly #memory: Reservation;
  #bytes = 0;

  constructor(memory: Reservation) {
    this.#memory = memory;
  }

  set(bytes: number): void {
    if (bytes === this.#bytes) return;
    this.#memory.charge(bytes - this.#bytes);
    this.#bytes = bytes;
  }
}
