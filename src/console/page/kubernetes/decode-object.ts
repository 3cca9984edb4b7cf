// Objects as a Kubernetes API server stores them: "k8s\0", then the message runtime.Unknown {1: {1: apiVersion, 2:
// kind}, 2: the object}.
import { type Field, type FieldTable, parseFields } from "./field-table.ts";
import { readFields, type WireField, type WireValue } from "./protobuf-fields.ts";

type Plain = string | number | bigint | boolean | null | readonly Plain[] | PlainMap;

/** A Map is used instead of an object, because field names are arbitrary and may include `__proto__`. */
type PlainMap = ReadonlyMap<string, Plain>;

interface StoredObject {
  readonly apiVersion: string;
  readonly kind: string;
  /** Whether its field names are known; if not, field numbers are used instead. */
  readonly isKnown: boolean;
  readonly content: PlainMap;
}

const markBytes = 4;
/** Schemas in custom resource definitions are recursive, but no object nests deeper than this. */
const depthMax = 100;

const lenientUtf8 = new TextDecoder();
const strictUtf8 = new TextDecoder("utf-8", { fatal: true });

/** @throws {RangeError} if the bytes are not such an object */
export function decodeObject(stored: Uint8Array, table: FieldTable): StoredObject {
  const unknown = readFields(stored.subarray(markBytes));
  const typeMeta = readFields(readBytes(unknown, 1));
  const apiVersion = lenientUtf8.decode(readBytes(typeMeta, 1));
  const kind = lenientUtf8.decode(readBytes(typeMeta, 2));
  const object = readBytes(unknown, 2);
  const type = table.kinds[`${apiVersion} ${kind}`];
  const fields = type === undefined ? guessMessage(object, 0) : new Decoder(table).content(object, type, 0);
  const content = new Map<string, Plain>([["apiVersion", apiVersion], ["kind", kind], ...fields]);
  return { apiVersion, kind, isKnown: type !== undefined, content };
}

function readBytes(fields: readonly WireField[], number: number): Uint8Array {
  const value = fields.find((field) => field.number === number)?.value;
  return value?.kind === "bytes" ? value.bytes : new Uint8Array();
}

