// Fills an empty backend from a bbolt file written by an appliance or an upstream member. Every key-value of a known
// bucket is copied, even if its key is unknown, except for `ownMetaKeys`.

import type { Clock, Logger } from "../../platform/base/index.ts";
import { Slicer } from "../../platform/base/index.ts";
import type { SnapshotMetadata } from "../../raft/index.ts";
import type { BoltFile, BoltPair } from "../backend/bolt/index.ts";
import { type Backend, type Bucket, storedBuckets } from "../backend/index.ts";
import { createRevisionImporter } from "../mvcc/index.ts";
import { SnapshotRejectedError } from "./errors.ts";
import { indexKey, ownMetaKeys, readMeta, v2PositionKey } from "./file-meta.ts";

/** An import writes a batch at this size. That is about 20,000 leases, which block the event loop for about 20 ms. */
const importBatchBytes = 2 * 1024 * 1024;
/** Records are written in larger batches, because each one is synced, and none blocks the event loop. */
const recordBatchBytes = 8 * 1024 * 1024;

export interface StoreImport {
  readonly file: BoltFile;
  /** The snapshot's position in the log. */
  readonly metadata: Pick<SnapshotMetadata, "index" | "term">;
  /** Set this if the store will be used with a new raft log, as in a restore. The file's index is then not checked. */
  readonly isNewLog?: boolean;
  /** Buckets to leave out. */
  readonly leftOut?: readonly Bucket[];
  /** The backend to fill, which must be empty. */
  readonly backend: Backend;
  /**
   * Makes further changes that no log entry repeats. The position is recorded after them, so a backend that loses its
   * last batch is seen to be incomplete.
   */
  change?(backend: Backend): Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Overhead of a key-value in a batch, in addition to its bytes. */
const pairOverheadBytes = 64;
/** Every store of etcd has these. */
const neededBuckets = ["key", "meta"] as const;

/**
 * Imports the file and sets the consistent index to the snapshot's. Resolves when everything is durable.
 * @throws {SnapshotRejectedError | BoltError | RevisionPairError} if the file is damaged, or not the store of that
 * index
 */
export async function importStore(parts: StoreImport): Promise<void> {
  const { file, metadata, backend, isNewLog = false } = parts;
  const names = await listBuckets(parts);
  const meta = await readMeta(file);
  if (!isNewLog) checkIndex(meta.get(indexKey), metadata.index);
  const writer = new SlicedWriter(parts);
  for (const name of names) {
    if (name === "key") await importKeys(parts, { meta, writer });
    else if (name === "v2store") await importV2(parts, { meta, writer });
    else for await (const pairs of file.pairs(name)) await writer.copy(name, pairs);
  }
  await parts.change?.(backend);
  backend.setConsistentIndex({ index: metadata.index, term: metadata.term });
  await backend.commit({ sync: true });
}

async function listBuckets({ file, logger, leftOut = [] }: StoreImport): Promise<Bucket[]> {
  const found = await file.bucketNames();
  for (const needed of neededBuckets) {
    if (!found.includes(needed) && !leftOut.includes(needed)) {
      throw new SnapshotRejectedError(`its store has no bucket ${needed}`);
    }
  }
  const known: ReadonlySet<string> = new Set(storedBuckets);
  const unknown = found.filter((name) => !known.has(name));
  if (unknown.length > 0) {
    logger.warn("skipping unknown buckets in the snapshot's store", { buckets: unknown });
  }
  return storedBuckets.filter((name) => found.includes(name) && !leftOut.includes(name));
}

/**
 * Rejects a store that is ahead of its snapshot. A lower or missing index is valid, because upstream members do not
 * advance it for entries that leave the store unchanged.
 */
function checkIndex(stored: Buffer | undefined, snapshotIndex: number): void {
  if (stored === undefined) return;
  if (stored.length !== 8) throw new SnapshotRejectedError(`its store's ${indexKey} is not 8 bytes long`);
  const index = stored.readBigUInt64BE();
  if (index <= BigInt(snapshotIndex)) return;
  throw new SnapshotRejectedError(
    `its store is at index ${index}, which is after the snapshot's index ${snapshotIndex}`,
  );
}

/**
 * The records are committed at once, in sealed segments. A commit in between would also write the heads and the
 * directory of an unsealed segment to LevelDB, and the next start would have to verify all those obsolete copies.
 */
async function importKeys(
  { file, backend }: StoreImport,
  { meta, writer }: { readonly meta: ReadonlyMap<string, Buffer>; readonly writer: SlicedWriter },
): Promise<void> {
  const importer = createRevisionImporter({
    append: (records) => writer.append(records),
    meta: (key) => meta.get(`${key}`),
  });
  await writer.settle();
  const release = backend.hold();
  try {
    for await (const pairs of file.pairs("key")) {
      for (const { key, value } of pairs) importer.add(key, value);
      await writer.rest(recordBatchBytes, () => backend.spill());
    }
    importer.end();
    backend.history.seal();
    await writer.settle();
  } finally {
    release();
  }
}

/**
 * Skips the v2 store if an upstream member has used the file since it was written: upstream etcd does not update this
 * bucket.
 */
async function importV2(
  { file }: StoreImport,
  { meta, writer }: { readonly meta: ReadonlyMap<string, Buffer>; readonly writer: SlicedWriter },
): Promise<void> {
  const index = meta.get(indexKey);
  let isCurrent = false;
  for await (const pairs of file.pairs("v2store")) {
    const [first] = pairs;
    const isPlace = first?.key.equals(v2PositionKey) ?? false;
    if (isPlace) isCurrent = index?.equals(first!.value) ?? false;
    if (!isCurrent) return;
    await writer.copy("v2store", isPlace ? pairs.slice(1) : pairs);
  }
}

/** Collects a batch while the one before is written, and yields to other work. */
class SlicedWriter {
  readonly #backend: Backend;
  readonly #slicer: Slicer;
  #gatheredBytes = 0;
  #writing: Promise<void> = Promise.resolve();

  constructor({ backend, clock }: StoreImport) {
    this.#backend = backend;
    this.#slicer = new Slicer(clock);
  }

  append(records: Buffer): void {
    this.#backend.history.appendBlocks(records);
    this.#gatheredBytes += records.length;
  }

  async copy(bucket: Bucket, pairs: readonly BoltPair[]): Promise<void> {
    for (const { key, value } of pairs) {
      if (bucket === "meta" && ownMetaKeys.has(key.toString())) continue;
      this.#backend.put(bucket, Buffer.from(key), Buffer.from(value));
      this.#gatheredBytes += pairOverheadBytes + key.length + value.length;
    }
    await this.rest(importBatchBytes, () => this.#backend.commit());
  }

  /** Waits for the write in progress. */
  settle(): Promise<void> {
    return this.#writing;
  }

  /** Starts `write` if a batch is full. */
  async rest(batchBytes: number, write: () => Promise<void>): Promise<void> {
    if (this.#gatheredBytes > batchBytes) {
      await this.#writing;
      this.#gatheredBytes = 0;
      this.#writing = write();
      // A failure is reported to the caller that awaits the batch, or else by the commit that ends the import.
      this.#writing.catch(() => undefined);
    }
    if (this.#slicer.isDue) await this.#slicer.pause();
  }
}
