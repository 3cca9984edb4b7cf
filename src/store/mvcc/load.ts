import type { Clock } from "../../platform/base/index.ts";
import { Slicer } from "../../platform/base/index.ts";
import type { Backend } from "../backend/index.ts";
import { CollectedRecord } from "./entry-table.ts";
import { CorruptPageError, IndexImageError } from "./errors.ts";
import type { History } from "./history.ts";
import { type ImageRead, readIndexImage } from "./index-image.ts";
import { KeyBatch } from "./key-batch.ts";
import type { KeyIndex } from "./key-index.ts";
import { isBlank, readDeletion, readPut } from "./key-value.ts";
import {
  checkPage,
  Page,
  pageKey,
  recordEnd,
  recordIsTombstone,
  recordMain,
  recordPayloadStart,
  recordSub,
} from "./page.ts";
import type { PageCache } from "./page-cache.ts";
import { compareRevisions, emptyStoreRevision, neverCompacted, type Revision, readEtcdRevision } from "./revision.ts";
import { restoreIndex } from "./saved-index.ts";
import type { LoadProgress, Payload } from "./store-contract.ts";

export const scheduledCompactKey = Buffer.from("scheduledCompactRev");
export const finishedCompactKey = Buffer.from("finishedCompactRev");

/** Load progress is reported once per this many records. */
const progressRecords = 100_000;

export interface LoadTarget {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly cache: PageCache;
  readonly index: KeyIndex;
  readonly history: History;
  readonly onProgress: (progress: LoadProgress) => void;
}

export interface Loaded {
  readonly currentRevision: number;
  readonly compactRevision: number;
  /** Revision of the last finished compaction; lower than `compactRevision` if one is unfinished. */
  readonly finishedRevision: number;
}

/**
 * Rebuilds the index from the pages or, if an index image is given, from the image and the pages after its boundary.
 * @throws {CorruptPageError} if a page is corrupt, or the history has a gap above the compact revision
 * @throws {IndexImageError}
 */
export async function load(target: LoadTarget, image?: Buffer): Promise<Loaded> {
  const { finishedRevision, compactRevision } = await readCompactRevisions(target.backend);
  const slicer = new Slicer(target.clock);
  const read = image === undefined ? undefined : await readIndexImage(image, { ...target, slicer });
  const isMatching =
    read === undefined || (read.compactRevision === compactRevision && finishedRevision === compactRevision);
  if (!isMatching) throw new IndexImageError("the store is compacted at a different revision");
  const recordCollector = new RecordCollector(target.index, { compactRevision, from: read?.boundary });
  const from = read === undefined ? {} : { from: pageKey(read.boundary) };
  let reported = 0;
  target.cache.isFilling = true;
  for await (const chunk of readAhead(target.backend.entries("key", from))) {
    for (const { key, value } of chunk) {
      const first = checkPage(key, value);
      const page = new Page(first, value, { byteLength: value.length, isStored: true });
      target.history.register(page);
      recordCollector.addPage(page, key);
      target.history.adopt(page);
      if (slicer.isDue) await slicer.pause();
    }
    if (recordCollector.batch.isFull) await target.index.recordAll(recordCollector.batch, slicer);
    if (recordCollector.records - reported >= progressRecords) {
      reported = recordCollector.records;
      target.onProgress({ records: reported, bytes: target.history.bytes });
    }
  }
  await target.index.recordAll(recordCollector.batch, slicer);
  target.cache.isFilling = false;
  if (read !== undefined) checkComplete(read, { gatherer: recordCollector, index: target.index });
  await reopenTail(target);
  target.onProgress({ records: recordCollector.records, bytes: target.history.bytes });
  const currentRevision = Math.max(recordCollector.lastMain, compactRevision, emptyStoreRevision);
  return { currentRevision, compactRevision, finishedRevision };
}

/**
 * Restores the index saved by `Store.saveIndex`; pages are read on demand.
 * @throws {IndexImageError | CorruptPageError}
 */
export async function loadSaved(target: LoadTarget, blocks: readonly Buffer[]): Promise<Loaded> {
  const stored = await readCompactRevisions(target.backend);
  const slicer = new Slicer(target.clock);
  const saved = await restoreIndex(blocks, { ...target, slicer });
  const isMatching =
    saved.compactRevision === stored.compactRevision && stored.finishedRevision === stored.compactRevision;
  if (!isMatching) throw new IndexImageError("the store is compacted at a different revision");
  return { ...saved, finishedRevision: stored.finishedRevision };
}

async function readCompactRevisions(backend: Backend): Promise<Pick<Loaded, "compactRevision" | "finishedRevision">> {
  const finishedRevision = await readCompactRevision(backend, finishedCompactKey);
  const scheduled = await readCompactRevision(backend, scheduledCompactKey);
  return { finishedRevision, compactRevision: Math.max(finishedRevision, scheduled) };
}

