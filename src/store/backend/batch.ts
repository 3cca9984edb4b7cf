import { assert, hashOfBytes, ShardedMap } from "../../platform/base/index.ts";
import { type Bucket, type BucketRange, type LateValue, storedBuckets } from "./backend.ts";
import type { StoredBounds } from "./level-port.ts";

// The stored key of a key-value is one byte and its key. The byte is the position of its bucket in name order, from 1,
// in generation 0, and 16 more in generation 1. Earlier versions stored a successor's key-values beside those in use,
// and recorded the generation in use under the single byte 0: absent or 0, or 1. Databases created since are of
// generation 0.

export type Generation = 0 | 1;

/** Where the generation in use is recorded. */
export const generationKey: Buffer = Buffer.from([0]);

interface Place {
  readonly generation: Generation;
  readonly bucket: Bucket;
}

const generationSpan = 16;
const places = new Map<Bucket, number>(storedBuckets.map((bucket, place) => [bucket, place + 1]));
assert(storedBuckets.length < generationSpan, "the buckets of a generation have a byte each");

function prefixOf({ generation, bucket }: Place): number {
  return generation * generationSpan + places.get(bucket)!;
}

export function storedKey(place: Place, key: Buffer): Buffer {
  const stored = Buffer.allocUnsafe(1 + key.length);
  stored[0] = prefixOf(place);
  key.copy(stored, 1);
  return stored;
}

export function isOfBucket(key: Buffer, bucket: Bucket): boolean {
  return key[0]! % generationSpan === places.get(bucket);
}

/** The bounds of a bucket's range: from inclusive, to exclusive. */
export function storedRange(place: Place, range: BucketRange): StoredBounds {
  return {
    gte: storedKey(place, range.from ?? Buffer.alloc(0)),
    lt: range.to === undefined ? Buffer.from([prefixOf(place) + 1]) : storedKey(place, range.to),
  };
}

/** The bounds of everything in a generation. */
export function generationBounds(generation: Generation): StoredBounds {
  const first = generation * generationSpan + 1;
  return { gte: Buffer.from([first]), lt: Buffer.from([first + storedBuckets.length]) };
}

export interface PendingChange {
  readonly storedKey: Buffer;
  /** undefined: the key-value is deleted. */
  readonly value: Buffer | undefined;
}

/** A change whose value is computed on demand. */
export class LateChange implements PendingChange {
  readonly storedKey: Buffer;
  readonly #make: LateValue;
  #value: Buffer | undefined;

  constructor(storedKey: Buffer, make: LateValue) {
    this.storedKey = storedKey;
    this.#make = make;
  }

  get value(): Buffer {
    this.#value ??= this.#make();
    return this.#value;
  }
}

/** Overhead of a pending change in addition to its bytes: the map entry and its objects. */
const changeOverheadBytes = 64;

function weight(change: PendingChange): number {
  const valueBytes = change instanceof LateChange ? 0 : (change.value?.length ?? 0);
  return changeOverheadBytes + change.storedKey.length + valueBytes;
}

function isSameKey(a: Buffer, b: Buffer): boolean {
  return a.equals(b);
}

/** Changes to be written; the last one to a key wins. */
export class Batch {
  readonly #changes = new ShardedMap<Buffer, PendingChange>(hashOfBytes, isSameKey);
  #bytes = 0;

  get size(): number {
    return this.#changes.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  set(change: PendingChange): void {
    const replaced = this.#changes.get(change.storedKey);
    if (replaced !== undefined) this.#bytes -= weight(replaced);
    this.#changes.set(change.storedKey, change);
    this.#bytes += weight(change);
  }

  /** undefined if the batch does not change the key. */
  get(key: Buffer): PendingChange | undefined {
    return this.#changes.get(key);
  }

  changes(): Iterable<PendingChange> {
    return this.#changes.values();
  }
}

/** The changes of these batches (oldest first) within the bounds, in key order; the newest one for each key. */
export function overlay(batches: readonly Batch[], bounds: StoredBounds): PendingChange[] {
  const newest = new Batch();
  for (const batch of batches) {
    for (const change of batch.changes()) {
      const inside =
        Buffer.compare(change.storedKey, bounds.gte) >= 0 && Buffer.compare(change.storedKey, bounds.lt) < 0;
      if (inside) newest.set(change);
    }
  }
  return [...newest.changes()].sort((a, b) => Buffer.compare(a.storedKey, b.storedKey));
}
