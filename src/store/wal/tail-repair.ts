// Checks and repairs the tail of the last segment. A crash leaves a torn write there: sectors that were never written,
// or a record cut off by the end of the file. Bit rot is possible too. The rules:
//
//   1. A whole record is followed by zeros only, or by the end of the file: nothing to do.
//   2. The broken record is the last thing in the file: it is cut off, and the loss is reported to the caller.
//   3. Something that looks like a record follows. If the broken record has a sector that was never written, and what
//      follows ends within the largest write ever made (writeBytesMax), all of it is one write torn by a crash, which
//      was never acknowledged: cut off. Otherwise acknowledged records follow: rejected.
//
// Before anything is cut off, the whole segment is copied to `<name>.broken`, as etcd does.
import { dirname } from "node:path";
import type { Clock, Disk, DiskFile, ReadOnlyFile } from "../../platform/base/index.ts";
import {
  findFrame,
  findNonZero,
  frameSignatureBytes,
  hasUnwrittenSector,
  isFrameConsistent,
  isFrameCutShort,
  lastNonZero,
} from "./file-tail.ts";
import { brokenCopiesMax, readSliceBytes, writeBytesMax } from "./limits.ts";
import type { RecordFault, SegmentEnd } from "./segment-scan.ts";
import { corruption } from "./segments.ts";

/** A tail that was cut off. */
export interface TailRepair {
  readonly file: string;
  /** Where the usable WAL ends now. */
  readonly offset: number;
  /** "torn": a write interrupted by a crash. "damaged": a last record that was once whole and now fails its check. */
  readonly cause: "torn" | "damaged";
  /** Bytes cut off, up to the last non-zero one. */
  readonly droppedBytes: number;
  /** What was wrong with the record at `offset`, as one sentence. */
  readonly reason: string;
  /** Copy of the segment before the repair. */
  readonly copy: string;
}

interface Tail {
  readonly path: string;
  readonly end: SegmentEnd;
  /**
   * Whether the segment's leading records are intact. A crash cannot tear them, as they are synced before the rename.
   */
  readonly hasHead: boolean;
  readonly clock: Clock;
}

/** What to cut off after a segment's last usable record. */
export type TailDamage = Omit<TailRepair, "copy">;

/**
 * Returns the offset of something that looks like a record after the broken one. It searches from `recordEnd` if that
 * is known, and falls back to searching from the broken record's second byte.
 */
async function findNextRecord(
  file: ReadOnlyFile,
  at: { readonly offset: number; readonly recordEnd: number | undefined; readonly clock: Clock },
): Promise<number | undefined> {
  const { offset, recordEnd, clock } = at;
  if (recordEnd !== undefined) {
    const from = recordEnd;
    if ((await findNonZero(file, { from, clock })) === undefined) return undefined;
    const follower = await findFrame(file, { from, clock });
    if (follower !== undefined) return follower;
  }
  return findFrame(file, { from: offset + 1, clock });
}

/**
 * Describes the damaged tail to truncate, or returns undefined if the WAL ends cleanly.
 * @throws {WalCorruptionError} If the damage is not at the tail.
 */
export async function checkTail(disk: Disk, tail: Tail): Promise<TailDamage | undefined> {
  const file = await disk.open(tail.path, "existing");
  try {
    return await checkOpenTail(file, tail);
  } finally {
    await file.close();
  }
}

export async function checkOpenTail(file: ReadOnlyFile, tail: Tail): Promise<TailDamage | undefined> {
  const { path, end, clock } = tail;
  const from = end.offset;
  const last = await lastNonZero(file, { from, clock });
  if (last === undefined && end.kind === "end") return undefined;
  const droppedBytes = last === undefined ? 0 : last + 1 - from;
  const fault: RecordFault =
    end.kind === "broken"
      ? end.fault
      : {
          code: "bad-frame",
          expected: "zeros to the end of the file, or a frame header",
          found: "a header of zeros, with other bytes after it",
        };
  if (fault.final) throw corruption(path, from, fault);
  // A flipped bit in the length moves the record's end into the zeros of the file, and must not pass for a torn write.
  const claimedEnd = end.kind === "broken" ? end.recordEnd : undefined;
  const sound = claimedEnd !== undefined && (await isFrameConsistent(file, from));
  const recordEnd = sound ? claimedEnd : undefined;
  const to = recordEnd ?? from + frameSignatureBytes;
  const unwritten = tail.hasHead && (await hasUnwrittenSector(file, { from, to, clock }));
  const mayBeOneWrite = unwritten && droppedBytes <= writeBytesMax;
  const follower = mayBeOneWrite ? undefined : await findNextRecord(file, { offset: from, recordEnd, clock });
  if (follower !== undefined) {
    const found = `${fault.found}, and another record at byte ${follower}`;
    throw corruption(path, from, { ...fault, found });
  }
  const torn = unwritten || (end.kind === "broken" && end.cutShort && (await isFrameCutShort(file, from)));
  const reason = `${fault.code}: expected ${fault.expected}, found ${fault.found}`;
  return { file: path, offset: from, cause: torn ? "torn" : "damaged", droppedBytes, reason };
}

/** Cuts the segment off after its last usable record, and keeps a copy of the original. */
export async function truncateTail(disk: Disk, damage: TailDamage, clock: Clock): Promise<TailRepair> {
  const file = await disk.open(damage.file, "existing");
  try {
    const copy = `${damage.file}.broken`;
    if (await disk.exists(copy)) await disk.remove(copy);
    await removeOldCopies(disk, dirname(copy));
    const into = await disk.open(copy, "create");
    try {
      await copyContent(file, into, clock);
    } finally {
      await into.close();
    }
    await disk.syncDirectory(dirname(copy));
    await file.truncate(damage.offset);
    await file.sync();
    return { ...damage, copy };
  } finally {
    await file.close();
  }
}

async function removeOldCopies(disk: Disk, dir: string): Promise<void> {
  const names = (await disk.readDirectory(dir)).map(({ name }) => name);
  const copies = names.filter((name) => /^[0-9a-f]{16}-[0-9a-f]{16}\.wal\.broken$/.test(name)).sort();
  for (const name of copies.slice(0, 1 - brokenCopiesMax)) await disk.remove(`${dir}/${name}`);
}

async function copyContent(from: DiskFile, into: DiskFile, clock: Clock): Promise<void> {
  const slice = Buffer.allocUnsafeSlow(readSliceBytes);
  for (let at = 0; ; at += slice.length) {
    const count = await from.read(slice, at);
    if (count === 0) break;
    await into.write(slice.subarray(0, count), at);
    await clock.yield();
  }
  await into.sync();
}
