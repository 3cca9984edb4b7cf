import { type Bucket, type ConsistentIndex, storedBuckets } from "../backend.ts";
import type { LevelOperation } from "../level-port.ts";
import { encodePosition } from "../position.ts";

/** Collects the key-values of one generation. */
export class OldDatabase {
  readonly operations: LevelOperation[] = [];
  readonly #generation: number;

  constructor(generation: number) {
    this.#generation = generation;
    if (generation > 0) this.operations.push({ type: "put", key: Buffer.of(0), value: Buffer.of(generation) });
  }

  put(bucket: Bucket, key: Buffer, value: Buffer): void {
    const prefix = Buffer.of(16 * this.#generation + storedBuckets.indexOf(bucket) + 1);
    this.operations.push({ type: "put", key: Buffer.concat([prefix, key]), value });
  }

  /** The key of a page is the revision of its first record. Only format 2 has marks. */
  putPage(records: Buffer, mark?: ConsistentIndex): void {
    const key = records.subarray(0, 12);
    this.put("key", key, records);
    if (mark === undefined) return;
    const position = Buffer.concat(encodePosition(mark).map(({ value }) => value));
    this.put("key", Buffer.concat([key, Buffer.from("\0consistent_index")]), position);
  }

  putPosition(position: ConsistentIndex): void {
    for (const { key, value } of encodePosition(position)) this.put("meta", key, value);
  }
}
