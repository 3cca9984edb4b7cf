import { crc32c, type Slicer } from "../../platform/base/index.ts";
import {
  type BackendSnapshot,
  buckets,
  type HistoryLog,
  type HistoryView,
  type Revision,
  recordEnd,
  recordIsTombstone,
  recordMain,
  recordPayloadStart,
  recordSub,
} from "../backend/index.ts";
import type { EntryId, EntryTable } from "./entry-table.ts";
import { CompactedError, FutureRevisionError, RevisionPairError } from "./errors.ts";
import type { History } from "./history.ts";
import { entryOf, isStale, KeyIndex } from "./key-index.ts";
import { readPutHead, readTombstone } from "./key-value.ts";
import { finishedCompactKey, scheduledCompactKey } from "./load.ts";
import { type OlderList, olderAt, olderIsTombstone, olderRevision } from "./older-revision-lists.ts";
import {
  compareRevisions,
  emptyStoreRevision,
  etcdRevisionBytes,
  neverCompacted,
  readEtcdRevision,
  tombstoneMark,
  writeEtcdRevision,
} from "./revision.ts";
import { freedAfterUse, revisionEntries } from "./revision-entries.ts";
import type { Key, KeyValueHash } from "./store-contract.ts";

// etcd's hashes are CRC-32C over its raw bbolt key-values. A record is stored as the revision key (main u64 BE, `_`,
// sub u64 BE, and `t` for a tombstone) and the encoded KeyValue.

const skipsPerClockCheck = 1_000;

interface HashTarget {
  readonly index: KeyIndex;
  readonly history: History;
  readonly slicer: Slicer;
}

interface HashedRange {
  /** Hashes records up to this revision. */
  readonly revision: number;
  /** Records at or below it are hashed only if a reader at `revision` sees them. */
  readonly compactRevision: number;
  /**
   * Whether a tombstone exactly at `revision` counts as a kept record. It does for a compaction, but not for HashKV.
   * This matters only if no other record is kept, because etcd skips no records in that case.
   */
  readonly keepsTombstone: boolean;
}

/** Computes the HashKV hash, bypassing the page cache. Compaction must not remove records while this runs. */
export async function hashRecords({ index, history, slicer }: HashTarget, range: HashedRange): Promise<number> {
  let view = history.view();
  try {
    if ((await skipSuperseded(view, { index, slicer, range })) === 0) {
      // As in etcd, nothing is skipped if a reader sees no key.
      await view.close();
      view = history.view();
    }
    let crc = crc32c(0, Buffer.from("key"));
    for await (const records of freedAfterUse(view.records())) {
      if (recordMain(records, 0) > range.revision) break;
      crc = hashChunk(crc, records, range);
      if (slicer.isDue) await slicer.pause();
    }
    return crc;
  } finally {
    await view.close();
  }
}

/** The CRC-32C of all keys and values that `revisionEntries` yields for the history. */
export async function checksumRevisionEntries(history: HistoryLog): Promise<number> {
  const all = { revision: Number.POSITIVE_INFINITY, compactRevision: neverCompacted, keepsTombstone: false };
  const view = history.view();
  try {
    let crc = 0;
    for await (const records of freedAfterUse(view.records())) crc = hashChunk(crc, records, all);
    return crc;
  } finally {
    await view.close();
  }
}

/**
 * A record's header is as long as etcd's revision key, so it is overwritten with that key. All puts between two
 * tombstones are then hashed in one call, which is long enough for the CPU's instruction.
 */
function hashChunk(crc: number, records: Buffer, range: HashedRange): number {
  let hashedEnd = 0;
  let offset = 0;
  for (let end = 0; offset < records.length; offset = end) {
    end = recordEnd(records, offset);
    const main = recordMain(records, offset);
    if (main > range.revision) break;
    const isTombstone = recordIsTombstone(records, offset);
    writeEtcdRevision(records, { main, sub: recordSub(records, offset) }, offset);
    if (!isTombstone) continue;
    if (main === range.compactRevision) {
      // Older etcd versions remove this tombstone in the compaction and newer ones keep it. It is not hashed, so that
      // all versions agree.
      crc = crc32c(crc, records, hashedEnd, offset);
      hashedEnd = end;
    } else {
      crc = crc32c(crc, records, hashedEnd, recordPayloadStart(offset));
      // The mark follows the key. It takes the place of the last byte that was hashed.
      hashedEnd = recordPayloadStart(offset) - 1;
      records[hashedEnd] = tombstoneMark;
    }
  }
  return crc32c(crc, records, hashedEnd, offset);
}

