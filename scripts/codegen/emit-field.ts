// The TypeScript code for each type of field: its type, its default, when it is written, and the statements to size,
// write and read one value. `value` is always an expression for the value.
import type { FieldSchema, FieldType } from "./schema.ts";

/** 0 varint, 1 eight bytes, 2 length-delimited. */
type WireType = 0 | 1 | 2;

interface FieldCode {
  readonly tsType: string;
  readonly wireType: WireType;
  /** For fields with implicit presence; undefined for messages, whose default is created when needed. */
  readonly zero: string | undefined;
  isSet(value: string): string;
  /** An expression for the bytes after the tag. */
  size(value: string): string;
  /** Statements that move `at` from the end of the value to its start. */
  write(value: string): string;
  /** The same for a value that `isSet`, if that already determines it. */
  readonly writeSet?: string;
  /** An expression; for messages it is evaluated between enter and leave. */
  read(where: string): string;
}

function varint(reader: string): FieldCode {
  return {
    tsType: "number",
    wireType: 0,
    zero: "0",
    isSet: (value) => `${value} !== 0`,
    size: (value) => `sizeVarint(${value})`,
    write: (value) => `at = writeVarintBefore(${value}, into, at);`,
    read: (where) => `reader.${reader}(${where})`,
  };
}

function varint64(reader: string): FieldCode {
  return {
    tsType: "bigint",
    wireType: 0,
    zero: "0n",
    isSet: (value) => `${value} !== 0n`,
    size: (value) => `sizeVarint64(${value})`,
    write: (value) => `at = writeVarint64Before(${value}, into, at);`,
    read: (where) => `reader.${reader}(${where})`,
  };
}

const fixed64: FieldCode = {
  ...varint64("fixed64"),
  wireType: 1,
  size: () => "8",
  write: (value) => `at -= 8; into.writeBigUInt64LE(${value}, at);`,
};

const bool: FieldCode = {
  tsType: "boolean",
  wireType: 0,
  zero: "false",
  isSet: (value) => value,
  size: () => "1",
  write: (value) => `into[--at] = ${value} ? 1 : 0;`,
  writeSet: "into[--at] = 1;",
  read: (where) => `reader.bool(${where})`,
};

const bytes: FieldCode = {
  tsType: "Buffer",
  wireType: 2,
  zero: "emptyBytes",
  isSet: (value) => `${value}.length > 0`,
  size: (value) => `sizeDelimited(${value}.length)`,
  write: (value) => `at = writeBytesBefore(${value}, into, at);`,
  read: (where) => `reader.bytes(${where})`,
};

const text: FieldCode = {
  tsType: "string",
  wireType: 2,
  zero: '""',
  isSet: (value) => `${value} !== ""`,
  size: (value) => `sizeDelimited(sizeText(${value}))`,
  write: (value) => `at = writeTextBefore(${value}, into, at);`,
  read: (where) => `reader.string(${where})`,
};

function enumeration(tsName: string): FieldCode {
  return { ...varint("int32"), tsType: tsName, read: (w) => `reader.int32(${w}) as ${tsName}` };
}

function message(tsName: string): FieldCode {
  return {
    tsType: tsName,
    wireType: 2,
    zero: undefined,
    isSet: (value) => `${value} !== undefined`,
    size: (value) => `sizeDelimited(${tsName}.size(${value}))`,
    write: (value) =>
      `const end = at; at = ${tsName}.writeBefore(${value}, into, end); at = writeVarintBefore(end - at, into, at);`,
    read: () => `${tsName}.read(reader)`,
  };
}

export function codeOf(type: FieldType): FieldCode {
  if (type.kind === "enum") return enumeration(type.target.tsName);
  if (type.kind === "message") return message(type.target.tsName);
  switch (type.scalar) {
    case "bytes":
      return bytes;
    case "string":
      return text;
    case "bool":
      return bool;
    case "uint32":
      return varint("uint32");
    case "fixed64":
      return fixed64;
    case "int64":
      return type.held === "number" ? varint("int64Number") : varint64("int64");
    case "uint64":
      return type.held === "number" ? varint("uint64Number") : varint64("uint64");
  }
}

/** The type of the property in the interface. */
export function propertyType(field: FieldSchema): string {
  const { tsType } = codeOf(field.type);
  if (field.repeated) return `readonly ${tsType}[]`;
  return field.presence === "explicit" ? `${tsType} | undefined` : tsType;
}

/** The value of an absent field; undefined if that is undefined. */
export function absentValue(field: FieldSchema): string | undefined {
  if (field.repeated) return "emptyList";
  if (field.presence === "explicit") return undefined;
  const { zero, tsType } = codeOf(field.type);
  return zero ?? `${tsType}.create()`;
}

export function tagOf(field: FieldSchema, wireType: WireType): number {
  return field.number * 8 + wireType;
}

/** The bytes of a tag. */
export function tagBytes(tag: number): number[] {
  const all: number[] = [];
  for (; tag > 0x7f; tag >>>= 7) all.push((tag & 0x7f) | 0x80);
  return [...all, tag];
}
