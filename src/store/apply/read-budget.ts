// Limits on what one request reads. Any request may read the whole store once, as a plain range does. A transaction can
// read it thousands of times; the limits allow a fixed amount beyond the size of the store.
import type { Store } from "../mvcc/index.ts";

export interface ReadLimits {
  /** The number of key-values that a response may have beyond the store's key count. */
  readonly keys: number;
  /** The number of encoded bytes that a response may have beyond the store's size. */
  readonly bytes: number;
  /** Key-values that are compared, or read in order to sort, filter or count them. */
  readonly scannedKeys: number;
  /** Bytes of key-values that an entry reads for its response while it is applied. It defers the other reads. */
  readonly directBytes: number;
}

/** Allowances beyond the store's own keys and bytes, which take a few seconds of CPU time. */
export const readLimitsDefault: ReadLimits = {
  keys: 500_000,
  bytes: 256 * 1024 * 1024,
  scannedKeys: 5_000_000,
  directBytes: 64 * 1024,
};

/** What a request may still read. Exceeding it fails the response; it never changes what is applied. */
export class ReadBudget {
  #keys: number;
  #bytes: number;
  #scannedKeys: number;

  constructor({ keyCount, sizeBytes }: Pick<Store, "keyCount" | "sizeBytes">, limits: ReadLimits) {
    this.#keys = keyCount + limits.keys;
    this.#bytes = sizeBytes + limits.bytes;
    this.#scannedKeys = keyCount + limits.scannedKeys;
  }

  get isExceeded(): boolean {
    return this.#keys < 0 || this.#bytes < 0 || this.#scannedKeys < 0;
  }

  scan(keys: number): void {
    this.#scannedKeys -= keys;
  }

  /** Counts key-values that become part of the response. */
  respond(keys: number, bytes: number): void {
    this.#keys -= keys;
    this.#bytes -= bytes;
  }
}
