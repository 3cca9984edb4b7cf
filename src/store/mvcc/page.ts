import { type Revision, recordEnd, recordMain, recordSub, type Segment } from "../backend/index.ts";

/** A block of the history as the store sees it. Its bytes never change; the newest page is only appended to. */
export class Page implements PageRef {
  readonly firstMain: number;
  readonly firstSub: number;
  /** undefined while it is not cached. At least `byteLength` long. */
  bytes: Buffer | undefined;
  /** Bytes of records, including those that compaction has removed. */
  byteLength = 0;
  /** The segment with all of its records. undefined while the page grows: until then it cannot be evicted. */
  segment: Segment | undefined;
  /** Its block in that segment. */
  block = 0;
  /** Number of readers that have pinned the bytes in memory. */
  pins = 0;
  /** Its place in the cache, while it has bytes. */
  slot = -1;
  /** Used since the eviction hand last passed. */
  wasUsed = true;
  /** Garbage collection has moved its records to other pages. */
  isReplaced = false;
  /** Assigned by the history: the index refers to the page by it. */
  number = -1;

  constructor(first: Revision) {
    this.firstMain = first.main;
    this.firstSub = first.sub;
  }
}

/** Offset of the first record at or after the revision; `byteLength` if all are before it. */
export function findRecord(bytes: Buffer, byteLength: number, revision: Revision): number {
  let offset = 0;
  while (offset < byteLength) {
    const main = recordMain(bytes, offset);
    if (main > revision.main) break;
    if (main === revision.main && recordSub(bytes, offset) >= revision.sub) break;
    offset = recordEnd(bytes, offset);
  }
  return offset;
}

/** A page of the history, opaque to callers, who pass it to `Store.load`. */
export interface PageRef {
  readonly firstMain: number;
  readonly firstSub: number;
}

/** Keeps loaded pages in memory until released. Releasing twice is harmless. */
export interface PageLease {
  release(): void;
}
