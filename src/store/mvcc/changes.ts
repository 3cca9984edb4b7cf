import { recordEnd, recordIsTombstone, recordMain, recordPayloadStart, recordSub } from "../backend/index.ts";
import { CompactedError } from "./errors.ts";
import type { History } from "./history.ts";
import { createRevisionOf, payloadKey } from "./key-value.ts";
import { findRecord, type PageRef } from "./page.ts";
import type { MissingPages, View } from "./range.ts";
import type { Change, ChangesFound, ChangesLimits } from "./store-contract.ts";

/** Pages read ahead when a reader of the history needs an evicted one: 512 KiB. */
const readAheadPages = 32;

/** Fixed cost of reading a change, expressed in payload bytes. */
const changeOverheadBytes = 256;

/** The change recorded at this offset. */
function changeAt(bytes: Buffer, offset: number): Change {
  const main = recordMain(bytes, offset);
  const start = recordPayloadStart(offset);
  const payload = { bytes, start, end: recordEnd(bytes, offset) };
  const isDelete = recordIsTombstone(bytes, offset);
  return {
    kind: isDelete ? "delete" : "put",
    key: payloadKey(payload),
    main,
    sub: recordSub(bytes, offset),
    isCreate: !isDelete && createRevisionOf(payload) === main,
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
      }
      const change = changeAt(bytes, offset);
      changes.push(change);
      bytesRead += changeOverheadBytes + change.payload.end - change.payload.start;
    }
  }
  return { kind: "found", changes, next: view.currentRevision + 1 };
}

/** The complete revisions before the missing page, if any; a revision that may continue on that page is omitted. */
function stopAtMissing(history: History, missing: PageRef, changes: readonly Change[]): ChangesFound | MissingPages {
  const cut = changes.at(-1)?.main;
  if (cut !== undefined && changes[0]!.main !== cut) {
    return { kind: "found", changes: changes.filter(({ main }) => main !== cut), next: cut };
  }
  const pages: PageRef[] = [];
  // A revision that spans pages also needs the pages it began on.
  let ref = cut === undefined ? missing : history.findPage(cut, 0);
  for (; ref !== missing; ref = history.pageAfter(ref!)) pages.push(ref!);
  for (const end = pages.length + readAheadPages; ref !== undefined && pages.length < end; ) {
    pages.push(ref);
    ref = history.pageAfter(ref);
  }
  return { kind: "missing", pages };
}
