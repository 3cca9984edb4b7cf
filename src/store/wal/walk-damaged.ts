// Visits the intact records of a WAL that may be damaged anywhere. Each record has the running checksum, so the
// verification resumes with the second record after a gap.
import {
  type Clock,
  isMissingFile,
  isUnreadable,
  type ReadOnlyDisk,
  type ReadOnlyFile,
} from "../../platform/base/index.ts";
import { WalCorruptionError } from "./errors.ts";
import { findFrame, findNonZero, isFrameConsistent } from "./file-tail.ts";
import { frameHeaderBytes, type RecordView, recordTypes } from "./frame.ts";
import { type RecordFault, type SegmentEnd, SegmentScan } from "./segment-scan.ts";
import type { WalSegment } from "./segments.ts";
import { checkOpenTail } from "./tail-repair.ts";

/** What could not be read: exactly one record at the very end of the WAL, or any number of records. */
export type Gap = "last hard state" | "last record" | "records";

interface DamagedWalk {
  readonly segments: readonly WalSegment[];
  readonly clock: Clock;
  /** Receives all records but the first two of a segment. */
  visit(record: RecordView): RecordFault | undefined;
  onGap(gap: Gap): void;
  /** Whether more records are known to have been synced, so that unwritten sectors cannot be a torn write. */
  expectsMore(): boolean;
  /**
   * Makes any end but a whole record and preallocated zeros a gap. A zeroed page or a truncated file looks like a torn
   * write, and a segment loses its zeros when the next one begins. @default false
   */
  readonly doubtsEnd?: boolean | undefined;
}

const contentTypes: readonly number[] = [recordTypes.entry, recordTypes.hardState, recordTypes.snapshot];
const misplaced: RecordFault = { code: "misplaced-record", expected: "another type of record", found: "this one" };

/** Yields after each segment. */
export async function* walkDamaged(disk: ReadOnlyDisk, walk: DamagedWalk): AsyncGenerator<void> {
  let crc: number | undefined;
  for (const segment of walk.segments) {
    const file = await disk.open(segment.path, "existing").catch((error: unknown) => {
      if (!isUnreadable(error) && !isMissingFile(error)) throw error;
      walk.onGap("records");
    });
    crc = file
      ? await walkSegment(maskBadPages(file), { ...walk, segment, crc }).finally(() => file.close())
      : undefined;
    yield;
  }
}

/** @returns the running checksum, unless the segment ends in a gap */
async function walkSegment(
  file: ReadOnlyFile,
  walk: DamagedWalk & { readonly segment: WalSegment; readonly crc: number | undefined },
): Promise<number | undefined> {
  const { clock, crc, segment } = walk;
  const isLast = segment === walk.segments.at(-1);
  let headRecords = 2;
  const visit = (record: RecordView): RecordFault | undefined => {
    if (contentTypes.includes(record.type)) return walk.visit(record);
    return headRecords-- > 0 ? undefined : misplaced;
  };
  for (let resumeAt: number | undefined; ; headRecords = 0) {
    const end = await new SegmentScan(file, { clock, crc, visit, resumeAt }).run();
    const hasHead = headRecords <= 0;
    if (hasHead && end.kind === "end" && (await findNonZero(file, { from: end.offset, clock })) === undefined) {
      if (isLast && walk.doubtsEnd && end.offset === (await file.size())) walk.onGap("records");
      return end.crc;
    }
    resumeAt = await findFrame(file, { from: end.offset + 1, clock });
    const mayBeTorn = isLast && (resumeAt === undefined || !walk.expectsMore());
    const looksTorn = mayBeTorn && (await isTorn(file, { path: segment.path, end, hasHead, clock }));
    if (looksTorn && !walk.doubtsEnd) return undefined;
    walk.onGap(isLast && !looksTorn && resumeAt === undefined ? await classifyEnd(file, end, clock) : "records");
    if (resumeAt === undefined) return undefined;
  }
}

async function isTorn(...tail: Parameters<typeof checkOpenTail>): Promise<boolean> {
  try {
    return (await checkOpenTail(...tail))?.cause === "torn";
  } catch (error) {
    if (error instanceof WalCorruptionError) return false;
    throw error;
  }
}

async function classifyEnd(file: ReadOnlyFile, end: SegmentEnd, clock: Clock): Promise<Gap> {
  if (end.kind === "end" || end.recordEnd === undefined || !(await isFrameConsistent(file, end.offset)))
    return "records";
  if ((await findNonZero(file, { from: end.recordEnd, clock })) !== undefined) return "records";
  const type = Buffer.alloc(1);
  await file.read(type, end.offset + frameHeaderBytes + 1);
  // The checksum does not cover the type, so the type is believed only if the damage is elsewhere.
  return type[0] === recordTypes.hardState && end.fault.code === "crc-mismatch" ? "last hard state" : "last record";
}

const pageBytes = 4096;
/** Each failed read may take seconds. After this many bad pages, the rest of the file counts as unreadable. */
const badPagesMax = 16;

/**
 * Reads pages that the medium cannot supply as bytes that are neither a record nor unwritten. A bad page is never read
 * from the medium again, because the search for the next record covers the same pages after every gap.
 */
function maskBadPages(file: ReadOnlyFile): ReadOnlyFile {
  const bad = new Set<number>();
  const tryRead = async (into: Buffer, position: number): Promise<number | undefined> => {
    if (bad.size >= badPagesMax) return undefined;
    if (bad.values().some((page) => page < position + into.length && position < page + pageBytes)) return undefined;
    return file.read(into, position).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error;
      return undefined;
    });
  };
  const read = async (into: Buffer, position: number): Promise<number> => {
    const count = await tryRead(into, position);
    if (count !== undefined) return count;
    const end = Math.min(position + into.length, await file.size());
    for (let page = position - (position % pageBytes); page < end; page += pageBytes) {
      const from = Math.max(page, position);
      const part = into.subarray(from - position, Math.min(end, page + pageBytes) - position);
      if ((await tryRead(part, from)) !== undefined) continue;
      bad.add(page);
      part.fill(0xff);
    }
    return Math.max(0, end - position);
  };
  return { read, size: () => file.size(), close: () => file.close() };
}