/** @throws {IndexImageError} */
function checkComplete(
  { boundary, currentRevision, passed }: ImageRead,
  { gatherer: recordCollector, index: { table } }: { readonly gatherer: RecordCollector; readonly index: KeyIndex },
): void {
  if (recordCollector.lastMain !== currentRevision) {
    throw new IndexImageError(
      `it is for revision ${currentRevision}, but the pages end at ${recordCollector.lastMain}`,
    );
  }
  for (const id of passed) {
    const newest = { main: table.mod(id), sub: table.sub(id) };
    if (compareRevisions(newest, boundary) >= 0) continue;
    throw new IndexImageError("a key's newest record is missing from the pages");
  }
}

async function readCompactRevision(backend: Backend, key: Buffer): Promise<number> {
  const bytes = await backend.get("meta", key);
  if (bytes === undefined) return neverCompacted;
  const revision = readEtcdRevision(bytes)?.main;
  if (revision === undefined) {
    throw new CorruptPageError("not a 17-byte revision", { bucket: "meta", key });
  }
  return revision;
}

async function reopenTail({ cache, history, index }: LoadTarget): Promise<void> {
  const parts = history.tailParts();
  if (parts.length === 0) return;
  const lease = await cache.load(parts);
  const page = history.reopenTail(parts);
  lease.release();
  const bytes = page.bytes!;
  for (let offset = 0; offset < page.byteLength; offset = recordEnd(bytes, offset)) {
    const payload = { bytes, start: recordPayloadStart(offset), end: recordEnd(bytes, offset) };
    const id = index.findPayload(payload)!;
    // The index refers only to a key's newest record by position.
    const isNewest = index.table.isAt(id, recordMain(bytes, offset), recordSub(bytes, offset));
    if (isNewest) index.table.move(id, page, offset);
  }
}

/** Iterates over the same items, fetching the next one while the current one is processed. */
async function* readAhead<T>(source: AsyncIterable<T>): AsyncGenerator<T> {
  const items = source[Symbol.asyncIterator]();
  try {
    for (let next = items.next(); ; ) {
      const item = await next;
      if (item.done === true) return;
      next = items.next();
      // A consumer that stops early must not cause an unhandled rejection.
      next.catch(() => undefined);
      yield item.value;
    }
  } finally {
    await items.return?.();
  }
}

/** Reads the records of pages, in order, for the index. */
class RecordCollector {
  readonly #index: KeyIndex;
  readonly #compactRevision: number;
  /** Records collected since the index consumed the last batch. */
  readonly batch = new KeyBatch();
  lastMain = 0;
  lastSub = 0;
  records = 0;

  /** @param from all records before this one are already in the index. @default the index is empty */
  constructor(
    index: KeyIndex,
    { compactRevision, from }: { readonly compactRevision: number; readonly from: Revision | undefined },
  ) {
    this.#index = index;
    this.#compactRevision = compactRevision;
    if (from === undefined) return;
    this.lastMain = from.sub > 0 ? from.main : from.main - 1;
    this.lastSub = from.sub > 0 ? from.sub - 1 : Number.POSITIVE_INFINITY;
  }

  /** @param key the page's key, for errors. @throws {CorruptPageError} */
  addPage(page: Page, key: Buffer): void {
    const bytes = page.bytes!;
    const record = new CollectedRecord(page);
    for (let offset = 0, end = 0; offset < page.byteLength; offset = end) {
      end = recordEnd(bytes, offset);
      record.offset = offset;
      record.main = recordMain(bytes, offset);
      record.sub = recordSub(bytes, offset);
      const reason = this.#checkOrder(record.main, record.sub);
      if (reason !== undefined) throw new CorruptPageError(reason, { bucket: "key", key });
      if (!this.#readHead({ bytes, start: recordPayloadStart(offset), end }, record)) {
        const place = { bucket: "key", key };
        throw new CorruptPageError(`the payload at offset ${offset} is not a KeyValue`, place);
      }
      this.#index.gather(record, this.batch);
      this.records++;
    }
  }

  /** Every revision above the compact revision has at least one record, and none may be missing. */
  #checkOrder(main: number, sub: number): string | undefined {
    const { lastMain, lastSub } = this;
    this.lastMain = main;
    this.lastSub = sub;
    if (main < lastMain || (main === lastMain && sub <= lastSub)) return "pages overlap";
    if (main === lastMain || main <= this.#compactRevision) return undefined;
    const before = Math.max(lastMain, this.#compactRevision, emptyStoreRevision);
    if (main === before + 1) return undefined;
    return `the history has a gap between revisions ${before} and ${main}`;
  }

  #readHead(payload: Payload, record: CollectedRecord): boolean {
    const { main, offset } = record;
    if (recordIsTombstone(payload.bytes, offset)) return readDeletion(payload, record);
    if (!isBlank(payload, main, this.#compactRevision)) return readPut(payload, record) === main;
    record.keyStart = payload.start;
    record.keyEnd = payload.start;
    record.created = main;
    record.version = 1;
    return true;
  }
}
