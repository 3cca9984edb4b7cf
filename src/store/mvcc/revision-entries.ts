// etcd's bucket `key`, which has one key-value per record, converted from the pages in the backend's bucket `key`:
//
//   main u64 BE, `_`, sub u64 BE, and `t` for a tombstone   an encoded mvccpb.KeyValue; for a tombstone only the key
import type { Backend, BucketEntry } from "../backend/index.ts";
import { CorruptPageError, RevisionPairError } from "./errors.ts";
import { isBlank, readPutHead, readTombstone } from "./key-value.ts";
import { finishedCompactKey, scheduledCompactKey } from "./load.ts";
import {
  checkPage,
  pageBytesMax,
  pageKey,
  recordEnd,
  recordHeaderBytes,
  recordIsTombstone,
  recordMain,
  recordPayloadStart,
  recordSub,
  writeRecordHeader,
} from "./page.ts";
import {
  compareRevisions,
  emptyStoreRevision,
  etcdRevisionBytes,
  neverCompacted,
  type Revision,
  readEtcdRevision,
  tombstoneMark,
  writeEtcdRevision,
} from "./revision.ts";

type Pages = AsyncIterable<readonly BucketEntry[]>;

/**
 * The key-values of etcd's `key` bucket, in order, one page at a time. The values are views of the pages.
 * @param pages bucket `key` of a backend, complete and consistent
 * @throws {CorruptPageError}
 */
export async function* revisionEntries(pages: Pages): AsyncGenerator<readonly BucketEntry[]> {
  for await (const page of checkedPages(pages)) yield pageEntries(page);
}

/**
 * Key length and value length of each of those key-values in sequence; overwritten by the next batch.
 * @throws {CorruptPageError}
 */
export async function* revisionEntrySizes(pages: Pages): AsyncGenerator<Uint32Array> {
  let sizes = new Uint32Array(0);
  for await (const page of checkedPages(pages)) {
    const lengthMax = 2 * Math.floor(page.length / recordHeaderBytes);
    if (sizes.length < lengthMax) sizes = new Uint32Array(lengthMax);
    yield sizes.subarray(0, writeSizes(page, sizes));
  }
}

async function* checkedPages(pages: Pages): AsyncGenerator<Buffer> {
  let last: Revision | undefined;
  for await (const chunk of pages) {
    for (const { key, value } of chunk) {
      const first = checkPage(key, value);
      if (last !== undefined && compareRevisions(first, last) <= 0) {
        throw new CorruptPageError("pages overlap", { bucket: "key", key });
      }
      last = lastRevision(value);
      yield value;
    }
  }
}

function lastRevision(page: Buffer): Revision {
  let last = 0;
  for (let offset = 0; offset < page.length; offset = recordEnd(page, offset)) last = offset;
  return { main: recordMain(page, last), sub: recordSub(page, last) };
}

function pageEntries(page: Buffer): BucketEntry[] {
  const pairs: BucketEntry[] = [];
  let end = 0;
  for (let offset = 0; offset < page.length; offset = end) {
    end = recordEnd(page, offset);
    const revision = { main: recordMain(page, offset), sub: recordSub(page, offset) };
    const isTombstone = recordIsTombstone(page, offset);
    const key = Buffer.allocUnsafe(etcdRevisionBytes + (isTombstone ? 1 : 0));
    writeEtcdRevision(key, revision, 0);
    if (isTombstone) key[etcdRevisionBytes] = tombstoneMark;
    pairs.push({ key, value: page.subarray(recordPayloadStart(offset), end) });
  }
  return pairs;
}

/** Returns how many numbers were written. */
function writeSizes(page: Buffer, into: Uint32Array): number {
  let count = 0;
  let end = 0;
  for (let offset = 0; offset < page.length; offset = end) {
    end = recordEnd(page, offset);
    into[count++] = etcdRevisionBytes + (recordIsTombstone(page, offset) ? 1 : 0);
    into[count++] = end - recordPayloadStart(offset);
  }
  return count;
}

/** Converts the key-values of etcd's `key` bucket to pages, which `openStore` then reads. */
interface RevisionImporter {
  /**
   * Key-values must come in key order. Their bytes are copied.
   * @throws {RevisionPairError} if the key-value is malformed or out of sequence
   */
  add(key: Buffer, value: Buffer): void;
  /** Passes the remaining records to the backend. */
  end(): void;
}

interface RevisionImporterOptions {
  /** An empty backend; or, if key-values are only to be checked, anything that ignores the pages. */
  readonly backend: Pick<Backend, "put">;
  /** Reads from bucket `meta` of the source. */
  meta(key: Buffer): Buffer | undefined;
}

/** @throws {RevisionPairError} if a compact revision in `meta` is invalid */
export function createRevisionImporter(options: RevisionImporterOptions): RevisionImporter {
  const { backend, meta } = options;
  const revisions = [scheduledCompactKey, finishedCompactKey].map((key) => {
    const value = meta(key);
    if (value === undefined) return neverCompacted;
    const revision = readEtcdRevision(value);
    if (revision === undefined) throw new RevisionPairError("its value is not a revision", key);
    return revision.main;
  });
  return new PagingImporter(backend, Math.max(...revisions));
}

class PagingImporter implements RevisionImporter {
  readonly #backend: Pick<Backend, "put">;
  /** Revisions up to this one may be missing. */
  readonly #compactRevision: number;
  #slab = Buffer.alloc(0);
  #length = 0;
  #first: Revision = { main: 0, sub: 0 };
  #last: Revision = { main: 0, sub: -1 };

  constructor(backend: Pick<Backend, "put">, compactRevision: number) {
    this.#backend = backend;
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
    if (this.#length + recordBytes > this.#slab.length) this.#begin(revision, recordBytes);
    const at = this.#length;
    writeRecordHeader(this.#slab, at, { ...revision, isTombstone, length: value.length });
    value.copy(this.#slab, at + recordHeaderBytes);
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

  #begin(first: Revision, recordBytes: number): void {
    this.end();
    this.#first = first;
    this.#slab = Buffer.allocUnsafeSlow(Math.max(pageBytesMax, recordBytes));
  }

  #isRecord(value: Buffer, revision: Revision, isTombstone: boolean): boolean {
    const payload = { bytes: value, start: 0, end: value.length };
    if (isTombstone) return readTombstone(payload) !== undefined;
    if (isBlank(payload, revision.main, this.#compactRevision)) return true;
    return readPutHead(payload)?.modRevision === revision.main;
  }

  end(): void {
    if (this.#length === 0) return;
    this.#backend.put("key", pageKey(this.#first), this.#slab.subarray(0, this.#length));
    this.#slab = Buffer.alloc(0);
    this.#length = 0;
  }
}
