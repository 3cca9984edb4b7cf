// Opens an existing WAL: reads it, repairs a tail torn by a crash, and prepares it for appending.

import { dirname } from "node:path";
import type { Disk } from "../../platform/base/index.ts";
import type { Entry, HardState } from "../../raft/index.ts";
import { segmentBytesDefault } from "./limits.ts";
import { checkContents, type ReadWalOptions, readLog, type WalScan } from "./read-wal.ts";
import { RecordEncoder } from "./record-encoder.ts";
import { spareNames } from "./segment-name.ts";
import { checkTail, type TailDamage, type TailRepair, truncateTail } from "./tail-repair.ts";
import { Wal, type WalOptions } from "./wal.ts";
import { encodeSegmentHead, type LogPosition } from "./write-batch.ts";

export interface OpenWalOptions extends WalOptions, ReadWalOptions {
  /** The result of `inspectWal` for the same start, which saves reading the WAL again. */
  readonly inspected?: InspectedWal | undefined;
}

export interface InspectedWal extends WalScan {
  readonly metadata: Buffer;
  /** What opening the WAL would cut off. */
  readonly tail: TailDamage | undefined;
}

export interface OpenedWal {
  readonly wal: Wal;
  readonly metadata: Buffer;
  readonly hardState: HardState;
  /** Entries after the start, without gaps. Their data are views on slices of the file that they share. */
  readonly entries: Entry[];
  /** Set when a torn or damaged tail was cut off: its content is lost, so log it prominently. */
  readonly repaired: TailRepair | undefined;
}

/** Removes the spare segments that a killed process left behind. */
async function removeSpares(disk: Disk, dir: string): Promise<void> {
  for (const { name } of await disk.readDirectory(dir))
    if (spareNames.includes(name)) await disk.remove(`${dir}/${name}`);
}

/** Reads what `openWal` would find, and changes nothing. It throws the same errors. */
export async function inspectWal(disk: Disk, options: ReadWalOptions): Promise<InspectedWal> {
  const reading = await readLog(disk, options);
  const { contents, end, segments } = reading;
  const { path } = segments.at(-1)!;
  const tail = await checkTail(disk, { path, end, hasHead: contents.segmentHasHead, clock: options.clock });
  return { ...reading, tail, metadata: checkContents(reading) };
}

/**
 * Opens the WAL in `dir` after the snapshot `start`.
 * @throws {WalCorruptionError} If it is damaged anywhere but at its tail. Then nothing on disk has changed.
 * @throws {WalMissingError} If there is none.
 */
export async function openWal(disk: Disk, options: OpenWalOptions): Promise<OpenedWal> {
  const { dir, clock, segmentBytes = segmentBytesDefault } = options;
  const reading = options.inspected ?? (await inspectWal(disk, options));
  const { contents, end, segments, metadata, tail } = reading;
  const { path } = segments.at(-1)!;
  const hasHead = contents.segmentHasHead;
  const repaired = tail === undefined ? undefined : await truncateTail(disk, tail, clock);
  await removeSpares(disk, dir);
  // A killed process may not have synced the directory entries of the last segment and of the WAL directory.
  await disk.syncDirectory(dir);
  await disk.syncDirectory(dirname(dir));
  const file = await disk.open(path, "existing");
  const position = hasHead ? toLogPosition(reading, end) : toLogPosition(reading, await rewriteHead());
  if ((await file.size()) < segmentBytes) await file.truncate(segmentBytes);
  await file.sync();
  const { hardState, entries } = contents;
  const wal = new Wal({ disk, dir, metadata, segments, file, position }, options);
  return { wal, metadata, hardState, entries, repaired };

  /** Reinitializes the last segment. If its leading records are damaged, nothing in it is usable. */
  async function rewriteHead(): Promise<{ offset: number; crc: number }> {
    const encoder = new RecordEncoder(end.crc);
    encodeSegmentHead(encoder, { metadata, hardState: contents.hardState });
    await file.truncate(0);
    await file.writeDurable(encoder.bytes(), 0);
    return { offset: encoder.length, crc: encoder.crc };
  }
}

function toLogPosition(reading: WalScan, end: { readonly offset: number; readonly crc: number }): LogPosition {
  const { hardState, lastIndex } = reading.contents;
  return { segment: reading.segments.at(-1)!, offset: end.offset, crc: end.crc, lastIndex, hardState };
}