/**
 * Skips the records at or below the compact revision that a reader at `range.revision` cannot see.
 * @returns 0 if the reader sees no key
 */
async function skipSuperseded(
  skipped: HistoryView,
  { index, slicer, range }: Omit<HashTarget, "history"> & { readonly range: HashedRange },
): Promise<number> {
  let [kept, skips] = [0, 0];
  for (let from: Key | undefined = ""; from !== undefined;) {
    const run = index.numbersFrom(from);
    for (const number of run.numbers) {
      // An entry that is not stale has no records to skip. It is only examined to learn whether any record is kept.
      if (kept > 0 && !isStale(number)) continue;
      const { older, skippedEnd, isKept } = examineKey(index.table, entryOf(number), { range, skipped });
      if (isKept) kept++;
      // A key may have millions of revisions. During a pause, its list can only be appended to.
      for (let place = 0; place < skippedEnd; place += 2) {
        const { main, sub } = olderRevision(older, place);
        skipped.skip(main, sub);
        if (++skips % skipsPerClockCheck === 0 && slicer.isDue) await slicer.pause();
      }
    }
    if (slicer.isDue) await slicer.pause();
    from = run.next;
  }
  return kept;
}

/** Finds the earlier revisions to skip, and skips a compacted tombstone itself. */
function examineKey(
  table: EntryTable,
  id: EntryId,
  { range, skipped }: { readonly range: HashedRange; readonly skipped: HistoryView },
): { readonly older: OlderList; readonly skippedEnd: number; readonly isKept: boolean } {
  const { revision, compactRevision, keepsTombstone } = range;
  const older = table.older(id) ?? [];
  const mod = table.mod(id);
  const isNewest = mod <= revision;
  const seen = isNewest ? older.length : olderAt(older, revision);
  if (seen < 0) return { older, skippedEnd: 0, isKept: false };
  const seenMain = isNewest ? mod : older.at(seen)!;
  const isTombstone = isNewest ? table.version(id) === 0 : olderIsTombstone(older, seen);
  if (isTombstone && seenMain <= compactRevision) {
    const sub = isNewest ? table.sub(id) : olderRevision(older, seen).sub;
    skipped.skip(seenMain, sub);
  }
  const skippedEnd = Math.min(seen, olderAt(older, compactRevision) + 2);
  return { older, skippedEnd, isKept: !isTombstone || (keepsTombstone && seenMain === revision) };
}

/** Maintenance.Hash omits these keys because they differ between members. `lineage` holds the time of a restore. */
const memberLocalKeys: ReadonlySet<string> = new Set(["consistent_index", "term", "lineage"]);

/** Computes the hash for Maintenance.Hash, which covers every bucket's name and key-values in order. */
export async function hashBuckets(snapshot: BackendSnapshot, slicer: Slicer): Promise<number> {
  let crc = 0;
  for (const bucket of buckets) {
    crc = crc32c(crc, Buffer.from(bucket));
    for await (const chunk of bucket === "key" ? revisionEntries(snapshot.records()) : snapshot.entries(bucket)) {
      for (const { key, value } of chunk) {
        if (bucket === "meta" && memberLocalKeys.has(key.toString("latin1"))) continue;
        crc = crc32c(crc32c(crc, key), value);
      }
      if (slicer.isDue) await slicer.pause();
    }
  }
  return crc;
}

// The rest of this file computes the same HashKV from the `key` bucket of a bbolt file, without opening a store.

interface Pair {
  readonly key: Buffer;
  readonly value: Buffer;
}

export interface HashSource {
  /** Iterates over bucket `key` from its beginning, with the same key-values at every call. */
  pairs(): AsyncIterable<readonly Pair[]>;
  /** Reads from bucket `meta`. */
  meta(key: Buffer): Buffer | undefined;
}

