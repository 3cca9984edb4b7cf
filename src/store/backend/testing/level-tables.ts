// Tables of simulated databases, in LevelDB's format. All changes in a table have the same sequence number.

import type { LevelOperation } from "../level-port.ts";
import { compareVersions } from "../recovery/batches.ts";
import { readTable, writeTable } from "../recovery/table.ts";
import type { TableFile } from "./level-records.ts";

/** Key-values by the bytes of their key, one per character; undefined: deleted. */
export type Changes = Map<string, Buffer | undefined>;

export function encodeTable(changes: Changes, sequence: number): Buffer {
  const versions = [...changes].map(([key, value]) => ({ key, value, sequence }));
  return Buffer.concat([...writeTable(versions.sort(compareVersions))]);
}

/** @throws {Error} if it is damaged */
export function decodeTable(bytes: Buffer): Changes {
  const { versions, damaged } = readTable(bytes);
  if (damaged.length > 0) throw new Error(`a table is damaged at offset ${damaged[0]}`);
  const changes: Changes = new Map();
  for (const { key, value } of versions) if (!changes.has(key)) changes.set(key, value);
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
