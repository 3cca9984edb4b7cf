// Checks that a file is a complete snapshot, from its size and its first bytes. It does not detect changed bytes, which
// would mean reading gigabytes.
//
//   offset 16   u32   magic number       the first meta page of the bbolt database, little-endian
//   offset 24   u32   page size
//   offset 56   u64   number of pages
import { open } from "node:fs/promises";

const magic = 0xed0cdaed;
const headBytes = 64;

/** Returns what is wrong with the file, or undefined if it is complete. @throws the system's error */
export async function findDamage(path: string, { hasChecksum }: { hasChecksum: boolean }): Promise<string | undefined> {
  await using file = await open(path);
  const { size } = await file.stat();
  const { buffer: head, bytesRead } = await file.read(Buffer.alloc(headBytes), 0, headBytes, 0);
  if (bytesRead < headBytes || head.readUInt32LE(16) !== magic) return "it is not a snapshot of etcd";
  const expected = BigInt(head.readUInt32LE(24)) * head.readBigUInt64LE(56) + (hasChecksum ? 32n : 0n);
  return size < expected ? `it is truncated to ${size} of ${expected} bytes` : undefined;
}
