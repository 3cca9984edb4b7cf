// Creates a WAL. Its first segment is written under a temporary name and renamed, so that the WAL either exists with a
// complete segment or not at all.
import { dirname } from "node:path";
import type { Disk, DiskFile } from "../../platform/base/index.ts";
import { emptyHardState } from "../../raft/index.ts";
import { WalError } from "./errors.ts";
import { recordTypes } from "./frame.ts";
import { segmentBytesDefault } from "./limits.ts";
import { encodeSnapshotMark } from "./messages.ts";
import { RecordEncoder } from "./record-encoder.ts";
import { parseSegmentName, spareNames } from "./segment-name.ts";
import { segmentAt } from "./segments.ts";
import { Wal, type WalOptions } from "./wal.ts";
import { encodeSegmentHead } from "./write-batch.ts";

export interface CreateWalOptions extends WalOptions {
  readonly dir: string;
  /** etcdserverpb.Metadata: the ids of the cluster and the member. Repeated in every segment. */
  readonly metadata: Buffer;
}

async function rejectExisting(disk: Disk, dir: string): Promise<void> {
  if (!(await disk.exists(dir))) return;
  const names = await disk.readDirectory(dir);
  if (names.some(({ name }) => parseSegmentName(name) !== undefined))
    throw new WalError("exists", `Cannot create a WAL in ${dir}: one already exists`);
}

/**
 * Creates an empty WAL in `dir`, whose parent must exist. The directory may exist already, and may be a mount point.
 * Other files in it stay.
 * @throws {WalError} "exists" if there is a WAL already.
 */
export async function createWal(disk: Disk, options: CreateWalOptions): Promise<Wal> {
  const { dir, metadata, segmentBytes = segmentBytesDefault } = options;
  await rejectExisting(disk, dir);
  const name = { seq: 0, firstIndex: 0 };
  const encoder = new RecordEncoder(0);
  encodeSegmentHead(encoder, { metadata, hardState: emptyHardState });
  encoder.data(recordTypes.snapshot, encodeSnapshotMark({ index: 0, term: 0 }));
  const segment = segmentAt(dir, name);
  const building = `${dir}/${spareNames[0]}`;
  let file: DiskFile | undefined;
  try {
    await disk.makeDirectory(dir);
    await disk.syncDirectory(dirname(dir));
    if (await disk.exists(building)) await disk.remove(building);
    file = await disk.open(building, "create");
    await file.truncate(segmentBytes);
    await file.write(encoder.bytes(), 0);
    await file.sync();
    await disk.rename(building, segment.path);
    await disk.syncDirectory(dir);
  } catch (error) {
    await file?.close();
    // Free the space now, as the disk may be full. If this fails, the next attempt removes the file.
    await disk.remove(building).catch(() => undefined);
    throw error;
  }
  const { crc, length } = encoder;
  const position = { segment, offset: length, crc, lastIndex: 0, hardState: emptyHardState };
  return new Wal({ disk, dir, metadata, segments: [segment], file, position }, options);
}
