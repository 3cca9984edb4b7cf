// The log position of a database: `consistent_index` and `term` in bucket `meta`, u64 each and big-endian, as in etcd.

import type { BucketEntry, ConsistentIndex } from "./backend.ts";
import { BackendError } from "./backend-error.ts";

export const indexKey: Buffer = Buffer.from("consistent_index");
export const termKey: Buffer = Buffer.from("term");

export function encodePosition({ index, term }: ConsistentIndex): BucketEntry[] {
  return [
    { key: indexKey, value: encodeUint64(index) },
    { key: termKey, value: encodeUint64(term) },
  ];
}

/** Both values are undefined in a new database. @throws {BackendError} "corrupt" */
export function decodePosition(index: Buffer | undefined, term: Buffer | undefined): ConsistentIndex {
  return { index: decodeUint64(index), term: decodeUint64(term) };
}

/** The position in the entries of bucket `meta`. @throws {BackendError} "corrupt" */
export function findPosition(meta: readonly BucketEntry[]): ConsistentIndex {
  const [index, term] = [indexKey, termKey].map((wanted) => meta.find(({ key }) => key.equals(wanted))?.value);
  return decodePosition(index, term);
}

function decodeUint64(bytes: Buffer | undefined): number {
  if (bytes === undefined) return 0;
  const value = bytes.length === 8 ? Number(bytes.readBigUInt64BE()) : Number.NaN;
  if (Number.isSafeInteger(value)) return value;
  throw new BackendError(
    "corrupt",
    `Cannot use the log position: ${bytes.toString("hex")} is not an 8-byte safe integer`,
  );
}

function encodeUint64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}
