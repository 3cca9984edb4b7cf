// The segments of a WAL directory, in order, and iteration over their records.
import type { Clock, Disk, ReadOnlyDisk } from "../../platform/base/index.ts";
import { WalCorruptionError, WalMissingError } from "./errors.ts";
import { findNonZero } from "./file-tail.ts";
import type { RecordView } from "./frame.ts";
import { formatSegmentName, parseSegmentName, type SegmentName } from "./segment-name.ts";
import { type RecordFault, type SegmentEnd, SegmentScan } from "./segment-scan.ts";

export interface WalSegment extends SegmentName {
  readonly path: string;
}

export function segmentAt(dir: string, name: SegmentName): WalSegment {
  return { ...name, path: `${dir}/${formatSegmentName(name)}` };
}

/**
 * All segments of `dir` by their sequence number.
 * @throws {WalMissingError} If there are none.
 */
export async function listSegments(disk: Disk, dir: string): Promise<WalSegment[]> {
  const names = (await disk.exists(dir)) ? await disk.readDirectory(dir) : [];
  const segments: WalSegment[] = [];
  for (const { name } of names) {
    const parsed = parseSegmentName(name);
    if (parsed !== undefined) segments.push(segmentAt(dir, parsed));
  }
  if (segments.length === 0) throw new WalMissingError(`Cannot find a WAL in ${dir}: no segments`);
  return segments.sort((a, b) => a.seq - b.seq);
}

/**
 * The segments that hold everything after `index`: from the last one that begins at or before it.
 * @throws {WalCorruptionError} If one of them is missing.
 */
export function segmentsFrom(segments: readonly WalSegment[], index: number): WalSegment[] {
  const first = segments.findLastIndex((segment) => segment.firstIndex <= index);
  const missing = (file: string, expected: string, found: string): never => {
    throw new WalCorruptionError({ code: "segment-missing", file, offset: 0, expected, found });
  };
  const oldest = segments[0]!;
  if (first === -1) return missing(oldest.path, `a segment that begins at index ${index} or before`, "none");
  const wanted = segments.slice(first);
  checkSequence(wanted);
  return wanted;
}

function checkSequence(segments: readonly WalSegment[]): void {
  for (const [place, segment] of segments.entries()) {
    const seq = segments[0]!.seq + place;
    if (segment.seq === seq) continue;
    throw new WalCorruptionError({
      code: "segment-missing",
      file: segment.path,
      offset: 0,
      expected: `the segment with sequence number ${seq} before it`,
      found: "none",
    });
  }
}

/** The newest segments up to the first gap in their sequence, oldest first. */
export function newestInSequence(segments: readonly WalSegment[]): WalSegment[] {
  const gap = segments.findLastIndex((segment, place) => place > 0 && segment.seq !== segments[place - 1]!.seq + 1);
  return segments.slice(Math.max(gap, 0));
}

interface SegmentWalk {
  readonly segments: readonly WalSegment[];
  readonly clock: Clock;
  readonly beginSegment?: () => void;
  readonly visit: (record: RecordView) => RecordFault | undefined;
}

export function corruption(path: string, offset: number, fault: RecordFault): WalCorruptionError {
  const { code, expected, found } = fault;
  return new WalCorruptionError({ code, file: path, offset, expected, found });
}

/**
 * Visits the records of all segments in order and returns how the last one ends.
 * @throws {WalCorruptionError} If an earlier segment is incomplete: only the last can have a torn end.
 */
export async function walkSegments(disk: ReadOnlyDisk, walk: SegmentWalk): Promise<SegmentEnd> {
  const { clock, visit } = walk;
  let end: SegmentEnd | undefined;
  for (const segment of walk.segments) {
    const crc = segment.seq === 0 ? 0 : end?.crc;
    walk.beginSegment?.();
    const file = await disk.open(segment.path, "existing");
    try {
      end = await new SegmentScan(file, { clock, crc, visit }).run();
      if (segment === walk.segments.at(-1)) return end;
      if (end.kind === "broken") throw corruption(segment.path, end.offset, end.fault);
      const stray = await findNonZero(file, { from: end.offset, clock });
      if (stray !== undefined) {
        const expected = "zeros after the last record of a full segment";
        const found = `other bytes from ${stray} on`;
        throw corruption(segment.path, end.offset, { code: "bad-frame", expected, found });
      }
    } finally {
      await file.close();
    }
  }
  throw new WalMissingError("Cannot read a WAL: no segments given");
}
