// Converts encoded messages to JSON like protojson with proto names: fields in the order of the .proto file, without
// zero and empty ones, 64-bit integers as strings. Maps are not supported: no response of the gateway has one.
import { type AnyCodec, enumName, type FieldDescriptor, type Reader } from "../protobuf/index.ts";

function isDelimited(tag: number): boolean {
  return (tag & 7) === 2;
}

/** @throws {ProtobufError} */
export function messageText(reader: Reader, codec: AnyCodec): string {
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
    else if (!isOmitted(field, value)) values[index] = value;
  }
  let text = "";
  for (const [index, { protoName, repeated }] of fields.entries()) {
    const value = values[index];
    if (value === undefined) continue;
    text += `${text === "" ? "" : ","}"${protoName}":${repeated ? `[${value}]` : value}`;
  }
  return `{${text}}`;
}

/** Whether this is the text of a default value that JSON leaves out. */
export function isOmitted(field: FieldDescriptor, value: string): boolean {
  if (field.repeated || field.presence !== "implicit") return false;
  return value === '""' || value === '"0"' || value === "0" || value === "false";
}

/** A packed list becomes one text with commas. */
export function valueText(reader: Reader, field: FieldDescriptor, tag: number): string {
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
