// Converts messages of any size to JSON while their bytes arrive, holding no more than one small field at a time.
//
// JSON has the fields in the order of the .proto file, and protobuf may have any order. So small fields are kept until
// a list or a large field follows, which is written at once. The items of a list must be adjacent, as in every encoder.
import { assert } from "../../platform/base/index.ts";
import { type AnyCodec, Reader } from "../protobuf/index.ts";
import { type FieldText, findLayout, messageText, valueText } from "./message-text.ts";

/** Larger fields are converted in parts. This size takes less than a millisecond. */
const wholeBytesMax = 64 * 1024;
/** The small fields of a large message are yielded together, once they have this size. */
const groupBytes = 8 * 1024;
/** The maximum size of a field's tag together with its length or numeric value. */
const fieldHeadBytesMax = 15;

/** Yields pieces of JSON, or undefined when it needs more bytes. */
type Pieces = Generator<string | undefined, void>;

/**
 * Yields the JSON in pieces, each after at most a millisecond of work.
 * @throws {ProtobufError}
 */
export function writeMessage(codec: AnyCodec, bytes: Buffer): Generator<string, void> {
  return new MessageWriter(codec, bytes.length).write(bytes);
}

export class MessageWriter {
  readonly #pieces: Pieces;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  /** Position of `#bytes` in the message. */
  #offset = 0;

  constructor(codec: AnyCodec, length: number) {
    this.#pieces = this.#message(codec, length);
  }

  /** Yields as much JSON as these next bytes allow. @throws {ProtobufError} */
  *write(slice: Buffer): Generator<string, void> {
    const rest = this.#bytes.subarray(this.#at);
    this.#offset += this.#at;
    this.#bytes = rest.length === 0 ? slice : Buffer.concat([rest, slice]);
    this.#at = 0;
    for (let piece = this.#pieces.next().value; piece !== undefined; piece = this.#pieces.next().value) yield piece;
  }

  get #position(): number {
    return this.#offset + this.#at;
  }

  get #availableBytes(): number {
    return this.#bytes.length - this.#at;
  }

  /** Consumes the next `length` bytes, and returns a reader for them. */
  #take(length: number): Reader {
    this.#at += length;
    return new Reader(this.#bytes, this.#at - length, this.#at);
  }

  *#message(codec: AnyCodec, length: number): Pieces {
    if (length <= wholeBytesMax) {
      while (this.#availableBytes < length) yield undefined;
      yield messageText(this.#take(length), codec);
      return;
    }
    const { inOrder, byNumber } = findLayout(codec);
    const object = new JsonObject(inOrder);
    let text = "";
    let groupEnd = this.#position + groupBytes;
    for (const end = this.#position + length; this.#position < end;) {
      if (this.#position >= groupEnd) {
        yield text;
        text = "";
        groupEnd = this.#position + groupBytes;
      }
      const headBytesMax = Math.min(fieldHeadBytesMax, end - this.#position);
      while (this.#availableBytes < headBytesMax) yield undefined;
      const { tag, headBytes, bodyBytes } = this.#peekField(codec, headBytesMax);
      assert(this.#position + headBytes + bodyBytes <= end, "a field ends within its message");
      const known = byNumber[tag >>> 3];
      if (bodyBytes > wholeBytesMax && (known?.field.type === "message" || known?.field.type === "bytes")) {
        this.#at += headBytes;
        yield text + object.begin(known);
        text = "";
        yield* known.field.type === "message" ? this.#message(known.field.codec(), bodyBytes) : this.#base64(bodyBytes);
        continue;
      }
      while (this.#availableBytes < headBytes + bodyBytes) yield undefined;
      const reader = this.#take(headBytes + bodyBytes);
      if (known === undefined) continue;
      const value = valueText(reader, known, reader.tag(codec.name));
      if (known.field.repeated) text += object.begin(known) + value;
      else object.keep(known, value);
    }
    yield text + object.end();
  }

  #peekField(codec: AnyCodec, bytesMax: number): { tag: number; headBytes: number; bodyBytes: number } {
    const reader = new Reader(this.#bytes, this.#at, this.#at + bytesMax);
    const tag = reader.tag(codec.name);
    const isDelimited = (tag & 7) === 2;
    const bodyBytes = isDelimited ? reader.uint32(codec.name) : 0;
    if (!isDelimited) reader.skip(tag, undefined, { name: codec.name, fields: [] });
    return { tag, headBytes: reader.at - this.#at, bodyBytes };
  }

  *#base64(length: number): Pieces {
    for (let left = length; left > 0;) {
      // Base64 encodes groups of three bytes, so every part but the last must be a multiple of three bytes long.
      const part = Math.min(left, 3 * (wholeBytesMax / 4));
      while (this.#availableBytes < part) yield undefined;
      yield this.#bytes.toString("base64", this.#at, this.#at + part);
      this.#at += part;
      left -= part;
    }
  }
}

/** Writes the names and punctuation of a JSON object, and buffers small fields to emit them in .proto order. */
class JsonObject {
  readonly #fields: readonly FieldText[];
  readonly #kept = new Map<FieldText, string>();
  readonly #written = new Set<FieldText>();
  /** The field whose value was written last, and which is not closed yet. */
  #open: FieldText | undefined;

  constructor(fields: readonly FieldText[]) {
    this.#fields = fields;
  }

  keep(field: FieldText, value: string): void {
    if (value !== field.omitted) this.#kept.set(field, value);
  }

  /** The text before a value of this field. */
  begin(field: FieldText): string {
    if (field === this.#open && field.field.repeated) return field.separator;
    const before = this.#flush(field.index) + this.#label(field);
    this.#open = field;
    return before;
  }

  end(): string {
    const rest = this.#flush(this.#fields.length);
    return this.#written.size === 0 ? "{}" : `${rest}}`;
  }

  /** Closes the open field, and writes the buffered values among the first `count` fields. */
  #flush(count: number): string {
    let text = this.#open?.closing ?? "";
    for (const field of this.#fields.slice(0, count)) {
      const value = this.#kept.get(field);
      if (this.#kept.delete(field)) text += this.#label(field) + value + field.closing;
    }
    return text;
  }

  #label(field: FieldText): string {
    assert(!this.#written.has(field), "the parts of a field are adjacent");
    this.#written.add(field);
    return this.#written.size === 1 ? field.opening : field.following;
  }
}
