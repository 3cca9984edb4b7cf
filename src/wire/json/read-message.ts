// Converts JSON to messages like protojson: fields have two names, unknown fields and enum names are ignored, and
// 64-bit integers may be numbers or strings. Maps are not supported: no request has one.
import { assert } from "../../platform/base/index.ts";
import {
  type AnyCodec,
  type AnyMessage,
  type Codec,
  type FieldDescriptor,
  nestingDepthMax,
} from "../protobuf/index.ts";
import { fieldsByName, jsonName } from "./field-names.ts";
import { JsonError } from "./json-error.ts";
import { parseString, type Token, TokenReader } from "./token-reader.ts";

/** Fields and list items read between two yields, in less than a millisecond. */
const itemsPerYield = 200;

/**
 * Parses a message from JSON. It yields regularly, so that the caller can pause.
 * @param value - a complete JSON value, checked by `ValueScanner`
 * @param options.itemsMax - limits the items of all lists together, because three bytes of JSON can become an object of
 * a hundred bytes
 * @throws {JsonError} with protojson's message
 */
export function* readMessage<T extends AnyMessage>(
  codec: Codec<T>,
  value: Buffer,
  { itemsMax = Number.POSITIVE_INFINITY }: { readonly itemsMax?: number } = {},
): Generator<void, T> {
  const reader = new MessageReader(new TokenReader(value), itemsMax);
  return (yield* reader.read(codec as unknown as AnyCodec)) as T;
}

/** A field's value; undefined leaves the field unset. */
type Value = unknown;

class MessageReader {
  readonly #tokens: TokenReader;
  readonly #itemsMax: number;
  #depth = 0;
  #count = 0;
  #items = 0;

  constructor(tokens: TokenReader, itemsMax: number) {
    this.#tokens = tokens;
    this.#itemsMax = itemsMax;
  }

  *read(codec: AnyCodec): Generator<void, AnyMessage> {
    if (++this.#depth > nestingDepthMax) throw new JsonError("proto: exceeded max recursion depth");
    this.#expect("{");
    const names = fieldsByName(codec);
    const values: Record<string, Value> = {};
    let seen = 0;
    let set = 0;
    for (let token = this.#tokens.next(); token.kind !== "}"; token = this.#tokens.next()) {
      if (++this.#count % itemsPerYield === 0) yield;
      const known = names.get(parseString(token.raw));
      if (known === undefined) {
        yield* this.#skipValue();
        continue;
      }
      const { field, bit, oneofBits } = known;
      if (seen & bit) throw this.#tokens.errorAt(token.at, `duplicate field ${token.raw}`);
      seen |= bit;
      if (this.#tokens.isNext("n")) {
        this.#tokens.next();
        continue;
      }
      if (set & oneofBits) {
        const text = `error parsing ${token.raw}, oneof ${codec.name}.${field.oneof} is already set`;
        throw this.#tokens.errorAt(token.at, text);
      }
      set |= bit;
      const value = field.repeated ? yield* this.#list(field) : yield* this.#single(field);
      if (value !== undefined) values[field.name] = value;
    }
    this.#depth--;
    return codec.create(values);
  }

  #expect(kind: Token["kind"]): void {
    const token = this.#tokens.next();
    if (token.kind !== kind) throw this.#tokens.unexpected(token);
  }

  *#skipValue(): Generator<void, void> {
    let open = 0;
    do {
      if (++this.#count % itemsPerYield === 0) yield;
      const { kind } = this.#tokens.next();
      if (kind === "{" || kind === "[") open++;
      else if (kind === "}" || kind === "]") open--;
    } while (open > 0);
  }

  *#list(field: FieldDescriptor): Generator<void, readonly Value[]> {
    this.#expect("[");
    const values: Value[] = [];
    while (!this.#tokens.isNext("]")) {
      if (++this.#count % itemsPerYield === 0) yield;
      if (++this.#items > this.#itemsMax) {
        throw new JsonError(`etcdserver: request is too large: its lists have more than ${this.#itemsMax} items`);
      }
      const value = yield* this.#single(field);
      if (value !== undefined) values.push(value);
    }
    this.#tokens.next();
    return values;
  }

  *#single(field: FieldDescriptor): Generator<void, Value> {
    if (field.type === "message") {
      assert(field.mapEntries === undefined, "no request has a map");
      return yield* this.read(field.codec());
    }
    return this.#scalar(field);
  }

  #scalar(field: ScalarField): Value {
    const token = this.#tokens.next();
    const scalar = parseScalar(field, token);
    if (scalar === undefined) {
      const text = `invalid value for ${field.type} field ${jsonName(field)}: ${token.raw}`;
      throw this.#tokens.errorAt(token.at, text);
    }
    return scalar.value;
  }
}

