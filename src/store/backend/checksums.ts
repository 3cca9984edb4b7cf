// LevelDB does not verify what it reads, so the backend does.
//
// Each value is followed by the CRC-32 of its stored key and itself, which detects a damaged or misplaced one. The root
// record, under the key 0x00, has the sum of these checksums for each bucket. Every batch rewrites it, and every
// iteration compares it, which detects a key-value that is missing or stale. Numbers are u32, little-endian:
//
//   0   u8  format: 3
//   1   the sum of each bucket, in the order of `bucketNumbers`; buckets after the last sum are empty
//       CRC-32 of the key and the bytes before
//
// Later formats must keep the first byte and the checksum, by which this release distinguishes them from damage.
import { crc32 } from "node:zlib";
import type { Clock } from "../../platform/base/index.ts";
import { BackendError, NewerFormatError } from "./backend-error.ts";
import { type Batch, bucketNumbers, firstPrefix, type LevelBucket, levelBuckets, type PendingChange } from "./batch.ts";
import type { LevelIterator, LevelOperation, LevelPort } from "./level-port.ts";

/** Release 1.0 accepts only the values 0 and 1 under this key, so it does not mistake format 3 for an empty store. */
export const rootKey: Buffer = Buffer.from([0]);
const format = 3;
const crcBytes = 4;
const rootBytes = 1 + 4 * levelBuckets.length + crcBytes;

/** The number of changes whose previous values are read from LevelDB in one call. */
const sliceChanges = 1_000;

/** Creates iterators that check a bucket against its sum at some moment. */
export type Verifier = (bucket: LevelBucket, iterator: LevelIterator) => LevelIterator;

/** Tracks the sum of checksums for each bucket of one database, and verifies iterations against it. */
export class Checksums {
  /** While a batch is being written, this holds both the old and the new sums, because a reader may see either. */
  #sums: readonly Uint32Array[];

  /** @param root undefined for an empty database. @throws {BackendError} "corrupt" or "newer" */
  constructor(root: Buffer | undefined) {
    this.#sums = [decodeRoot(root)];
  }

  /**
   * The operations that write a batch, with the root record last. Call `written` after they were written, and before
   * the next batch.
   * @throws {BackendError} "corrupt" if a value that the batch replaces is damaged
   */
  async prepare(batch: Batch, level: LevelPort, clock?: Pick<Clock, "yield">): Promise<LevelOperation[]> {
    const sums = this.#sums[0]!.slice();
    const operations: LevelOperation[] = [];
    const changes = batch.changes()[Symbol.iterator]();
    for (let slice = take(changes); slice.length > 0; slice = take(changes)) {
      const previous = await level.getMany(slice.map(({ storedKey }) => storedKey)).catch((cause: unknown) => {
        throw new BackendError("read", "Cannot read the values that a batch replaces", { cause });
      });
      for (const [at, { storedKey: key, value }] of slice.entries()) {
        const place = key[0]! - firstPrefix;
        const replaced = previous[at];
        if (replaced !== undefined) sums[place]! -= replaced.readUInt32LE(removeChecksum(key, replaced).length);
        const stored = value === undefined ? undefined : addChecksum(key, value);
        if (stored !== undefined) sums[place]! += stored.readUInt32LE(value!.length);
        operations.push(stored === undefined ? { type: "del", key } : { type: "put", key, value: stored });
      }
      if (slice.length === sliceChanges) await clock?.yield();
    }
    const root = Buffer.alloc(rootBytes - crcBytes, format);
    for (const [place, sum] of sums.entries()) root.writeUInt32LE(sum, 1 + 4 * place);
    operations.push({ type: "put", key: rootKey, value: addChecksum(rootKey, root) });
    this.#sums = [this.#sums[0]!, sums];
    return operations;
  }

  written(): void {
    this.#sums = this.#sums.slice(-1);
  }

  /** Returns a verifier for iterators that scan a whole bucket in its current state. It also strips the checksums. */
  verifier(): Verifier {
    const candidates = this.#sums;
    return (bucket, iterator) => {
      const place = bucketNumbers[bucket];
      let sum = 0;
      const nextv: LevelIterator["nextv"] = async (count) => {
        const pairs = await iterator.nextv(count);
        if (pairs.length === 0 && !candidates.some((sums) => sums[place] === sum)) {
          throw staleBucketError(bucket);
        }
        return pairs.map(([key, stored]) => {
          const value = removeChecksum(key, stored);
          sum = (sum + stored.readUInt32LE(value.length)) >>> 0;
          return [key, value];
        });
      };
      return { nextv, close: () => iterator.close() };
    };
  }
}

function take(changes: Iterator<PendingChange>): PendingChange[] {
  const slice: PendingChange[] = [];
  while (slice.length < sliceChanges) {
    const next = changes.next();
    if (next.done) break;
    slice.push(next.value);
  }
  return slice;
}

function addChecksum(key: Buffer, value: Buffer): Buffer {
  const stored = Buffer.allocUnsafe(value.length + crcBytes);
  value.copy(stored);
  stored.writeUInt32LE(crc32(value, crc32(key)), value.length);
  return stored;
}

export function hasValidChecksum(key: Buffer, stored: Buffer): boolean {
  return verifyValue(key, stored) !== undefined;
}

function verifyValue(key: Buffer, stored: Buffer): Buffer | undefined {
  const value = stored.subarray(0, -crcBytes);
  return stored.length >= crcBytes && crc32(value, crc32(key)) === stored.readUInt32LE(value.length)
    ? value
    : undefined;
}

/** @throws {BackendError} "corrupt"; the message omits the key, which may be confidential */
export function removeChecksum(key: Buffer, stored: Buffer): Buffer {
  const value = verifyValue(key, stored);
  if (value !== undefined) return value;
  const bucket = levelBuckets.find((name) => firstPrefix + bucketNumbers[name] === key[0]);
  const place = bucket === undefined ? "the root record" : `bucket ${bucket}`;
  throw new BackendError("corrupt", `The database is damaged: checksum mismatch in ${place}`);
}

/** The sums by bucket number. @throws {BackendError} "corrupt" or "newer" */
export function decodeRoot(root: Buffer | undefined): Uint32Array {
  const sums = new Uint32Array(levelBuckets.length);
  if (root === undefined) return sums;
  const content = removeChecksum(rootKey, root);
  if (content[0]! > format) throw new NewerFormatError(content[0]!);
  if (content[0] !== format || content.length % 4 !== 1) {
    throw new BackendError("corrupt", `Cannot use the database: unknown format ${root.toString("hex", 0, 8)}`);
  }
  // This release could not keep the content of an unknown bucket up to date.
  if (content.subarray(rootBytes - crcBytes).some((byte) => byte !== 0)) throw new NewerFormatError(format);
  return sums.map((_, number) => (1 + 4 * number < content.length ? content.readUInt32LE(1 + 4 * number) : 0));
}

export function staleBucketError(bucket: LevelBucket): BackendError {
  return new BackendError("corrupt", `Bucket ${bucket} is damaged: a key-value is missing or stale`);
}
