// A store as the files of its database, one frame after the other. Numbers are big-endian, checksums CRC-32.
//
//   file      u8 1, u8 name length, name, u64 file length, file content, u32 checksum of the frame
//   manifest  u8 3, u32 length of the rest, u32 snapshot length, raftpb.Snapshot, then for each file to keep:
//             u8 name length, name; u32 checksum of the frame. Exactly once.
//   end       u8 0, u32 number of files, u32 checksum of both
//
// Files before the manifest are sent ahead: those that it does not name do not belong to the snapshot. All files
// after it do.

import type { Snapshot } from "../../../raft/index.ts";
import { encodeSnapshot, readSnapshot } from "../../../store/wal/index.ts";

export const frameKinds = { end: 0, file: 1, manifest: 3 } as const;
export const sumBytes = 4;
export const lengthBytes = 4;
export const endBytes = 1 + 4 + sumBytes;
/** Length of a file's header without its name. */
export const fileHeadBytes = 2 + 8;
export const nameBytesMax = 255;

/** The metadata that turns the files into a snapshot. */
export interface SnapshotManifest {
  readonly snapshot: Snapshot;
  /** Names of earlier files that belong to the snapshot. */
  readonly stays: readonly string[];
}

export function encodeManifest({ snapshot, stays }: SnapshotManifest): Buffer {
  const encoded = encodeSnapshot(snapshot);
  const length = Buffer.alloc(lengthBytes);
  length.writeUInt32BE(encoded.length);
  const names = stays.flatMap((name) => [Buffer.from([name.length]), Buffer.from(name, "latin1")]);
  return Buffer.concat([length, encoded, ...names]);
}

/** @throws {RangeError | ProtobufError} if it is invalid */
export function decodeManifest(bytes: Buffer): SnapshotManifest {
  const snapshotEnd = lengthBytes + bytes.readUInt32BE(0);
  if (snapshotEnd > bytes.length) throw new RangeError("its snapshot is truncated");
  const snapshot = readSnapshot(bytes.subarray(lengthBytes, snapshotEnd));
  const stays: string[] = [];
  for (let at = snapshotEnd; at < bytes.length;) {
    const end = at + 1 + bytes[at]!;
    if (end > bytes.length) throw new RangeError("a file name is truncated");
    stays.push(bytes.toString("latin1", at + 1, end));
    at = end;
  }
  return { snapshot, stays };
}
