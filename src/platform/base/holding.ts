import type { Reservation } from "./memory-account.ts";

/**
 * Tracks one part of a reservation by its total size. The owner reports the current size, and the difference is
 * charged. This suits memory that is easier to measure again than to account for at every change.
 */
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
