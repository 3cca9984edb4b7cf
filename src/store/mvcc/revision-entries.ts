// etcd's bucket `key`, which has one key-value per record, converted from and to the records of the history:
//
//   main u64 BE, `_`, sub u64 BE, and `t` for a tombstone   an encoded mvccpb.KeyValue; for a tombstone only the key
import { freeMemory } from "../../platform/base/index.ts";
import {
  type BucketEntry,
  type Revision,
  recordEnd,
  recordHeaderBytes,
  recordIsTombstone,
  recordMain,
  recordPayloadStart,
  recordSub,
  writeRecordHeader,
} from "../backend/index.ts";
import { RevisionPairError } from "./errors.ts";
import { isBlank, type RecordHead, readDeletion, readPut } from "./key-value.ts";
import { finishedCompactKey, scheduledCompactKey } from "./load.ts";
import {
  compareRevisions,
  emptyStoreRevision,
  etcdRevisionBytes,
  neverCompacted,
  readEtcdRevision,
  tombstoneMark,
  writeEtcdRevision,
} from "./revision.ts";

/** Chunks of whole records, each with memory of its own: see `HistoryView.records`. */
type Records = AsyncIterable<Buffer>;

/** Imported records are passed on in chunks of this size. */
const importChunkBytes = 256 << 10;

/** The key-values of etcd's `key` bucket, in order. The values are valid until the next chunk is requested. */
export async function* revisionEntries(records: Records): AsyncGenerator<readonly BucketEntry[]> {
  for await (const chunk of freedAfterUse(records)) yield toEntries(chunk);
}

/** Yields alternating key and value lengths for `revisionEntries`. Each array is overwritten by the next one. */
export async function* revisionEntrySizes(records: Records): AsyncGenerator<Uint32Array> {
  let sizes = new Uint32Array(0);
  for await (const chunk of freedAfterUse(records)) {
    const lengthMax = 2 * Math.floor(chunk.length / recordHeaderBytes);
    if (sizes.length < lengthMax) sizes = new Uint32Array(lengthMax);
    yield sizes.subarray(0, writeSizes(chunk, sizes));
  }
}

/** Frees each chunk's memory when the next one is requested, so that a scan causes no garbage collections. */
export async function* freedAfterUse(records: Records): AsyncGenerator<Buffer, void> {
  for await (const chunk of records) {
    yield chunk;
    freeMemory(chunk.buffer);
  }
}

function toEntries(records: Buffer): BucketEntry[] {
  const pairs: BucketEntry[] = [];
  let end = 0;
  for (let offset = 0; offset < records.length; offset = end) {
    end = recordEnd(records, offset);
    const revision = { main: recordMain(records, offset), sub: recordSub(records, offset) };
    const isTombstone = recordIsTombstone(records, offset);
    const key = Buffer.allocUnsafe(etcdRevisionBytes + (isTombstone ? 1 : 0));
    writeEtcdRevision(key, revision, 0);
    if (isTombstone) key[etcdRevisionBytes] = tombstoneMark;
    pairs.push({ key, value: records.subarray(recordPayloadStart(offset), end) });
  }
  return pairs;
}

/** Returns how many numbers were written. */
function writeSizes(records: Buffer, into: Uint32Array): number {
  let count = 0;
  let end = 0;
  for (let offset = 0; offset < records.length; offset = end) {
    end = recordEnd(records, offset);
    into[count++] = etcdRevisionBytes + (recordIsTombstone(records, offset) ? 1 : 0);
    into[count++] = end - recordPayloadStart(offset);
  }
  return count;
}

/** Converts the key-values of etcd's `key` bucket to records, which `openStore` then reads. */
interface RevisionImporter {
  /**
   * Key-values must come in key order. Their bytes are copied.
   * @throws {RevisionPairError} if the key-value is malformed or out of sequence
   */
  add(key: Buffer, value: Buffer): void;
  /** Passes the remaining records on. */
  end(): void;
}

interface RevisionImporterOptions {
  /** Receives whole records in order: see `HistoryLog.appendBlocks`. */
  append(records: Buffer): void;
  /** Reads from bucket `meta` of the source. */
  meta(key: Buffer): Buffer | undefined;
}

/** @throws {RevisionPairError} if a compact revision in `meta` is invalid */
export function createRevisionImporter(options: RevisionImporterOptions): RevisionImporter {
  const { append, meta } = options;
  const revisions = [scheduledCompactKey, finishedCompactKey].map((key) => {
    const value = meta(key);
    if (value === undefined) return neverCompacted;
    const revision = readEtcdRevision(value);
    if (revision === undefined) throw new RevisionPairError("its value is not a revision", key);
    return revision.main;
  });
  return new ChunkImporter(append, Math.max(...revisions));
}

class ChunkImporter implements RevisionImporter {
  readonly #append: (records: Buffer) => void;
  /** Gaps in the history are allowed up to this revision, because compaction removes records. */
  readonly #compactRevision: number;
  /** Only the validity of a record matters, so this is never read. */
  readonly #head: RecordHead = { keyStart: 0, keyEnd: 0, created: 0, version: 0, isLeased: false };
  #slab = Buffer.alloc(0);
  #length = 0;
  #last: Revision = { main: 0, sub: -1 };

  constructor(append: (records: Buffer) => void, compactRevision: number) {
    this.#append = append;
    this.#compactRevision = compactRevision;
  }

  add(key: Buffer, value: Buffer): void {
    const isTombstone = key.length === etcdRevisionBytes + 1 && key.at(-1) === tombstoneMark;
    const revision = readEtcdRevision(isTombstone ? key.subarray(0, etcdRevisionBytes) : key);
    if (revision === undefined) throw new RevisionPairError("its key is not a revision", key);
    this.#checkOrder(key, revision);
    if (!this.#isRecord(value, revision, isTombstone)) {
      throw new RevisionPairError("its value is not a KeyValue of that revision", key);
    }
    this.#last = revision;
    const recordBytes = recordHeaderBytes + value.length;
    if (this.#length + recordBytes > this.#slab.length) this.#begin(recordBytes);
    const at = this.#length;
    writeRecordHeader(this.#slab, at, { main: revision.main, sub: revision.sub, isTombstone, length: value.length });
    this.#slab.set(value, at + recordHeaderBytes);
    this.#length += recordBytes;
  }

  /** Every revision above the compact revision has at least one record, and none may be missing. */
  #checkOrder(key: Buffer, revision: Revision): void {
    const last = this.#last;
    if (compareRevisions(revision, last) <= 0) {
      throw new RevisionPairError("its revision is not greater than the previous one", key);
    }
    if (revision.main === last.main || revision.main <= this.#compactRevision) return;
    const before = Math.max(last.main, this.#compactRevision, emptyStoreRevision);
    if (revision.main !== before + 1) {
      throw new RevisionPairError(`revision ${before + 1} is missing before it`, key);
    }
  }

  #begin(recordBytes: number): void {
    this.end();
    this.#slab = Buffer.allocUnsafeSlow(Math.max(importChunkBytes, recordBytes));
  }

  #isRecord(value: Buffer, revision: Revision, isTombstone: boolean): boolean {
    const payload = { bytes: value, start: 0, end: value.length };
    if (isTombstone) return readDeletion(payload, this.#head);
    if (isBlank(payload, revision.main, this.#compactRevision)) return true;
    return readPut(payload, this.#head) === revision.main;
  }

  end(): void {
    if (this.#length === 0) return;
    this.#append(this.#slab.subarray(0, this.#length));
    this.#slab = Buffer.alloc(0);
    this.#length = 0;
  }
}
