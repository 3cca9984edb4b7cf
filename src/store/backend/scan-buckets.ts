// Verifies the buckets of a closed database in one pass, and keeps only the few key-values that an inspection needs.
import type { ReadOnlyDisk } from "../../platform/base/index.ts";
import type { BucketEntry, ConsistentIndex } from "./backend.ts";
import { bucketNumbers, firstPrefix, levelBuckets } from "./batch.ts";
import { decodeRoot, hasValidChecksum, removeChecksum, rootKey, staleBucketError } from "./checksums.ts";
import { checkPage, findOldPrefix, isMark, type MigrationProgress, parseOldGeneration, withMark } from "./migrate.ts";
import { findPosition } from "./position.ts";
import { readDatabase } from "./recovery/read-database.ts";
import { isOutlineKey, type OutlinePiece } from "./segments/outline.ts";
import type { Revision } from "./segments/records.ts";

interface ScanOptions {
  readonly path: string;
  readonly wasComplete: boolean;
  readonly onMigration: ((progress: MigrationProgress) => void) | undefined;
}

interface ScannedBuckets {
  readonly position: ConsistentIndex;
  readonly members: readonly BucketEntry[];
  readonly descriptors: readonly BucketEntry[];
  readonly outlinePieces: readonly OutlinePiece[];
}

interface Scanner {
  add(chunk: readonly (readonly [Buffer, Buffer])[]): void;
  finish(): ScannedBuckets;
}

/** @returns undefined if the database has no key-value @throws {BackendError} "corrupt" or "newer" */
export async function scanBuckets(
  disk: ReadOnlyDisk,
  { path, wasComplete, onMigration }: ScanOptions,
): Promise<ScannedBuckets | undefined> {
  let scanner: Scanner | undefined;
  for await (const chunk of readDatabase(disk, path, { wasComplete })) {
    if (scanner === undefined) {
      const [key, value] = chunk[0]!;
      const generation = parseOldGeneration(key, value);
      scanner =
        generation === undefined
          ? scanCurrentFormat(key.equals(rootKey) ? value : undefined)
          : scanOldFormat(generation, onMigration);
    }
    scanner.add(chunk);
  }
  return scanner?.finish();
}

/** Reads only the root record. @throws {BackendError} "corrupt" or "newer" */
export async function checkFormat(disk: ReadOnlyDisk, path: string): Promise<void> {
  const [root] = (await Array.fromAsync(readDatabase(disk, path, { lastKey: rootKey }))).flat();
  if (root !== undefined && parseOldGeneration(...root) === undefined) decodeRoot(root[1]);
}

function scanCurrentFormat(root: Buffer | undefined): Scanner {
  const sums = decodeRoot(root);
  const outlinePieces: OutlinePiece[] = [];
  const [meta, members, descriptors]: [BucketEntry[], BucketEntry[], BucketEntry[]] = [[], [], []];
  const kept = new Map([
    [bucketNumbers.meta, meta],
    [bucketNumbers.members, members],
    [bucketNumbers.segments, descriptors],
  ]);
  return {
    add(chunk) {
      for (const [key, stored] of chunk) {
        if (isOutlineKey(key)) outlinePieces.push([key, Buffer.from(stored)]);
        const number = key[0]! - firstPrefix;
        if (sums[number] === undefined) continue;
        const value = removeChecksum(key, stored);
        sums[number] -= stored.readUInt32LE(value.length);
        kept.get(number)?.push(copyEntry(key, value));
      }
    },
    finish() {
      for (const bucket of levelBuckets) if (sums[bucketNumbers[bucket]] !== 0) throw staleBucketError(bucket);
      return { position: findPosition(meta), members, descriptors, outlinePieces };
    },
  };
}

function scanOldFormat(generation: number, onProgress: ScanOptions["onMigration"]): Scanner {
  const [meta, members]: [BucketEntry[], BucketEntry[]] = [[], []];
  const kept = new Map([
    [findOldPrefix("meta", generation), meta],
    [findOldPrefix("members", generation), members],
  ]);
  let last: Revision = { main: 0, sub: -1 };
  let mark: Buffer | undefined;
  let doneBytes = 0;
  return {
    add(chunk) {
      for (const [key, value] of chunk) {
        doneBytes += key.length + value.length;
        kept.get(key[0]!)?.push(copyEntry(key, value));
        if (key[0] !== findOldPrefix("key", generation)) continue;
        mark = isMark(key) ? value : undefined;
        if (mark === undefined) last = checkPage(value, last);
      }
      onProgress?.({ doneBytes, totalBytes: undefined });
    },
    finish: () => ({ position: withMark(findPosition(meta), mark), members, descriptors: [], outlinePieces: [] }),
  };
}

/** The entries of the bucket `members` that are left in a damaged database. */
export async function salvageMembers(disk: ReadOnlyDisk, path: string): Promise<BucketEntry[]> {
  const members: BucketEntry[] = [];
  let prefix: number | undefined;
  for await (const chunk of readDatabase(disk, path, { onDamage: () => undefined })) {
    if (prefix === undefined) {
      const generation = parseOldGeneration(...chunk[0]!);
      prefix = generation === undefined ? firstPrefix + bucketNumbers.members : findOldPrefix("members", generation);
    }
    for (const [key, value] of chunk) {
      if (key[0] !== prefix) continue;
      if (prefix < firstPrefix) members.push(copyEntry(key, value));
      else if (hasValidChecksum(key, value)) members.push(copyEntry(key, removeChecksum(key, value)));
    }
  }
  return members;
}

/** The value is copied, so that it does not keep a whole log in memory. */
function copyEntry(storedKey: Buffer, value: Buffer): BucketEntry {
  return { key: storedKey.subarray(1), value: Buffer.from(value) };
}
