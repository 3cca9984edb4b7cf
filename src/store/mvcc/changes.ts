import { recordEnd, recordIsTombstone, recordMain, recordPayloadStart, recordSub } from "../backend/index.ts";
import { CompactedError } from "./errors.ts";
import type { History } from "./history.ts";
import { payloadKey, readCreateRevision } from "./key-value.ts";
import { findRecord, type PageRef } from "./page.ts";
import type { MissingPages, View } from "./range.ts";
import { RevisionMerge } from "./revision-merge.ts";
import type { Change, ChangesFound, ChangesLimits, ChangesQuery } from "./store-contract.ts";

/** The number of bytes to read ahead when a reader of the history needs an evicted page. */
const readAheadBytes = 512 * 1024;

/** Fixed cost of reading a change, expressed in payload bytes. */
const changeOverheadBytes = 256;

/** The change recorded at this offset. */
export function changeAt(bytes: Buffer, offset: number): Change {
  const main = recordMain(bytes, offset);
  const start = recordPayloadStart(offset);
  const payload = { bytes, start, end: recordEnd(bytes, offset) };
  const isDelete = recordIsTombstone(bytes, offset);
  return {
    kind: isDelete ? "delete" : "put",
    key: payloadKey(payload),
    main,
    sub: recordSub(bytes, offset),
    isCreate: !isDelete && readCreateRevision(payload) === main,
    payload,
  };
}

/** Collects the changes of whole revisions, up to the limits. */
class ChangeCollector {
  readonly changes: Change[] = [];
  readonly #currentRevision: number;
  readonly #limits: ChangesLimits;
  #revisions = 0;
  #bytes = 0;
  #last = -1;
  /** These record the state at the start of the last revision, so that it can be dropped. */
  #bytesBefore = 0;
  #changesBefore = 0;

  constructor({ currentRevision }: View, limits: ChangesLimits) {
    this.#currentRevision = currentRevision;
    this.#limits = limits;
  }