function toBase64(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

function shorten(value: bigint): number | bigint {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

class Decoder {
  readonly #table: FieldTable;
  readonly #fields = new Map<number, ReadonlyMap<number, Field>>();

  constructor(table: FieldTable) {
    this.#table = table;
  }

  message(bytes: Uint8Array, type: number, depth: number): Plain {
    if (depth > depthMax) throw new RangeError("messages are nested too deeply");
    const special = this.#table.special[type];
    if (special === "Time" || special === "MicroTime") return decodeTime(readFields(bytes));
    if (special === "FieldsV1" || special === "RawExtension" || special === "JSON") {
      return decodeJson(readBytes(readFields(bytes), 1));
    }
    const content = this.content(bytes, type, depth);
    return special === undefined ? content : unwrap(special, content);
  }

  content(bytes: Uint8Array, type: number, depth: number): PlainMap {
    let fields = this.#fields.get(type);
    if (fields === undefined) {
      fields = parseFields(this.#table, type);
      this.#fields.set(type, fields);
    }
    const content = new Map<string, Plain>();
    for (const { number, value } of readFields(bytes)) {
      const field = fields.get(number);
      if (field === undefined) {
        content.set(String(number), guessValue(value, depth));
      } else if (field.form === "%") {
        const entries = (content.get(field.name) ?? new Map()) as Map<string, Plain>;
        entries.set(...this.#mapEntry(value, field, depth));
        content.set(field.name, entries);
      } else if (field.form === "*") {
        const items = (content.get(field.name) ?? []) as Plain[];
        items.push(this.#value(value, field, depth));
        content.set(field.name, items);
      } else if (field.form === "!" && value.kind === "bytes") {
        const inner = this.content(value.bytes, Number(field.type), depth + 1);
        for (const [name, item] of inner) content.set(name, item);
      } else {
        const decoded = this.#value(value, field, depth);
        // Kubernetes stores unset strings and structs as empty ones.
        if (!isEmpty(decoded)) content.set(field.name, decoded);
      }
    }
    return content;
  }

  #mapEntry(value: WireValue, field: Field, depth: number): [string, Plain] {
    const entry = readFields(value.kind === "bytes" ? value.bytes : new Uint8Array());
    const item = entry.find(({ number }) => number === 2)?.value;
    const name = lenientUtf8.decode(readBytes(entry, 1));
    return [name, item === undefined ? "" : this.#value(item, field, depth)];
  }

  #value(value: WireValue, { type }: Field, depth: number): Plain {
    if (value.kind === "integer") return type === "t" ? value.value !== 0n : shorten(value.value);
    if (value.kind === "fixed") return type === "d" ? toDouble(value.bytes) : toBase64(value.bytes);
    if (type === "s") return lenientUtf8.decode(value.bytes);
    if (type === "b") return toBase64(value.bytes);
    return this.message(value.bytes, Number(type), depth + 1);
  }
}

function toDouble(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getFloat64(0, true);
}

function isEmpty(value: Plain): boolean {
  return value === "" || value === null || (value instanceof Map && value.size === 0);
}

function readInteger(fields: readonly WireField[], number: number): number {
  const value = fields.find((field) => field.number === number)?.value;
  return value?.kind === "integer" ? Number(value.value) : 0;
}

function decodeTime(fields: readonly WireField[]): Plain {
  if (fields.length === 0) return null;
  const seconds = new Date(readInteger(fields, 1) * 1000);
  if (Number.isNaN(seconds.getTime())) return null;
  const micros = Math.floor(readInteger(fields, 2) / 1000);
  const fraction = micros === 0 ? "" : `.${String(micros).padStart(6, "0")}`;
  return seconds.toISOString().replace(".000Z", `${fraction}Z`);
}

function decodeJson(bytes: Uint8Array): Plain {
  const text = lenientUtf8.decode(bytes);
  try {
    return JSON.parse(text) as Plain;
  } catch {
    return text;
  }
}

function unwrap(special: string, content: ReadonlyMap<string, Plain>): Plain {
  switch (special) {
    case "Quantity":
      return content.get("string") ?? "0";
    case "IntOrString":
      return content.get("type") === 1 ? (content.get("strVal") ?? "") : (content.get("intVal") ?? 0);
    case "JSONSchemaPropsOrBool":
      return content.get("schema") ?? content.get("allows") ?? false;
    case "JSONSchemaPropsOrArray":
      return content.get("schema") ?? content.get("jSONSchemas") ?? [];
    default:
      return content.get("schema") ?? content.get("property") ?? [];
  }
}

/** Decodes a message without a schema. */
function guessMessage(bytes: Uint8Array, depth: number): PlainMap {
  if (depth > depthMax) throw new RangeError("messages are nested too deeply");
  const content = new Map<string, Plain>();
  for (const { number, value } of readFields(bytes)) {
    const name = String(number);
    const guessed = guessValue(value, depth);
    const known = content.get(name);
    if (known === undefined) content.set(name, guessed);
    else content.set(name, Array.isArray(known) ? [...known, guessed] : [known, guessed]);
  }
  return content;
}

function guessValue(value: WireValue, depth: number): Plain {
  if (value.kind === "integer") return shorten(value.value);
  if (value.kind === "fixed") return toBase64(value.bytes);
  try {
    const text = strictUtf8.decode(value.bytes);
    if (!/[^\P{Cc}\n\t]/u.test(text)) return text;
  } catch {
    // Not valid UTF-8.
  }
  try {
    return guessMessage(value.bytes, depth + 1);
  } catch {
    return toBase64(value.bytes);
  }
}
