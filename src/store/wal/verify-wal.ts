import type { Clock, ReadOnlyDisk } from "../../platform/base/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import { readEntry, readHardState, readSnapshotMark } from "./messages.ts";
import type { RecordFault } from "./segment-scan.ts";
import { corruption, type WalSegment, walkSegments } from "./segments.ts";

interface WrittenLog {
  readonly segments: readonly WalSegment[];
  /** The last segment is durable up to here. What follows may be in the middle of a write. */
  readonly durableOffset: number;
  readonly clock: Clock;
}

/** Reads a WAL that is being appended to, and keeps none of its records. @throws {WalCorruptionError} */
export async function verifyWal(disk: ReadOnlyDisk, { segments, durableOffset, clock }: WrittenLog): Promise<void> {
  let place = 0;
  const beginSegment = (): void => {
    place = 0;
  };
  const end = await walkSegments(disk, { segments, clock, beginSegment, visit: (one) => checkType(one, place++) });
  if (end.offset >= durableOffset) return;
  const early: RecordFault = { code: "bad-frame", expected: `records up to byte ${durableOffset}`, found: "none" };
  throw corruption(segments.at(-1)!.path, end.offset, end.kind === "broken" ? end.fault : early);
}

const headTypes: readonly number[] = [recordTypes.crc, recordTypes.metadata];
const readers = new Map<number, (bytes: Buffer, start: number, end: number) => unknown>([
  [recordTypes.entry, readEntry],
  [recordTypes.hardState, readHardState],
  [recordTypes.snapshot, readSnapshotMark],
]);

/** The checksum does not cover a record's type, so this checks the type against the record's position and content. */
function checkType({ type, bytes, dataStart, dataEnd }: RecordView, place: number): RecordFault | undefined {
  const fits = place < headTypes.length ? type === headTypes[place] : readers.get(type)?.(bytes, dataStart, dataEnd);
  return fits ? undefined : { code: "misplaced-record", expected: "another type of record", found: `type ${type}` };
}
