import { isUtf8 } from "node:buffer";
import { assert } from "../../platform/base/index.ts";
import { emptyBytes } from "./empty.ts";
import { nestingDepthMax } from "./limits.ts";
import { ProtobufError, type ProtobufErrorReason } from "./protobuf-error.ts";
import { highWord, lowWord, signed, unsigned, words } from "./words.ts";

const twoTo31 = 0x8000_0000;
const twoTo32 = 0x1_0000_0000;

/** The part of a Codec that lists the fields of its message type. */
interface KnownFields {
  readonly name: string;
  readonly fields: readonly { readonly protoName: string; readonly number: number }[];
}

/** The part of a Codec that reads a nested message. */
interface NestedCodec<T> {
  create(): T;
  read(reader: Reader): T;
}

/**
 * - strict: for responses and files. Rejects groups, tags over 32 bits, and nesting beyond `nestingDepthMax`.
 * - request: strict, and strings must be UTF-8. The other modes replace invalid bytes with U+FFFD, which would make
 *   different passwords or names equal; they have to, as upstream up to 3.6 stores such strings.
 * - known: strict, and unknown fields are dropped.
 * - committed: for log entries, which must be read whatever upstream etcd let through. Nesting is unlimited. Inside the
 *   outermost message, groups, long tags and known fields of another wire type are skipped as unknown fields.
 */
type ReadMode = "strict" | "request" | "known" | "committed";

const startOfGroup = 3;
const endOfGroup = 4;

/** Positions of unknown fields: start and end of each run, alternating. */
export type UnknownRuns = number[];

/**
 * Reads the parts of messages from one buffer, front to back. For any input it never reads past `end`, and throws only
 * ProtobufError. `where` is always the full name of what is being read, for that error.
 */
