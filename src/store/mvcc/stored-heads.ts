import type { Slicer } from "../../platform/base/index.ts";
import { headEnd, headIsTombstone, headPayloadStart, type Segment } from "../backend/index.ts";
import type { Appended, EntryId } from "./entry-table.ts";
import type { KeyIndex } from "./key-index.ts";
import type { RecordHead } from "./key-value.ts";
import { type PageRef, pageRef } from "./page.ts";
import type { Payload } from "./store-contract.ts";

/** Records visited between two checks of the clock. */
const recordsPerClockCheck = 1_000;

/**
 * The location and metadata of a stored record. Its payload is the KeyValue without the value. One object is reused for
 * all records of a segment, because opening a store visits millions of them.
 */
export class StoredHead implements Appended, Payload, RecordHead {
  readonly bytes: Buffer;
  start = 0;
  end = 0;
  isTombstone = false;
  page: PageRef = 0;
  offset = 0;
  main = 0;
  sub = 0;
  // These are set by `readPut` and `readDeletion`.
  keyStart = 0;
  keyEnd = 0;
  created = 0;
  version = 0;
  isLeased = false;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }
}

/** Visits the live records of a segment in order, without reading their values. @throws {BackendError} */
export async function visitHeads(
  segment: Segment,
  { slicer, visit }: { readonly slicer: Slicer; visit(head: StoredHead): void },
): Promise<void> {
  const { directory } = segment;
  const head = new StoredHead(await segment.readHeads());
  let ordinal = 0;
  for (let block = 0; block < directory.blocks; block++) {
    const pageStart = directory.start(ordinal);
    head.page = pageRef(segment.number, block);
    for (const end = directory.firstOfBlock(block + 1); ordinal < end; ordinal++) {
      const at = head.end;
      head.end = headEnd(head.bytes, at);
      if (ordinal % recordsPerClockCheck === 0 && slicer.isDue) await slicer.pause();
      if (segment.dead.has(ordinal)) continue;
      head.start = headPayloadStart(at);
      head.isTombstone = headIsTombstone(head.bytes, at);
      head.offset = directory.start(ordinal) - pageStart;
      head.main = directory.mains[ordinal]!;
      head.sub = directory.subs[ordinal]!;
      visit(head);
    }
  }
}

/** The index entry of the record's key, if this is the key's newest record. */
export function findIfNewest(index: KeyIndex, head: StoredHead): EntryId | undefined {
  const id = head.start === head.end ? index.find("") : index.findPayload(head);
  return id !== undefined && index.table.isAt(id, head.main, head.sub) ? id : undefined;
}