interface RevisionRecord extends Revision {
  readonly isTombstone: boolean;
}

/**
 * Hash of the history up to `revision` (0: the newest). Keys are held in memory, values are not.
 * @throws {RevisionPairError} if a key-value is malformed
 * @throws {CompactedError | FutureRevisionError} if the revision is compacted, or does not exist yet
 */
export async function hashRevisionEntries(source: HashSource, revision: number): Promise<KeyValueHash> {
  const compactRevision = readCompactRevision(source);
  const { lastMain, seen } = await indexRecords(source, compactRevision > 0 ? revision || Number.POSITIVE_INFINITY : 0);
  const currentRevision = Math.max(lastMain, compactRevision, emptyStoreRevision);
  const hashRevision = revision === 0 ? currentRevision : revision;
  if (hashRevision < compactRevision) throw new CompactedError(hashRevision, compactRevision);
  if (hashRevision > currentRevision) throw new FutureRevisionError(hashRevision, currentRevision);
  let hash = crc32c(0, Buffer.from("key"));
  for await (const pairs of source.pairs()) {
    for (const { key, value } of pairs) {
      const record = parseRevisionKey(key);
      if (record.main > hashRevision) break;
      if (record.main <= compactRevision) {
        // Older etcd versions remove this tombstone in the compaction and newer ones keep it. It is not hashed, so that
        // all versions agree.
        if (record.isTombstone && record.main === compactRevision) continue;
        if (seen.alive > 0 && !isKept(seen, decodeKey(key, value, record), record)) continue;
      }
      hash = crc32c(crc32c(hash, key), value);
    }
  }
  return { hash, hashRevision, compactRevision, currentRevision };
}

function readCompactRevision({ meta }: HashSource): number {
  const revisions = [scheduledCompactKey, finishedCompactKey].map((key) => {
    const value = meta(key);
    if (value === undefined) return neverCompacted;
    const revision = readEtcdRevision(value);
    if (revision === undefined) throw new RevisionPairError("its value is not a revision", key);
    return revision.main;
  });
  return Math.max(...revisions);
}

/**
 * Indexes the records up to a revision. It uses a `KeyIndex` because a `Map` holds at most 2^24 keys, and slows down
 * V8's garbage collector long before that.
 */
async function indexRecords({ pairs }: HashSource, revision: number): Promise<{ lastMain: number; seen: KeyIndex }> {
  const seen = new KeyIndex();
  let last: Revision = { main: 0, sub: -1 };
  for await (const some of pairs()) {
    for (const { key, value } of some) {
      const record = parseRevisionKey(key);
      if (compareRevisions(record, last) <= 0) {
        throw new RevisionPairError("its revision is not greater than the previous one", key);
      }
      last = record;
      const { main, sub, isTombstone } = record;
      if (main > revision) continue;
      const made = { created: 0, version: isTombstone ? 0 : 1 };
      seen.record(decodeKey(key, value, record), { page: 0, offset: 0, main, sub }, made);
    }
  }
  return { lastMain: last.main, seen };
}

/** Whether the record is the newest one of a key that exists. */
function isKept(seen: KeyIndex, key: Key, { main, sub }: Revision): boolean {
  const id = seen.find(key)!;
  return seen.table.version(id) > 0 && seen.table.isAt(id, main, sub);
}

function parseRevisionKey(key: Buffer): RevisionRecord {
  const isTombstone = key.length === etcdRevisionBytes + 1 && key.at(-1) === tombstoneMark;
  const revision = readEtcdRevision(isTombstone ? key.subarray(0, etcdRevisionBytes) : key);
  if (revision === undefined) throw new RevisionPairError("its key is not a revision", key);
  return { main: revision.main, sub: revision.sub, isTombstone };
}

function decodeKey(key: Buffer, value: Buffer, { isTombstone }: RevisionRecord): string {
  if (value.length === 0 && !isTombstone) return "";
  const payload = { bytes: value, start: 0, end: value.length };
  const name = isTombstone ? readTombstone(payload) : readPutHead(payload)?.key;
  if (name === undefined) throw new RevisionPairError("its value is not a KeyValue", key);
  return name;
}
