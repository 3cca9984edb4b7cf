// The records in LevelDB's logs and manifests.
//
//   batch         u64 sequence number of its first operation, u32 count of operations, both little-endian; then for
//                 each operation the type (1 put, 0 delete), the key, and for a put the value
//   version edit  tag and content, one after the other (db/version_edit.cc)
//
// Numbers are varints; keys, values and names are length-prefixed, with a varint. Keys of tables in a manifest have 8
// more bytes, little-endian: the type, and the sequence number in the upper 7.
import { assert } from "../../../platform/base/index.ts";
import type { LevelOperation } from "../level-port.ts";

interface Batch {
  readonly sequence: number;
  readonly operations: readonly LevelOperation[];
}

export interface TableFile {
  readonly level: number;
  readonly number: number;
  readonly bytes: number;
  readonly smallest: TableKey;
  readonly largest: TableKey;
}

interface TableKey {
  readonly key: Buffer;
  readonly sequence: number;
}

/** The database's files as recorded in a manifest, or a change of them. */
export interface VersionEdit {
  readonly comparator?: string;
  /** Earlier logs are not needed. */
  readonly log?: number;
  readonly previousLog?: number;
  readonly nextFile?: number;
  readonly lastSequence?: number;
  readonly deleted?: readonly Pick<TableFile, "level" | "number">[];
  readonly added?: readonly TableFile[];
}

const types = { delete: 0, put: 1 };
const tags = {
  comparator: 1,
  log: 2,
  nextFile: 3,
  lastSequence: 4,
  compactPointer: 5,
  deleted: 6,
  added: 7,
  previousLog: 9,
};
const batchHeadBytes = 12;

export function encodeBatch({ sequence, operations }: Batch): Buffer {
  const head = Buffer.allocUnsafe(batchHeadBytes);
  head.writeBigUInt64LE(BigInt(sequence), 0);
  head.writeUInt32LE(operations.length, 8);
  const parts: Buffer[] = [head];
  for (const operation of operations) {
    const isPut = operation.type === "put";
    parts.push(varint(isPut ? types.put : types.delete), varint(operation.key.length), operation.key);
    if (isPut) parts.push(varint(operation.value.length), operation.value);
  }
  return Buffer.concat(parts);
}

/** @throws {Error} if it is invalid */
export function decodeBatch(bytes: Buffer): Batch {
  const reader = new Reader(bytes, batchHeadBytes);
  const operations: LevelOperation[] = [];
  while (!reader.isAtEnd) {
    const type = reader.varint();
    const key = reader.bytes();
    if (type === types.put) operations.push({ type: "put", key, value: reader.bytes() });
    else if (type === types.delete) operations.push({ type: "del", key });
    else throw new Error(`Cannot read a batch: it has an operation of type ${type}`);
  }
  if (operations.length !== bytes.readUInt32LE(8)) throw new Error("Cannot read a batch: wrong count");
  return { sequence: Number(bytes.readBigUInt64LE(0)), operations };
}

export function encodeVersionEdit(edit: VersionEdit): Buffer {
  const parts: Buffer[] = [];
  const number = (tag: number, value: number | undefined): void => {
    if (value !== undefined) parts.push(varint(tag), varint(value));
  };
  if (edit.comparator !== undefined) {
    const name = Buffer.from(edit.comparator);
    parts.push(varint(tags.comparator), varint(name.length), name);
  }
  number(tags.log, edit.log);
  number(tags.previousLog, edit.previousLog);
  number(tags.nextFile, edit.nextFile);
  number(tags.lastSequence, edit.lastSequence);
  for (const { level, number } of edit.deleted ?? []) parts.push(varint(tags.deleted), varint(level), varint(number));
  for (const { level, number, bytes, smallest, largest } of edit.added ?? []) {
    parts.push(varint(tags.added), varint(level), varint(number), varint(bytes));
    parts.push(...tableKey(smallest), ...tableKey(largest));
  }
  return Buffer.concat(parts);
}

/** @throws {Error} if it is invalid */
export function decodeVersionEdit(bytes: Buffer): VersionEdit {
  const reader = new Reader(bytes, 0);
  const deleted: Pick<TableFile, "level" | "number">[] = [];
  const added: TableFile[] = [];
  let fields: VersionEdit = {};
  while (!reader.isAtEnd) {
    const tag = reader.varint();
    if (tag === tags.comparator) fields = { ...fields, comparator: reader.bytes().toString() };
    else if (tag === tags.log) fields = { ...fields, log: reader.varint() };
    else if (tag === tags.previousLog) fields = { ...fields, previousLog: reader.varint() };
    else if (tag === tags.nextFile) fields = { ...fields, nextFile: reader.varint() };
    else if (tag === tags.lastSequence) fields = { ...fields, lastSequence: reader.varint() };
    else if (tag === tags.deleted) deleted.push({ level: reader.varint(), number: reader.varint() });
    else if (tag === tags.compactPointer) {
      // Where LevelDB continues to merge; it does not describe any file.
      reader.varint();
      reader.bytes();
    } else if (tag === tags.added) {
      const file = { level: reader.varint(), number: reader.varint(), bytes: reader.varint() };
      added.push({ ...file, smallest: reader.tableKey(), largest: reader.tableKey() });
    } else throw new Error(`Cannot read a version edit: it has a tag ${tag}`);
  }
  return { ...fields, deleted, added };
}

function tableKey({ key, sequence }: TableKey): Buffer[] {
  const end = Buffer.allocUnsafe(8);
  end.writeBigUInt64LE((BigInt(sequence) << 8n) | BigInt(types.put));
  return [varint(key.length + end.length), key, end];
}

const smallVarints = Array.from({ length: 128 }, (_, value) => Buffer.from([value]));

function varint(value: number): Buffer {
  const small = smallVarints[value];
  if (small !== undefined) return small;
  assert(Number.isSafeInteger(value) && value >= 0, "a varint is a whole number");
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 128);
  return Buffer.from([...bytes, rest]);
}

class Reader {
  readonly #bytes: Buffer;
  #at: number;

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes;
    this.#at = at;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  varint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined) throw new Error("Cannot read a number of LevelDB: it is cut off");
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }

  bytes(): Buffer {
    const length = this.varint();
    const end = this.#at + length;
    if (end > this.#bytes.length) throw new Error("Cannot read a text of LevelDB: it is cut off");
    const found = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return found;
  }

  tableKey(): TableKey {
    const found = this.bytes();
    const end = found.length - 8;
    return { key: found.subarray(0, end), sequence: Number(found.readBigUInt64LE(end) >> 8n) };
  }
}
