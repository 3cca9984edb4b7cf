// Converts encoded messages to JSON like protojson with proto names: fields in the order of the .proto file, without
// zero and empty ones, 64-bit integers as strings. Maps are not supported: no response of the gateway has one.
import { type AnyCodec, enumName, type FieldDescriptor, Reader } from "../protobuf/index.ts";

/** The constant parts of a field's JSON. Each concatenation allocates, so they are joined in advance. */
export interface FieldText {
  readonly field: FieldDescriptor;
  /** The field's position in the .proto file. */
  readonly index: number;
  /** The text before the first value, if the field is the first of its object, and if it is not. */
  readonly opening: string;
  readonly following: string;
  readonly separator: string;
  readonly closing: string;
  /** The result of `valueText` for a default value that JSON leaves out. */
  readonly omitted: string | undefined;
}

export interface MessageLayout {
  readonly inOrder: readonly FieldText[];
  readonly byNumber: readonly (FieldText | undefined)[];
}

const defaultTexts = { bytes: "", string: '""', bool: "false", uint32: "0", int64: "0", uint64: "0", enum: "0" };
const layouts = new Map<AnyCodec, MessageLayout>();

export function findLayout(codec: AnyCodec): MessageLayout {
  return layouts.getOrInsertComputed(codec, createLayout);
}

function createLayout({ fields }: AnyCodec): MessageLayout {
  const byNumber: FieldText[] = [];
  const inOrder = fields.map((field, index): FieldText => {
    const { type, repeated, protoName, presence } = field;
    const quote = type === "bytes" || type === "int64" || type === "uint64" ? '"' : "";
    const label = `"${protoName}":${repeated ? "[" : ""}${quote}`;
    return {
      field,
      index,
      opening: `{${label}`,
      following: `,${label}`,
      separator: `${quote},${quote}`,
      closing: repeated ? `${quote}]` : quote,
      omitted: repeated || presence !== "implicit" || type === "message" ? undefined : defaultTexts[type],
    };
  });
  for (const text of inOrder) byNumber[text.field.number] = text;
  return { inOrder, byNumber };
}

/** The JSON of a message, in one piece of work. @throws {ProtobufError} */
export function formatMessage(codec: AnyCodec, bytes: Buffer): string {
  return messageText(new Reader(bytes), codec);
}

/** @throws {ProtobufError} */
export function messageText(reader: Reader, codec: AnyCodec): string {
  const { inOrder, byNumber } = findLayout(codec);
  const values = new Array<string | undefined>(inOrder.length);
  while (reader.at < reader.end) {
    const tag = reader.tag(codec.name);
    const known = byNumber[tag >>> 3];
    if (known === undefined) {
      reader.skip(tag, undefined, codec);
      continue;
    }
    const value = valueText(reader, known, tag);
    const before = known.field.repeated ? values[known.index] : undefined;
    if (before !== undefined) values[known.index] = before + known.separator + value;
    else if (value !== known.omitted) values[known.index] = value;
  }
  let text = "";
  for (const { index, opening, following, closing } of inOrder) {
    const value = values[index];
    if (value !== undefined) text += (text === "" ? opening : following) + value + closing;
  }
  return text === "" ? "{}" : `${text}}`;
}

/** A value without the quotes that `FieldText` has. A packed list becomes one text with separators. */
export function valueText(reader: Reader, { field, separator }: FieldText, tag: number): string {
  const isPacked = (tag & 7) === 2 && isNumeric(field);
  if (field.type !== "message" && !isPacked) return scalarText(reader, field);
  const outer = reader.enter(field.protoName);
  let text = "";
  if (field.type === "message") text = messageText(reader, field.codec());
  else {
    while (reader.at < reader.end) text += (text === "" ? "" : separator) + scalarText(reader, field);
  }
  reader.leave(outer);
  return text;
}

function isNumeric({ type }: FieldDescriptor): boolean {
  return type !== "message" && type !== "bytes" && type !== "string";
}

function scalarText(reader: Reader, field: Exclude<FieldDescriptor, { readonly type: "message" }>): string {
  const where = field.protoName;
  switch (field.type) {
    case "bytes":
      return reader.base64(where);
    case "string":
      return JSON.stringify(reader.string(where));
    case "bool":
      return String(reader.bool(where));
    case "uint32":
      return String(reader.uint32(where));
    case "enum": {
      const value = reader.int32(where);
      const name = enumName(field.values, value);
      return name === String(value) ? name : `"${name}"`;
    }
    case "int64":
      return reader.int64Text(where);
    case "uint64":
      return reader.uint64Text(where);
  }
}
