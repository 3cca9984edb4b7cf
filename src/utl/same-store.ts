// Compares a store of the appliance with a bbolt file: both sides are read independently, and their hashes must agree.
import type { BoltFile } from "../backend/bolt/index.ts";
import { type Backend, type Bucket, buckets } from "../backend/index.ts";
import { type Clock, crc32c, type Logger } from "../base/index.ts";
import { openStore } from "../mvcc/index.ts";
import { isFirstAuthRevision, ownMetaKeys } from "../snapshot/index.ts";
import { hashOfFile } from "./store-file.ts";

/** Pages of the key space cached while it is hashed. */
const pageCacheBytesMax = 32 << 20;

interface Comparison {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Buckets that may differ. */
  readonly leftOut?: readonly Bucket[];
}

export interface SameStore {
  readonly hash: number;
  readonly revision: number;
  readonly compactRevision: number;
}

/** @returns the common hash @throws {Error} naming the bucket that differs */
export async function checkSameStore(
  file: BoltFile,
  backend: Backend,
  { clock, logger, leftOut = [] }: Comparison,
): Promise<SameStore> {
  logger.info("comparing the stores");
  const names = await file.bucketNames();
  for (const bucket of buckets) {
    if (bucket === "key" || leftOut.includes(bucket)) continue;
    const ofFile = names.includes(bucket) ? await sumOf(bucket, file.pairs(bucket)) : 0;
    const ofStore = await sumOf(bucket, backend.entries(bucket));
    if (ofFile !== ofStore) throw differing(`bucket ${bucket}`, ofFile, ofStore);
  }
  const store = await openStore({ backend, clock, pageCacheBytesMax });
  try {
    const ofStore = await store.hashKv(0);
    const ofFile = await hashOfFile(file, 0);
    const textOf = ({ hash, hashRevision, compactRevision }: typeof ofStore): string =>
      `hash ${hash} at revision ${hashRevision}, compacted at ${compactRevision}`;
    if (textOf(ofFile) !== textOf(ofStore)) {
      throw new Error(
        `The stores differ: the file has ${textOf(ofFile)}, the store ${textOf(ofStore)}`,
      );
    }
    const { hash, hashRevision: revision, compactRevision } = ofStore;
    return { hash, revision, compactRevision };
  } finally {
    await store.close();
  }
}

function differing(what: string, ofFile: number, ofStore: number): Error {
  return new Error(
    `The stores differ in ${what}: the file has sum ${ofFile.toString(16)}, the store ${ofStore.toString(16)}`,
  );
}

/** 0 for no pairs. */
async function sumOf(
  bucket: Bucket,
  chunks: AsyncIterable<readonly { readonly key: Buffer; readonly value: Buffer }[]>,
): Promise<number> {
  let sum = 0;
  for await (const pairs of chunks) {
    for (const pair of pairs) {
      const { key, value } = pair;
      const isOwn = bucket === "meta" && ownMetaKeys.has(key.toString("latin1"));
      const isImplied = bucket === "auth" && isFirstAuthRevision(pair);
      if (!isOwn && !isImplied) sum = crc32c(crc32c(sum, key), value);
    }
  }
  return sum;
}
