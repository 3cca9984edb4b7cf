import { type Revision, readUint32, writeUint32 } from "../backend/index.ts";

/** The compact revision of a store that was never compacted, as HashKV reports it. */
export const neverCompacted = -1;
/** The first write makes revision 2. */
export const emptyStoreRevision = 1;

export function compareRevisions(a: Revision, b: Revision): number {
  return a.main - b.main || a.sub - b.sub;
}

/** etcd's 17-byte revision key: main u64 big-endian, `_`, sub u64 big-endian. Tombstones append `t`. */
export const etcdRevisionBytes = 17;
export const tombstoneMark = 0x74;
const separator = 0x5f;

export function encodeEtcdRevision(revision: Revision): Buffer {
  const key = Buffer.alloc(etcdRevisionBytes);
  writeEtcdRevision(key, revision, 0);
  return key;
}

export function writeEtcdRevision(into: Buffer, revision: Revision, at: number): void {
  writeUint64(into, revision.main, at);
  into[at + 8] = separator;
  writeUint64(into, revision.sub, at + 9);
}

/** Reverses `encodeEtcdRevision`; undefined if the bytes are not such a key. */
export function readEtcdRevision(key: Buffer): Revision | undefined {
  if (key.length !== etcdRevisionBytes || key[8] !== separator) return undefined;
  const revision = { main: readUint64(key, 0), sub: readUint64(key, 9) };
  const isSafe = Number.isSafeInteger(revision.main) && revision.sub < 2 ** 32;
  return isSafe ? revision : undefined;
}

/** `value` is a safe integer >= 0. */
function writeUint64(into: Buffer, value: number, at: number): void {
  writeUint32(into, Math.floor(value / 0x1_0000_0000), at);
  writeUint32(into, value, at + 4);
}

/** The result may not be a safe integer, so the caller must check it. */
function readUint64(from: Buffer, at: number): number {
  return readUint32(from, at) * 0x1_0000_0000 + readUint32(from, at + 4);
}
