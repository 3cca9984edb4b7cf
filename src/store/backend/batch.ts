import { hashOfBytes, ShardedMap } from "../../platform/base/index.ts";
import type { Bucket, LateValue } from "./backend.ts";
import type { StoredBounds } from "./level-port.ts";

// The key of a key-value in LevelDB is one byte for its bucket, followed by its own key. The bytes below 0x20 were used
// by formats 1 and 2: see `migrate.ts`.

/** LevelDB also has the descriptors of the segments. */
export type LevelBucket = Bucket | "segments";

/** Persisted, in the prefix of a key and as the place of a sum in the root record. A new bucket takes the next one. */
export const bucketNumbers: Readonly<Record<LevelBucket, number>> = {
  alarm: 0,
  auth: 1,
  authRoles: 2,
  authUsers: 3,
  cluster: 4,
  key: 5,
  lease: 6,
  members: 7,
  members_removed: 8,
  meta: 9,
  v2store: 10,
  segments: 11,
};
export const levelBuckets = Object.keys(bucketNumbers) as readonly LevelBucket[];

export const firstPrefix = 0x41;

export function storedKey(bucket: LevelBucket, key: Buffer): Buffer {
  const stored = Buffer.allocUnsafe(1 + key.length);
  stored[0] = firstPrefix + bucketNumbers[bucket];
  key.copy(stored, 1);
  return stored;
}

export function bucketBounds(bucket: LevelBucket): StoredBounds {
  const prefix = firstPrefix + bucketNumbers[bucket];
  return { gte: Buffer.from([prefix]), lt: Buffer.from([prefix + 1]) };
}

export interface PendingChange {
  readonly storedKey: Buffer;
  /** The new value, or undefined if the key is deleted. */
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

  /** Returns the pending change to the key, if the batch has one. */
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
