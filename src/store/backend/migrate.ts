// Converts a database of format 1 or 2 to format 3, in place.
//
// In those formats a key begins with the number of its bucket plus 1, plus 16 in generation 1.
// The key 0x00 has the generation in use, or is absent for generation 0. Bucket `key` has the history, as pages of
// records. The log position is in `meta`, or in a mark after the newest page if that is later.
//
// The new key-values have other prefixes, and the root record is written last. Until then the old data is untouched, so
// an interrupted migration starts again, and the old release can still open the database.
import { humanBytes } from "../../platform/base/index.ts";
import { type Bucket, type BucketEntry, type ConsistentIndex, storedBuckets } from "./backend.ts";
import { BackendError } from "./backend-error.ts";
import { Batch, bucketNumbers, firstPrefix, type LevelBucket, storedKey } from "./batch.ts";
import { Checksums, rootKey } from "./checksums.ts";
import type { LevelPort, StoredBounds } from "./level-port.ts";
import { mergedIterator } from "./merged-iterator.ts";
import { decodePosition, encodePosition, indexKey, termKey } from "./position.ts";
import { checkRecords, type Revision } from "./segments/records.ts";
import type { SegmentLog } from "./segments/segment-log.ts";

const generationSpan = 16;
const oldKeys: StoredBounds = { gte: Buffer.from([1]), lt: Buffer.from([2 * generationSpan]) };
const newKeys: StoredBounds = { gte: Buffer.from([firstPrefix]), lt: Buffer.from([0xff]) };
/** Among the old keys, after their buckets. It exists until their tables have been compacted. */
const cleanupKey = Buffer.from([2 * generationSpan - 1]);
const markSuffix = Buffer.from("\0consistent_index");

/** Bytes that are converted before they are written. */
const stepBytes = 4 << 20;
/** Room for LevelDB's own files, and for the keys and the directory at the end of each segment. */
const spareBytes = 16 << 20;
const spareShare = 0.25;

export interface MigrationProgress {
  readonly doneBytes: number;
  /** The total is undefined during the first pass, which measures the old data. */
  readonly totalBytes: number | undefined;
}

export interface Migration {
  readonly path: string;
  readonly level: LevelPort;
  /** Receives the new segments. It must be empty at the start. */
  readonly log: SegmentLog;
  freeBytes(): Promise<number>;
  /** Makes everything that LevelDB has written durable. */
  makeDurable(): Promise<void>;
  /** Called several times a second. */
  onProgress(progress: MigrationProgress): void;
}

/** @returns the generation in use; undefined if the database is new or has format 3 */
export async function findOldGeneration(level: LevelPort): Promise<number | undefined> {
  const root = await level.get(rootKey);
  if (root === undefined) return (await level.last(oldKeys)) === undefined ? undefined : 0;
  return parseOldGeneration(rootKey, root);
}

/** Like `findOldGeneration`, from the first key-value of a database. */
export function parseOldGeneration(key: Buffer, value: Buffer): number | undefined {
  if (!key.equals(rootKey)) return key.compare(oldKeys.lt) < 0 ? 0 : undefined;
  return value.length === 1 && value[0]! <= 1 ? value[0] : undefined;
}

/** @throws {BackendError} "corrupt", or "open" if the disk has too little space; the old data is then unchanged */
export async function migrate(migration: Migration, generation: number): Promise<void> {
  const { level, log } = migration;
  await level.clear(newKeys);
  await log.removeUnlisted();
  const totalBytes = await measure(migration, generation);
  const writer = new MigrationWriter(migration);
  try {
    await convert(migration, { generation, totalBytes, writer });
  } catch (error) {
    // Remove the new segments, because the old release never would and the disk may be full. If this fails, the next
    // migration removes them.
    for (const { file } of log.segments) await file.remove().catch(() => undefined);
    throw error;
  }
  await writer.write({ isLast: true });
}

interface Conversion {
  readonly generation: number;
  readonly totalBytes: number;
  readonly writer: MigrationWriter;
}

/** Writes everything but the root record. */
async function convert(migration: Migration, { generation, totalBytes, writer }: Conversion): Promise<void> {
  const { level, log } = migration;
  let doneBytes = 0;
  let last: Revision = { main: 0, sub: -1 };
  for (const bucket of storedBuckets) {
    for await (const chunk of readBucket(level, bucket, generation)) {
      for (const { key, value } of chunk) {
        doneBytes += key.length + value.length;
        if (bucket !== "key") writer.put(bucket, { key, value });
        else if (!isMark(key)) {
          last = checkPage(value, last);
          log.appendBlocks(value);
        }
      }
      if (writer.pendingBytes >= stepBytes) await writer.write({ isLast: false });
      migration.onProgress({ doneBytes, totalBytes });
    }
  }
  for (const entry of encodePosition(await readPosition(level, generation))) writer.put("meta", entry);
  await writer.write({ isLast: false });
}

