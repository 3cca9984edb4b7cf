// Converts encoded messages to JSON like protojson with proto names: fields in the order of the .proto file, without
// zero and empty ones, 64-bit integers as strings. Maps are not supported: no response of the gateway has one.
import { type AnyCodec, enumName, type FieldDescriptor, Reader } from "../protobuf/index.ts";

/** Larger messages are converted in parts. This size takes less than a millisecond. */
const wholeBytesMax = 64 * 1024;
/** Fields of a large message that are indexed between two pauses. */
const fieldsPerYield = 2_000;

/**
 * Yields the JSON in pieces, each after at most a millisecond of work. Pieces may be empty.
 * @throws {ProtobufError}
 */
export function* writeMessage(
  codec: AnyCodec,
  bytes: Buffer,
  { start = 0, end = bytes.length }: { readonly start?: number; readonly end?: number } = {},
): Generator<string, void> {
  if (end - start <= wholeBytesMax) {
    yield messageText(new Reader(bytes, start, end), codec);
    return;
  }
  const places = new Map<FieldDescriptor, number[]>();
  const reader = new Reader(bytes, start, end);
  for (let count = 1; reader.at < reader.end; count++) {
    const place = reader.at;
    const field = skipField(reader, codec);
    if (field !== undefined) {
      const known = places.get(field);
      if (known === undefined) places.set(field, [place]);
      else known.push(place);
    }
    if (count % fieldsPerYield === 0) yield "";
  }
  let before = "{";
  for (const field of codec.fields) {
    const at = places.get(field);
    if (at === undefined) continue;
    yield `${before}"${field.protoName}":${field.repeated ? "[" : ""}`;
    before = ",";
    for (const [index, place] of (field.repeated ? at : at.slice(-1)).entries()) {
      if (index > 0) yield ",";
      yield* writeValue(field, bytes, { start: place, end });
    }
    if (field.repeated) yield "]";
  }
  yield "}";
}

function* writeValue(
  field: FieldDescriptor,
  bytes: Buffer,
  { start, end }: { readonly start: number; readonly end: number },
): Generator<string, void> {
  const reader = new Reader(bytes, start, end);
  const tag = reader.tag(field.protoName);
  if (field.type !== "message") {
    yield valueText(reader, field, tag);
    return;
  }
  reader.enter(field.protoName);
  yield* writeMessage(field.codec(), bytes, { start: reader.at, end: reader.end });
}

/** @returns undefined if this version does not know the field */
function findField(codec: AnyCodec, tag: number): FieldDescriptor | undefined {
  const number = tag >>> 3;
  for (const field of codec.fields) if (field.number === number) return field;
  return undefined;
}

function isDelimited(tag: number): boolean {
  return (tag & 7) === 2;
}

/** Skips a field. @returns its descriptor, undefined if it is unknown */
function skipField(reader: Reader, codec: AnyCodec): FieldDescriptor | undefined {
  const tag = reader.tag(codec.name);
  const field = findField(codec, tag);
  if (field === undefined) reader.skip(tag, undefined, codec);
  else if (isDelimited(tag)) {
    const outer = reader.enter(field.protoName);
    reader.at = reader.end;
    reader.leave(outer);
  } else reader.uint64(field.protoName);
  return field;
}

function messageText(reader: Reader, codec: AnyCodec): string {
  const { fields } = codec;
  const values: (string | undefined)[] = fields.map(() => undefined);
  while (reader.at < reader.end) {
    const tag = reader.tag(codec.name);
    const index = fields.findIndex(({ number }) => number === tag >>> 3);
    const field = fields[index];
    if (field === undefined) {
      reader.skip(tag, undefined, codec);
      continue;
    }
    const value = valueText(reader, field, tag);
    const before = field.repeated ? values[index] : undefined;
    if (before !== undefined) values[index] = `${before},${value}`;
    else if (field.repeated || field.presence !== "implicit" || !isDefault(value)) {
      values[index] = value;
    }
  }
  let text = "";
  for (const [index, { protoName, repeated }] of fields.entries()) {
    const value = values[index];
    if (value === undefined) continue;
    text += `${text === "" ? "" : ","}"${protoName}":${repeated ? `[${value}]` : value}`;
  }
  return `{${text}}`;
}

/** Whether this is the text of a default value. */
function isDefault(value: string): boolean {
  return value === '""' || value === '"0"' || value === "0" || value === "false";
}

/** A packed list becomes one text with commas. */
function valueText(reader: Reader, field: FieldDescriptor, tag: number): string {
  const isPacked = isDelimited(tag) && isNumeric(field);
  if (field.type !== "message" && !isPacked) return scalarText(reader, field);
  const outer = reader.enter(field.protoName);
  let text = "";
  if (field.type === "message") text = messageText(reader, field.codec());
  else {
    while (reader.at < reader.end) text += `${text === "" ? "" : ","}${scalarText(reader, field)}`;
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
      return `"${reader.bytes(where).toString("base64")}"`;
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
      return `"${reader.int64Text(where)}"`;
    case "uint64":
      return `"${reader.uint64Text(where)}"`;
  }
}
