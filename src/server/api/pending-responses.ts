/**
 * Key-values of large responses that clients have not yet read, over all connections. Each takes some 64 bytes, besides
 * its page: a quarter of a gigabyte. Without this limit, clients that request much and read nothing would use up the
 * memory.
 */
const pendingPairsMax = 4_000_000;

/** Counts the key-values of large responses until their clients have read them. */
export class PendingResponses {
  readonly #pairsMax: number;
  #pairs = 0;

  constructor(pairsMax: number = pendingPairsMax) {
    this.#pairsMax = pairsMax;
  }

  /** False if too much is pending. A single response may have any size. */
  add(pairs: number): boolean {
    if (this.#pairs > 0 && this.#pairs + pairs > this.#pairsMax) return false;
    this.#pairs += pairs;
    return true;
  }

  /** The response was read or is no longer wanted. */
  remove(pairs: number): void {
    this.#pairs -= pairs;
  }
}