export class Reader {
  readonly #bytes: Buffer;
  /** Position of the next byte. */
  at: number;
  /** End of the innermost open message. */
  end: number;
  /** Whether any unknown field was skipped. */
  hasSkipped = false;
  #mode: ReadMode = "strict";
  /** Reads the recursive fields that were deferred. */
  #deferred: (() => void)[] | undefined;
  #depth = 0;
  #tagAt = 0;
  /** The low and high 32 bits of the last varint that was read. */
  #low = 0;
  #high = 0;

  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    assert(0 <= start && start <= end && end <= bytes.length, "a reader stays in its buffer");
    this.#bytes = bytes;
    this.at = start;
    this.end = end;
  }

  /** Reads one message up to `end`. */
  message<T>(codec: NestedCodec<T>, mode: ReadMode): T {
    this.#mode = mode;
    const message = codec.read(this);
    for (let read = this.#deferred?.pop(); read !== undefined; read = this.#deferred?.pop()) read();
    return message;
  }

  /**
   * Reads the open message, whose type may contain itself. In a committed entry it may be nested deeper than the call
   * stack allows, so the result is filled in after the outermost message has been read.
   */
  recurse<T extends object>(codec: NestedCodec<T>): T {
    if (this.#mode !== "committed") return codec.read(this);
    const message = codec.create();
    const { at, end } = this;
    this.#deferred ??= [];
    this.#deferred.push(() => {
      this.at = at;
      this.end = end;
      this.#depth = 1;
      Object.assign(message, codec.read(this));
    });
    this.at = end;
    return message;
  }

  /** The outermost message is always read strictly, because a failure there is how a v2 log entry is recognized. */
  get #isLenient(): boolean {
    return this.#mode === "committed" && this.#depth > 0;
  }

  #fail(fault: ProtobufErrorReason, where: string, wireType = 0): never {
    throw new ProtobufError(fault, { where, position: this.at, wireType });
  }

  #byte(where: string): number {
    if (this.at >= this.end) this.#fail("truncated", where);
    return this.#bytes[this.at++]!;
  }

  /** Reads a varint into #low and #high. Bits beyond the 64th are dropped, as gogo-proto does. */
  #varint(where: string): void {
    const first = this.#byte(where);
    this.#low = first;
    this.#high = 0;
    if (first >= 0x80) this.#longVarint(first & 0x7f, where);
  }

  #longVarint(low: number, where: string): void {
    for (let shift = 7; shift < 28; shift += 7) {
      const byte = this.#byte(where);
      low |= (byte & 0x7f) << shift;
      if (byte < 0x80) {
        this.#low = low;
        return;
      }
    }
    let byte = this.#byte(where);
    this.#low = (low | (byte << 28)) >>> 0;
    let high = (byte & 0x7f) >>> 4;
    for (let shift = 3; byte >= 0x80; shift += 7) {
      if (shift > 31) this.#fail("varint over 10 bytes", where);
      byte = this.#byte(where);
      high |= (byte & 0x7f) << shift;
    }
    this.#high = high >>> 0;
  }

  /** Field number and wire type. Call only when at < end. */
  tag(where: string): number {
    this.#tagAt = this.at;
    this.#varint(where);
    return this.#high === 0 ? this.#low : this.#longTag(where);
  }

  /**
   * Handles a tag of more than 32 bits. Upstream preserves such a field only if it is unknown, so the tag is mapped to
   * the highest field number, which makes it unknown here too.
   */
  #longTag(where: string): number {
    if (!this.#isLenient) this.#fail("tag over 32 bits", where);
    return (this.#low | ~7) >>> 0;
  }

  bool(where: string): boolean {
    this.#varint(where);
    return (this.#low | this.#high) !== 0;
  }

  /** Low 32 bits of the varint, as every implementation reads them. */
  uint32(where: string): number {
    this.#varint(where);
    return this.#low;
  }

  /** Low 32 bits of the varint, signed: also how enums are read. */
  int32(where: string): number {
    this.#varint(where);
    return this.#low | 0;
  }

  int64(where: string): bigint {
    this.#varint(where);
    words[lowWord] = this.#low;
    words[highWord] = this.#high;
    return signed[0]!;
  }

  uint64(where: string): bigint {
    this.#varint(where);
    words[lowWord] = this.#low;
    words[highWord] = this.#high;
    return unsigned[0]!;
  }

  fixed64(where: string): bigint {
    this.#skipBytes(8, where);
    return this.#bytes.readBigUInt64LE(this.at - 8);
  }

  /** An int64 in decimal. */
  int64Text(where: string): string {
    this.#varint(where);
    if (this.#high === 0) return String(this.#low);
    words[lowWord] = this.#low;
    words[highWord] = this.#high;
    return String(signed[0]);
  }

  /** A uint64 in decimal. */
  uint64Text(where: string): string {
    this.#varint(where);
    if (this.#high === 0) return String(this.#low);
    words[lowWord] = this.#low;
    words[highWord] = this.#high;
    return String(unsigned[0]);
  }

  /** An int64 that must be a safe integer. */
  int64Number(where: string): number {
    this.#varint(where);
    if (this.#high === 0) return this.#low;
    return this.#safe((this.#high | 0) * twoTo32 + this.#low, where);
  }

  /** A uint64 that must be a safe integer. */
  uint64Number(where: string): number {
    this.#varint(where);
    if (this.#high === 0) return this.#low;
    return this.#safe(this.#high * twoTo32 + this.#low, where);
  }

  #safe(value: number, where: string): number {
    if (!Number.isSafeInteger(value)) this.#fail("number over 2^53", where);
    return value;
  }

  /** Reads a length, and checks that it fits into the open message. */
  #length(where: string): number {
    this.#varint(where);
    const length = this.#low;
    if (this.#high >= twoTo31) this.#fail("negative length", where);
    if (this.#high !== 0 || length > this.end - this.at) this.#fail("truncated", where);
    return length;
  }

  /** Zero-copy: a view of the buffer that is being read. */
  bytes(where: string): Buffer {
    const length = this.#length(where);
    if (length === 0) return emptyBytes;
    const start = this.at;
    this.at = start + length;
    return this.#bytes.subarray(start, this.at);
  }

  /** A bytes field in base64. */
  base64(where: string): string {
    const length = this.#length(where);
    this.at += length;
    return this.#bytes.toString("base64", this.at - length, this.at);
  }

  string(where: string): string {
    const length = this.#length(where);
    if (length === 0) return "";
    const start = this.at;
    this.at = start + length;
    if (this.#mode === "request" && !isUtf8(this.#bytes.subarray(start, this.at))) this.#fail("invalid UTF-8", where);
    return this.#bytes.toString("utf8", start, this.at);
  }

  /** Narrows `end` to a message (or packed list) that begins here, and returns the value to pass to `leave`. */
  enter(where: string): number {
    const length = this.#length(where);
    if (++this.#depth > nestingDepthMax) this.#fail("nested too deeply", where);
    const outer = this.end;
    this.end = this.at + length;
    return outer;
  }

  leave(outer: number): void {
    this.#depth--;
    this.end = outer;
  }

  /** Skips a field unknown to `message`, and returns `runs` with its position in the buffer. */
  skip(tag: number, runs: UnknownRuns | undefined, message: KnownFields): UnknownRuns {
    const start = this.#tagAt;
    const isLenient = this.#isLenient;
    if (!isLenient) this.#checkUnknown(tag, message);
    if (isLenient && (tag & 7) === startOfGroup) this.#skipGroup(message.name);
    else this.#skipValue(tag & 7, message.name);
    this.hasSkipped = true;
    if (runs === undefined) return [start, this.at];
    if (runs[runs.length - 1] === start) runs[runs.length - 1] = this.at;
    else runs.push(start, this.at);
    return runs;
  }

  #checkUnknown(tag: number, message: KnownFields): void {
    const number = tag >>> 3;
    const wireType = tag & 7;
    if (wireType === endOfGroup) this.#fail("group or unknown wire type", message.name, wireType);
    if (number === 0) this.#fail("field number 0", message.name, wireType);
    const known = message.fields.find((field) => field.number === number);
    if (known !== undefined) {
      const where = `${message.name}.${known.protoName}`;
      this.#fail("wire type of another field type", where, wireType);
    }
  }

  #skipGroup(where: string): void {
    for (let open = 1; open > 0;) {
      const wireType = this.uint32(where) & 7;
      if (wireType === startOfGroup) open++;
      else if (wireType === endOfGroup) open--;
      else this.#skipValue(wireType, where);
    }
  }

  #skipValue(wireType: number, where: string): void {
    switch (wireType) {
      case 0:
        this.#varint(where);
        return;
      case 1:
        this.#skipBytes(8, where);
        return;
      case 2:
        this.#skipBytes(this.#length(where), where);
        return;
      case 5:
        this.#skipBytes(4, where);
        return;
      default:
        this.#fail("group or unknown wire type", where, wireType);
    }
  }

  #skipBytes(length: number, where: string): void {
    if (length > this.end - this.at) this.#fail("truncated", where);
    this.at += length;
  }

  /** The skipped fields in one buffer: zero-copy if they were adjacent. */
  unknown(runs: UnknownRuns | undefined): Buffer | undefined {
    if (runs === undefined || this.#mode === "known") return undefined;
    if (runs.length === 2) return this.#bytes.subarray(runs[0], runs[1]);
    let size = 0;
    for (let i = 0; i < runs.length; i += 2) size += runs[i + 1]! - runs[i]!;
    const joined = Buffer.allocUnsafe(size);
    let at = 0;
    for (let i = 0; i < runs.length; i += 2) {
      at += this.#bytes.copy(joined, at, runs[i], runs[i + 1]);
    }
    return joined;
  }
}
