/**
 * Key-values of large responses that clients have not yet read, over all connections. Each takes some 64 bytes, besides
 * its page: a quarter of a gigabyte. Without this limit, clients that request much and read nothing would use up the
 * memory.
 */
const pendingKeyValuesMax = 4_000_000;

/** Counts the key-values of large responses until their clients have read them. */
export class PendingResponses {
  readonly #max: number;
  #pending = 0;

  constructor(max: number = pendingKeyValuesMax) {
    this.#max = max;
  }

  /** False if too much is pending. A single response may have any size. */
  add(amount: number): boolean {
    if (this.#pending > 0 && this.#pending + amount > this.#max) return false;
    this.#pending += amount;
    return true;
  }

  /** The response was read or is no longer wanted. */
  remove(amount: number): void {
    this.#pending -= amount;
  }
}
