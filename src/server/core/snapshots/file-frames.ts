// A store as the files of its database, one after the other. Numbers are big-endian, checksums CRC-32.
//
//   a file      u8 1, u8 length of its name, name, u64 length of the file, the file, u32 checksum of all that
//   the moment  u8 3, u32 length of the rest, u32 length of the snapshot, raftpb.Snapshot, for each file to keep: u8
//   length of
//               its name, name; u32 checksum of all that; exactly once
//   the index   u8 2, u32 length of its image (see src/store/mvcc/index-image.ts), the image, u32 checksum of all that; after the
//               moment, at most once
//   the end     u8 0, u32 number of files, u32 checksum of both
//
// Files before the moment are tables sent ahead: those that it does not name do not belong to the snapshot. All files
// after it do.

import type { Snapshot } from "../../../raft/index.ts";
import { encodeSnapshot, readSnapshot } from "../../../store/wal/index.ts";

export const frameKinds = { end: 0, file: 1, index: 2, moment: 3 } as const;
export const sumBytes = 4;
export const lengthBytes = 4;
export const endBytes = 1 + 4 + sumBytes;
/** Length of a file's header without its name. */
export const fileHeadBytes = 2 + 8;
export const nameBytesMax = 255;

/** The metadata that turns the files into a snapshot. */
export interface Moment {
  readonly snapshot: Snapshot;
  /** Names of earlier files that belong to the snapshot. */
  readonly stays: readonly string[];
}

export function encodeMoment({ snapshot, stays }: Moment): Buffer {
  const encoded = encodeSnapshot(snapshot);
  const length = Buffer.alloc(lengthBytes);
  length.writeUInt32BE(encoded.length);
  const names = stays.flatMap((name) => [Buffer.from([name.length]), Buffer.from(name, "latin1")]);
  return Buffer.concat([length, encoded, ...names]);
}

/** @throws {RangeError | ProtobufError} if it is invalid */
export function decodeMoment(bytes: Buffer): Moment {
  const snapshotEnd = lengthBytes + bytes.readUInt32BE(0);
  if (snapshotEnd > bytes.length) throw new RangeError("its snapshot is cut off");
  const snapshot = readSnapshot(bytes.subarray(lengthBytes, snapshotEnd));
  const stays: string[] = [];
  for (let at = snapshotEnd; at < bytes.length; ) {
    const end = at + 1 + bytes[at]!;
    if (end > bytes.length) throw new RangeError("a name is cut off");
    stays.push(bytes.toString("latin1", at + 1, end));
    at = end;
  }
  return { snapshot, stays };
}
