import { crc32 } from "node:zlib";

type Update = (bytes: Uint8Array, previous: number) => number;

let update: Update = crc32;

/** Sets a faster function with the same results. */
export function accelerateBlockChecksum(faster: Update): void {
  update = faster;
}

/** The CRC-32 of a segment's records. `previous` is that of the records before them, if it covers those too. */
export function checksumRecords(records: Buffer, previous = 0): number {
  return update(records, previous);
}
