// Reads bucket `meta` of a store in a bbolt file.
import type { BoltFile } from "../backend/bolt/index.ts";
import { SnapshotRejectedError } from "./errors.ts";

/** Index of the last log entry in the store, 8 bytes, big-endian. */
export const indexKey = "consistent_index";
const termKey = "term";
/** This key of bucket `v2store` holds the file's `consistent_index` at the time when that bucket was written. */
export const v2PositionKey: Buffer = Buffer.from("at");

export function bigEndian(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

/** These keys describe the file's own log position and format, so an import does not copy them. */
export const ownMetaKeys: ReadonlySet<string> = new Set([indexKey, termKey, "confState", "storageVersion"]);

/**
 * Reads the small bucket `meta` into a map, which is empty if the file has no such bucket.
 * @throws {BoltError}
 */
export async function readMeta(file: BoltFile): Promise<ReadonlyMap<string, Buffer>> {
  const meta = new Map<string, Buffer>();
  if (!(await file.bucketNames()).includes("meta")) return meta;
  for await (const pairs of file.pairs("meta")) {
    for (const { key, value } of pairs) meta.set(key.toString("latin1"), Buffer.from(value));
  }
  return meta;
}

/**
 * The log position of a member's store. Stores of 3.4 do not contain the term.
 * @throws {SnapshotRejectedError | BoltError}
 */
export async function readStorePosition(file: BoltFile): Promise<{ readonly index: number; readonly term: number }> {
  const meta = await readMeta(file);
  const [index, term] = [indexKey, termKey].map((key) => {
    const bytes = meta.get(key);
    const value = bytes?.length === 8 ? Number(bytes.readBigUInt64BE()) : Number.NaN;
    if (Number.isSafeInteger(value)) return value;
    throw new SnapshotRejectedError(`its store has no valid ${key}`);
  });
  return { index: index!, term: term! };
}
