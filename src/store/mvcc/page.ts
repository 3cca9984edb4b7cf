import { type Revision, recordEnd, recordMain, recordSub } from "../backend/index.ts";

/**
 * Identifies a block of the history. The low `blockBits` bits are the block's index, and the rest is its segment's
 * number. A number is used instead of an object so that V8's heap does not grow with the database. Segment numbers are
 * not reused, so a stale reference never points to other records. It is opaque outside the store.
 */
export type PageRef = number;

/** This many bits are enough for a block's index, because a segment has fewer than 2^18 records. */
export const blockBits = 18;
const blocksMax = 2 ** blockBits;

export function pageRef(segmentNumber: number, block: number): PageRef {
  return segmentNumber * blocksMax + block;
}

export function segmentNumberOf(page: PageRef): number {
  return Math.floor(page / blocksMax);
}

export function blockOf(page: PageRef): number {
  return page & (blocksMax - 1);
}

/** A block in memory. Its bytes never change; the newest page is only appended to. */
export interface Page {
  /** At least `byteLength` long. */
  readonly bytes: Buffer;
  /** Bytes of records, including those that compaction has removed. */
  byteLength: number;
}

/** Offset of the first record at or after the revision; `byteLength` if all are before it. */
export function findRecord({ bytes, byteLength }: Page, revision: Revision): number {
  let offset = 0;
  while (offset < byteLength) {
    const main = recordMain(bytes, offset);
    if (main > revision.main) break;
    if (main === revision.main && recordSub(bytes, offset) >= revision.sub) break;
    offset = recordEnd(bytes, offset);
  }
  return offset;
}

/** Keeps loaded pages in memory until released. Releasing twice is harmless. */
export interface PageLease {
  release(): void;
}
