import { freeBuffer } from "../../platform/base/index.ts";
import { decompressMessage } from "./gzip.ts";
import { prefixBytes, prefixLength } from "./message-prefix.ts";
import { StatusCode, StatusError } from "./status.ts";

interface MessageSink {
  /** One message: `bytes[start..end)`, which never changes. Returns false to stop. */
  onMessage(bytes: Buffer, start: number, end: number): boolean;
}

/** Counts unfinished messages: the stream that they arrive on. */
interface HoldAccount {
  /** `bytes` more are held, or fewer if negative. False: too many. */
  hold(bytes: number): boolean;
}

/**
 * The buffer for a message that spans frames starts at `firstBytes`, so that a declared length alone costs nothing. It
 * then grows to `growth` times the bytes received, or to the message's full length if that is less than twice as much.
 */
const firstBytes = 16 * 1024;
const growth = 4;

export function tooManyUnfinished(): StatusError {
  const text = "grpc: too many unfinished messages on this connection";
  return new StatusError(StatusCode.resourceExhausted, text);
}

/** Splits a stream's body into messages. One that lies within a single frame is not copied. */
export class MessageAssembler {
  readonly #sink: MessageSink;
  readonly #account: HoldAccount;
  readonly #maxBytes: number;
  readonly #isGzipped: boolean;
  /** The message being assembled, including its prefix; `#filled` bytes of it have arrived. */
  #partial: Buffer | undefined;
  #filled = 0;

  /** `maxBytes`: the largest message accepted, compressed or not. `isGzipped`: messages may be compressed. */
  constructor(
    sink: MessageSink,
    account: HoldAccount,
    { maxBytes, isGzipped }: { readonly maxBytes: number; readonly isGzipped: boolean },
  ) {
    this.#sink = sink;
    this.#account = account;
    this.#maxBytes = maxBytes;
    this.#isGzipped = isGzipped;
  }

  get isMidMessage(): boolean {
    return this.#partial !== undefined;
  }

  /**
   * @throws {StatusError} If a message is too large or must not be compressed, or the connection has too many
   * unfinished ones.
   */
  push(bytes: Buffer, start: number, end: number): void {
    let at = start;
    if (this.#partial !== undefined) {
      at = this.#fill(this.#partial, bytes, { at, end });
      if (at < 0) return;
    }
    while (at + prefixBytes <= end) {
      this.#check(bytes, at);
      const messageEnd = at + prefixBytes + prefixLength(bytes, at);
      if (messageEnd > end) break;
      if (!this.#deliver(bytes, at, messageEnd)) return;
      at = messageEnd;
    }
    if (at < end) this.#begin(bytes, at, end);
  }

  /** @throws {StatusError} with grpc-go's message. */
  #check(bytes: Buffer, at: number): void {
    const flag = bytes[at]!;
    if (flag === 1 && !this.#isGzipped) {
      throw new StatusError(StatusCode.internal, "grpc: compressed flag set with identity or empty encoding");
    }
    if (flag > 1) {
      throw new StatusError(StatusCode.internal, `grpc: received unexpected payload format ${flag}`);
    }
    const length = prefixLength(bytes, at);
    if (length > this.#maxBytes) {
      throw new StatusError(
        StatusCode.resourceExhausted,
        `grpc: received message larger than max (${length} vs. ${this.#maxBytes})`,
      );
    }
  }

  #begin(bytes: Buffer, at: number, end: number): void {
    const isKnown = end - at >= prefixBytes;
    const messageBytes = prefixBytes + (isKnown ? prefixLength(bytes, at) : this.#maxBytes);
    const needBytes = Math.max(end - at, prefixBytes);
    const partial = this.#grown(undefined, { needBytes, messageBytes });
    this.#filled = bytes.copy(partial, 0, at, end);
    this.#partial = partial;
  }

  /** Adds to the message; returns where the next one begins, or -1 if more is needed or the sink has stopped. */
  #fill(partial: Buffer, bytes: Buffer, range: { at: number; end: number }): number {
    let { at } = range;
    if (this.#filled < prefixBytes) {
      const taken = Math.min(prefixBytes - this.#filled, range.end - at);
      bytes.copy(partial, this.#filled, at, at + taken);
      this.#filled += taken;
      at += taken;
      if (this.#filled < prefixBytes) return -1;
      this.#check(partial, 0);
    }
    const messageEnd = prefixBytes + prefixLength(partial, 0);
    const taken = Math.min(messageEnd - this.#filled, range.end - at);
    if (this.#filled + taken > partial.length) {
      partial = this.#grown(partial, { needBytes: this.#filled + taken, messageBytes: messageEnd });
      this.#partial = partial;
    }
    bytes.copy(partial, this.#filled, at, at + taken);
    this.#filled += taken;
    at += taken;
    if (this.#filled < messageEnd) return -1;
    this.#partial = undefined;
    this.#account.hold(-partial.length);
    return this.#deliver(partial, 0, messageEnd) ? at : -1;
  }

  /** @param at start of its prefix */
  #deliver(bytes: Buffer, at: number, end: number): boolean {
    const start = at + prefixBytes;
    if (bytes[at] === 0) return this.#sink.onMessage(bytes, start, end);
    const message = decompressMessage(bytes.subarray(start, end), this.#maxBytes);
    return this.#sink.onMessage(message, 0, message.length);
  }

  #grown(
    partial: Buffer | undefined,
    { needBytes, messageBytes }: { readonly needBytes: number; readonly messageBytes: number },
  ): Buffer {
    const wanted = Math.max(firstBytes, growth * needBytes);
    const length = messageBytes < 2 * wanted ? messageBytes : wanted;
    if (!this.#account.hold(length - (partial?.length ?? 0))) throw tooManyUnfinished();
    const larger = Buffer.allocUnsafeSlow(length);
    if (partial !== undefined) {
      partial.copy(larger, 0, 0, this.#filled);
      freeBuffer(partial);
    }
    return larger;
  }
}