  /** Whether a change of this revision may be added. Call it before each `add`. */
  admits(main: number): boolean {
    const { revisionsMax, bytesMax, revisionBytesMax = Number.POSITIVE_INFINITY } = this.#limits;
    if (main === this.#last) return this.#bytes - this.#bytesBefore <= revisionBytesMax;
    // This revision is still being written and incomplete.
    if (main > this.#currentRevision) return false;
    if (this.#revisions >= revisionsMax || (this.#revisions > 0 && this.#bytes >= bytesMax)) return false;
    this.#revisions++;
    this.#last = main;
    this.#bytesBefore = this.#bytes;
    this.#changesBefore = this.changes.length;
    return true;
  }

  add(change: Change): void {
    this.changes.push(change);
    this.#bytes += changeOverheadBytes + change.payload.end - change.payload.start;
  }

  /** The result with the changes below this revision, which must be the last admitted one or a later one. */
  endBefore(next: number): ChangesFound {
    if (next === this.#last) this.changes.length = this.#changesBefore;
    return { kind: "found", changes: this.changes, next };
  }
}

/** Scans the history. @throws {CompactedError} */
export function readChanges(view: View, from: number, limits: ChangesLimits): ChangesFound | MissingPages {
  if (from < view.compactRevision) throw new CompactedError(from, view.compactRevision);
  const { history } = view;
  const collector = new ChangeCollector(view, limits);
  for (let ref = history.findPage(from, 0); ref !== undefined; ref = history.pageAfter(ref)) {
    const page = history.cache.get(ref);
    if (page === undefined) return stopAtMissing(history, ref, { from, collector });
    const { bytes } = page;
    for (
      let offset = findRecord(page, { main: from, sub: 0 });
      offset < page.byteLength;
      offset = recordEnd(bytes, offset)
    ) {
      const main = recordMain(bytes, offset);
      // A transaction at the compact revision may have superseded its own records, which are still in the page.
      if (main === view.compactRevision && history.isRemoved(main, recordSub(bytes, offset))) continue;
      if (!collector.admits(main)) return collector.endBefore(main);
      collector.add(changeAt(bytes, offset));
    }
  }
  return collector.endBefore(view.currentRevision + 1);
}

/** See `Store.changesOf`. @throws {CompactedError} */
export function lookUpChanges(
  view: View,
  query: ChangesQuery,
  limits: ChangesLimits,
): ChangesFound | MissingPages | undefined {
  const { index, history } = view;
  const { from } = query;
  if (from < view.compactRevision) throw new CompactedError(from, view.compactRevision);
  const ids = index.findChanged(query);
  if (ids === undefined) return undefined;
  const revisions = new RevisionMerge(index.table, { ids, from });
  const collector = new ChangeCollector(view, limits);
  /** The pages of the last revision must be in memory together, so they count towards its size. */
  let last = { main: 0, pages: [] as PageRef[], bytes: 0 };
  for (let at = revisions.next(); at !== undefined; at = revisions.next()) {
    const { main } = at;
    if (main !== last.main) last = { main, pages: [], bytes: 0 };
    const isLarge = last.bytes > (limits.revisionBytesMax ?? Number.POSITIVE_INFINITY);
    if (isLarge || !collector.admits(main)) return collector.endBefore(main);
    const ref = history.findPage(main, at.sub)!;
    const page = history.cache.get(ref);
    if (page === undefined) {
      const found = collector.endBefore(main);
      if (found.changes.length > 0) return found;
      return { kind: "missing", pages: [...last.pages, ...listMissing(history, { first: ref, revisions })] };
    }
    if (ref !== last.pages.at(-1)) {
      last.pages.push(ref);
      last.bytes += page.byteLength;
    }
    collector.add(changeAt(page.bytes, findRecord(page, at)));
  }
  return collector.endBefore(view.currentRevision + 1);
}

/** Reads ahead: lists `first`, and the missing pages of the next revisions. */
function listMissing(
  history: History,
  { first, revisions }: { readonly first: PageRef; readonly revisions: RevisionMerge },
): PageRef[] {
  const pages = [first];
  for (let bytes = history.sizeOf(first); bytes < readAheadBytes; bytes += changeOverheadBytes) {
    const at = revisions.next();
    if (at === undefined) break;
    const ref = history.findPage(at.main, at.sub)!;
    if (ref === pages.at(-1) || history.cache.get(ref) !== undefined) continue;
    pages.push(ref);
    bytes += history.sizeOf(ref);
  }
  return pages;
}

/**
 * Ends a read that has reached a page that is not in memory. Returns the revisions that are known to be complete, or
 * the pages to load if there are none. The last revision read is omitted, as it may continue on that page.
 */
function stopAtMissing(
  history: History,
  missing: PageRef,
  { from, collector }: { readonly from: number; readonly collector: ChangeCollector },
): ChangesFound | MissingPages {
  const found = collector.endBefore(collector.changes.at(-1)?.main ?? from);
  if (found.changes.length > 0) return found;
  // The next attempt needs the pages before the missing one again.
  const first = history.findPage(from, 0)!;
  return { kind: "missing", pages: pagesFrom(history, first, { readAheadFrom: missing, bytes: readAheadBytes }) };
}

/** Lists the pages from `first` to `readAheadFrom`, and continues until it has read ahead by at least `bytes`. */
export function pagesFrom(
  history: History,
  first: PageRef,
  { readAheadFrom, bytes }: { readonly readAheadFrom: PageRef; readonly bytes: number },
): PageRef[] {
  const pages: PageRef[] = [];
  let ref: PageRef | undefined = first;
  for (; ref !== readAheadFrom; ref = history.pageAfter(ref!)) pages.push(ref!);
  for (let left = bytes; ref !== undefined && left > 0; ref = history.pageAfter(ref)) {
    pages.push(ref);
    left -= history.cache.get(ref)?.byteLength ?? history.sizeOf(ref);
  }
  return pages;
}
