import { recordEnd, recordIsTombstone, recordMain, recordPayloadStart, recordSub } from "../backend/index.ts";
import { CompactedError } from "./errors.ts";
import type { History } from "./history.ts";
import { payloadKey, readCreateRevision } from "./key-value.ts";
import { findRecord, type PageRef } from "./page.ts";
import type { MissingPages, View } from "./range.ts";
import type { Change, ChangesFound, ChangesLimits } from "./store-contract.ts";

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

/** @throws {CompactedError} */
export function readChanges(view: View, from: number, limits: ChangesLimits): ChangesFound | MissingPages {
  if (from < view.compactRevision) throw new CompactedError(from, view.compactRevision);
  const { history } = view;
  const changes: Change[] = [];
  let revisions = 0;
  let bytesRead = 0;
  let last = -1;
  /** These record the state at the start of the current revision, so that it can be dropped if it is too large. */
  let bytesBefore = 0;
  let changesBefore = 0;
  const { revisionBytesMax = Number.POSITIVE_INFINITY } = limits;
  for (let ref = history.findPage(from, 0); ref !== undefined; ref = history.pageAfter(ref)) {
    const page = history.cache.get(ref);
    if (page === undefined) return stopAtMissing(history, ref, changes);
    const { bytes } = page;
    for (
      let offset = findRecord(page, { main: from, sub: 0 });
      offset < page.byteLength;
      offset = recordEnd(bytes, offset)
    ) {
      const main = recordMain(bytes, offset);
      // A transaction at the compact revision may have superseded its own records, which are still in the page.
      if (main === view.compactRevision && history.isRemoved(main, recordSub(bytes, offset))) continue;
      if (main !== last) {
        // This revision is still being written and incomplete.
        if (main > view.currentRevision) return { kind: "found", changes, next: main };
        if (revisions >= limits.revisionsMax || (revisions > 0 && bytesRead >= limits.bytesMax)) {
          return { kind: "found", changes, next: main };
        }
        revisions++;
        last = main;
        bytesBefore = bytesRead;
        changesBefore = changes.length;
      } else if (bytesRead - bytesBefore > revisionBytesMax) {
        return { kind: "found", changes: changes.slice(0, changesBefore), next: main };
      }
      const change = changeAt(bytes, offset);
      changes.push(change);
      bytesRead += changeOverheadBytes + change.payload.end - change.payload.start;
    }
  }
  return { kind: "found", changes, next: view.currentRevision + 1 };
}

/**
 * Ends a read that has reached a page that is not in memory. Returns the revisions that are known to be complete, or
 * the pages to load if there are none. The last revision read is omitted, as it may continue on that page.
 */
function stopAtMissing(history: History, missing: PageRef, changes: readonly Change[]): ChangesFound | MissingPages {
  const cut = changes.at(-1)?.main;
  if (cut !== undefined && changes[0]!.main !== cut) {
    return { kind: "found", changes: changes.filter(({ main }) => main !== cut), next: cut };
  }
  // A revision that spans pages also needs the pages it began on.
  const first = cut === undefined ? missing : history.findPage(cut, 0)!;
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