type ScalarField = Exclude<FieldDescriptor, { readonly type: "message" }>;

/** @returns undefined if the token is not valid for the field */
function parseScalar(field: ScalarField, token: Token): { readonly value: Value } | undefined {
  switch (field.type) {
    case "bool":
      return token.kind === "true" || token.kind === "false" ? { value: token.kind === "true" } : undefined;
    case "string":
      return token.kind === "string" ? { value: parseString(token.raw) } : undefined;
    case "bytes": {
      const bytes = token.kind === "string" ? readBase64(parseString(token.raw)) : undefined;
      return bytes === undefined ? undefined : { value: bytes };
    }
    case "enum":
      return parseEnum(field, token);
    default:
      return parseInteger(field, token);
  }
}

function parseEnum(
  { values }: Extract<FieldDescriptor, { readonly type: "enum" }>,
  token: Token,
): { readonly value: Value } | undefined {
  if (token.kind === "string") {
    const name = parseString(token.raw);
    return { value: Object.hasOwn(values, name) ? values[name] : undefined };
  }
  const number = token.kind === "number" ? readInteger(token.raw) : undefined;
  return number === undefined || BigInt.asIntN(32, number) !== number ? undefined : { value: Number(number) };
}

function parseInteger(
  field: Exclude<ScalarField, { readonly type: "enum" }>,
  token: Token,
): { readonly value: Value } | undefined {
  if (token.kind !== "number" && token.kind !== "string") return undefined;
  const number = readInteger(token.kind === "string" ? parseString(token.raw) : token.raw);
  if (number === undefined) return undefined;
  const fitting =
    field.type === "int64" ? BigInt.asIntN(64, number) : BigInt.asUintN(field.type === "uint64" ? 64 : 32, number);
  if (fitting !== number) return undefined;
  if ("held" in field && field.held === "bigint") return { value: number };
  const held = Number(number);
  return Number.isSafeInteger(held) ? { value: held } : undefined;
}

/**
 * Decodes base64 like protojson: the standard or the URL alphabet, with or without padding.
 * @returns undefined if the text is invalid
 */
function readBase64(text: string): Buffer | undefined {
  const isUrl = text.includes("-") || text.includes("_");
  if (isUrl && (text.includes("+") || text.includes("/"))) return undefined;
  const isPadded = text.length % 4 === 0;
  // Go ignores line breaks.
  const digits = /[\r\n]/.test(text) ? text.replace(/[\r\n]/g, "") : text;
  const paddedAt = digits.indexOf("=");
  const count = paddedAt < 0 ? digits.length : paddedAt;
  const padding = digits.length - count;
  if (padding > 0 && (!isPadded || padding > 2 || (padding === 2 && !digits.endsWith("==")))) {
    return undefined;
  }
  if (isPadded ? digits.length % 4 !== 0 : count % 4 === 1) return undefined;
  const bytes = Buffer.from(digits, "base64");
  // Node skips invalid characters, so a short result shows that there were some.
  return bytes.length === Math.floor((count * 3) / 4) ? bytes : undefined;
}

const numberPattern = /^(-?)(0|[1-9][0-9]*)(?:\.([0-9]+))?(?:[eE]([-+]?[0-9]+))?$/;
const plainPattern = /^(?:0|-?[1-9][0-9]{0,18})$/;
/** Digits of the largest uint64. */
const digitsMax = 20;

/**
 * Reads a JSON number with an integer value, such as `100`, `1e2` or `100.0`.
 * @returns undefined if it is not an integer or has more digits than a uint64
 */
function readInteger(text: string): bigint | undefined {
  if (plainPattern.test(text)) return BigInt(text);
  const parts = numberPattern.exec(text);
  if (parts === null) return undefined;
  const whole = parts[2] === "0" ? "" : parts[2]!;
  // Without the lookbehind, the search would start again at every zero, which takes quadratic time.
  const fraction = (parts[3] ?? "").replace(/(?<!0)0+$/, "");
  if (whole === "" && fraction === "") return 0n;
  const exponent = Number(parts[4] ?? 0);
  if (Math.abs(exponent) > 0x7fff_ffff) return undefined;
  const digits = shiftPoint(whole, fraction, exponent);
  return digits === undefined ? undefined : BigInt(`${parts[1]}${digits}`);
}

function shiftPoint(whole: string, fraction: string, exponent: number): string | undefined {
  if (exponent >= 0) {
    if (fraction.length > exponent || whole.length + exponent > digitsMax) return undefined;
    return whole + fraction.padEnd(exponent, "0");
  }
  const end = whole.length + exponent;
  if (fraction !== "" || end < 0 || !/^0*$/.test(whole.slice(end))) return undefined;
  return end > digitsMax ? undefined : whole.slice(0, end);
}
