// Tables of simulated databases. Their content has its own format; manifests describe them as LevelDB does.
//
//   <n>.ldb      key-values, each preceded by the key and value lengths as u32 little-endian; `deleted` for a deletion
import type { LevelOperation } from "../level-port.ts";
import type { TableFile } from "./level-records.ts";

/** Key-values by the bytes of their key, one per character; undefined: deleted. */
export type Changes = Map<string, Buffer | undefined>;

const deleted = 0xffff_ffff;

export function encodeTable(changes: Changes): Buffer {
  const parts: Buffer[] = [];
  for (const [name, value] of changes) {
    const lengths = Buffer.allocUnsafe(8);
    lengths.writeUInt32LE(name.length, 0);
    lengths.writeUInt32LE(value?.length ?? deleted, 4);
    parts.push(lengths, Buffer.from(name, "latin1"));
    if (value !== undefined) parts.push(value);
  }
  return Buffer.concat(parts);
}

/** @throws {Error} if it is truncated */
export function decodeTable(bytes: Buffer): Changes {
  const changes: Changes = new Map();
  for (let at = 0; at < bytes.length; ) {
    if (at + 8 > bytes.length) throw new Error("a table is cut off");
    const keyEnd = at + 8 + bytes.readUInt32LE(at);
    const length = bytes.readUInt32LE(at + 4);
    const end = keyEnd + (length === deleted ? 0 : length);
    if (end > bytes.length) throw new Error("a table is cut off");
    const value = length === deleted ? undefined : bytes.subarray(keyEnd, end);
    changes.set(bytes.toString("latin1", at + 8, keyEnd), value);
    at = end;
  }
  return changes;
}

/** A table's description in a manifest. @param sequence the last one in the table */
export function describeTable(
  file: Pick<TableFile, "level" | "number" | "bytes">,
  { changes, sequence }: { readonly changes: Changes; readonly sequence: number },
): TableFile {
  let smallest: string | undefined;
  let largest = "";
  for (const name of changes.keys()) {
    if (smallest === undefined || name < smallest) smallest = name;
    if (name > largest) largest = name;
  }
  const keyOf = (name: string) => ({ key: Buffer.from(name, "latin1"), sequence });
  return { ...file, smallest: keyOf(smallest ?? ""), largest: keyOf(largest) };
}

export function applyOperations(changes: Changes, operations: readonly LevelOperation[]): void {
  for (const operation of operations) {
    const name = operation.key.toString("latin1");
    changes.set(name, operation.type === "put" ? operation.value : undefined);
  }
}

/** Later ones win. */
export function merge(all: Iterable<Changes>): Changes {
  const merged: Changes = new Map();
  for (const changes of all) for (const [name, value] of changes) merged.set(name, value);
  return merged;
}

/** Without deleted ones. */
export function pairsIn(changes: Changes): Map<string, Buffer> {
  const pairs = new Map<string, Buffer>();
  for (const [name, value] of changes) if (value !== undefined) pairs.set(name, value);
  return pairs;
}
