// Each gRPC message starts with a prefix: one byte for the compression flag and four for the length.
import { callLimits } from "../limits.ts";

export const prefixBytes = 5;

export interface MessageSink {
  /** One message with its prefix: `bytes[start..end)`, which never changes. */
  onMessage(bytes: Buffer, start: number, end: number): void;
  /** A piece of a message that is too long to be tracked. The first one begins with its prefix. */
  onPiece(bytes: Buffer, start: number, end: number): void;
}

/** Splits a body into messages. One that lies within a single chunk is not copied. */
export class MessageSplitter {
  readonly #sink: MessageSink;
  #partial: Buffer | undefined;
  #filled = 0;
  /** Remaining bytes of a long message. */
  #longBytes = 0;

  constructor(sink: MessageSink) {
    this.#sink = sink;
  }

  /** Part of a message has been passed on, and the rest has not. */
  get isMidPiece(): boolean {
    return this.#longBytes > 0;
  }

  get heldBytes(): number {
    return this.#partial?.length ?? 0;
  }

  push(bytes: Buffer, start: number, end: number): void {
    let at = start;
    while (at < end) {
      if (this.#longBytes > 0) {
        const to = Math.min(end, at + this.#longBytes);
        this.#longBytes -= to - at;
        this.#sink.onPiece(bytes, at, to);
        at = to;
      } else if (this.#partial !== undefined) at = this.#fill(this.#partial, bytes, { at, end });
      else at = this.#next(bytes, at, end);
    }
  }

  #next(bytes: Buffer, at: number, end: number): number {
    const isKnown = end - at >= prefixBytes;
    const length = isKnown ? prefixBytes + bytes.readUInt32BE(at + 1) : prefixBytes;
    if (isKnown && at + length <= end) {
      this.#sink.onMessage(bytes, at, at + length);
      return at + length;
    }
    if (length > callLimits.followedBytesMax) {
      this.#longBytes = length;
      return at;
    }
    this.#partial = Buffer.allocUnsafe(length);
    this.#filled = bytes.copy(this.#partial, 0, at, end);
    return end;
  }

  #fill(partial: Buffer, bytes: Buffer, { at, end }: { at: number; end: number }): number {
    const to = Math.min(end, at + partial.length - this.#filled);
    bytes.copy(partial, this.#filled, at, to);
    this.#filled += to - at;
    if (this.#filled < partial.length) return to;
    const length = prefixBytes + partial.readUInt32BE(1);
    this.#partial = undefined;
    if (length <= partial.length) this.#sink.onMessage(partial, 0, partial.length);
    else if (length > callLimits.followedBytesMax) {
      this.#longBytes = length - partial.length;
      this.#sink.onPiece(partial, 0, partial.length);
    } else {
      this.#partial = Buffer.allocUnsafe(length);
      partial.copy(this.#partial);
    }
    return to;
  }
}