/** Removes the old format's keys from a migrated database. It runs at every start, as a crash may interrupt it. */
export async function removeOldData({ level, makeDurable }: Migration): Promise<void> {
  if ((await level.last(oldKeys)) === undefined) return;
  await level.batch([{ type: "put", key: cleanupKey, value: Buffer.alloc(0) }], { sync: false });
  await level.clear({ gte: oldKeys.gte, lt: cleanupKey });
  await makeDurable();
  await level.compact(oldKeys);
  await level.batch([{ type: "del", key: cleanupKey }], { sync: false });
}

/** Returns the uncompressed size of the old data, which requires reading it, and checks for enough disk space. */
async function measure({ path, level, freeBytes, onProgress }: Migration, generation: number): Promise<number> {
  let totalBytes = 0;
  for (const bucket of storedBuckets) {
    for await (const chunk of readBucket(level, bucket, generation)) {
      for (const { key, value } of chunk) totalBytes += key.length + value.length;
      onProgress({ doneBytes: totalBytes, totalBytes: undefined });
    }
  }
  const neededBytes = Math.ceil(totalBytes * (1 + spareShare)) + spareBytes;
  const foundBytes = await freeBytes();
  if (foundBytes >= neededBytes) return totalBytes;
  throw new BackendError(
    "open",
    `Cannot migrate ${path} to data format 3: it needs ${humanBytes(neededBytes)} of free disk space, and there is ${humanBytes(foundBytes)}; free some space, or start the previous release, as the data is unchanged`,
  );
}

export function findOldPrefix(bucket: Bucket, generation: number): number {
  return generation * generationSpan + bucketNumbers[bucket] + 1;
}

function findBounds(bucket: Bucket, generation: number): StoredBounds {
  const prefix = findOldPrefix(bucket, generation);
  return { gte: Buffer.from([prefix]), lt: Buffer.from([prefix + 1]) };
}

function readBucket(level: LevelPort, bucket: Bucket, generation: number): AsyncIterable<readonly BucketEntry[]> {
  const asError = (cause: unknown) => new BackendError("read", `Cannot migrate bucket ${bucket}`, { cause });
  return mergedIterator(level.iterate(findBounds(bucket, generation)), [], asError);
}

export function isMark(key: Buffer): boolean {
  return key.subarray(-markSuffix.length).equals(markSuffix);
}

/** Returns the last revision of a page that follows `last`. @throws {BackendError} "corrupt" */
export function checkPage(page: Buffer, last: Revision): Revision {
  const checked = checkRecords(page, last);
  if (typeof checked === "string") {
    throw new BackendError("corrupt", `Cannot migrate the history after revision ${last.main}: ${checked}`);
  }
  return checked;
}

async function readPosition(level: LevelPort, generation: number): Promise<ConsistentIndex> {
  const { gte: meta } = findBounds("meta", generation);
  const [index, term] = await level.getMany([indexKey, termKey].map((key) => Buffer.concat([meta, key])));
  const inMeta = decodePosition(index, term);
  const [key, mark] = (await level.last(findBounds("key", generation))) ?? [];
  return withMark(inMeta, key !== undefined && isMark(key) ? mark : undefined);
}

/** The later one of the two positions. */
export function withMark(inMeta: ConsistentIndex, mark: Buffer | undefined): ConsistentIndex {
  const marked = decodePosition(mark?.subarray(0, 8), mark?.subarray(8));
  return marked.index > inMeta.index ? marked : inMeta;
}

/** Writes batches of format 3, of which only the last one has the root record. */
class MigrationWriter {
  readonly #migration: Migration;
  readonly #checksums = new Checksums(undefined);
  #batch = new Batch();

  constructor(migration: Migration) {
    this.#migration = migration;
  }

  get pendingBytes(): number {
    return this.#batch.bytes + this.#migration.log.appendedBytes;
  }

  put(bucket: LevelBucket, { key, value }: { readonly key: Buffer; readonly value: Buffer | undefined }): void {
    this.#batch.set({ storedKey: storedKey(bucket, key), value });
  }

  async write({ isLast }: { readonly isLast: boolean }): Promise<void> {
    const { level, log, makeDurable } = this.#migration;
    const changes = log.takeChanges();
    for (const descriptor of changes.descriptors) this.put("segments", descriptor);
    await changes.write();
    const operations = await this.#checksums.prepare(this.#batch, level);
    this.#batch = new Batch();
    await level.batch(isLast ? operations : operations.slice(0, -1), { sync: isLast });
    this.#checksums.written();
    if (isLast) await makeDurable();
  }
}
