/** Has the header and the length of a snapshot with two pages, but cannot be restored. */
export function makeSnapshotStub(): Buffer {
  const bytes = Buffer.alloc(2 * 512 + 32);
  bytes.writeUInt32LE(0xed0cdaed, 16);
  bytes.writeUInt32LE(512, 24);
  bytes.writeBigUInt64LE(2n, 56);
  return bytes;
}
