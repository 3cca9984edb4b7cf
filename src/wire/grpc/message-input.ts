import { Queue, type Reservation, tooManyRequests } from "../../platform/base/index.ts";
import { decompressMessage } from "./gzip.ts";
import { prefixBytes, prefixLength } from "./message-prefix.ts";
import { StatusCode, StatusError } from "./status.ts";

/** A request is in memory twice: as the received bytes, and in a derived form such as a log entry. */
export const requestCopies = 2;

/** The memory overhead of a queued chunk. It is charged because a client may send one byte per frame. */
const chunkBytes = 128;
/**
 * Later messages of a stream never wait for memory up to this size. They are released on delivery, and may free memory
 * themselves, as the cancellation of a watcher does.
 */
const tinyMessageBytes = 64;

export interface MessageSink {
  /** Receives a message in `bytes[start..end)`, which never changes. If this throws, `onInputError` is called. */
  onMessage(bytes: Buffer, start: number, end: number): void;
  /** Called when the body has ended and all messages are delivered. `isCut` means that it ended inside a message. */
  onInputEnd(isCut: boolean): void;
  onInputError(error: unknown): void;
}

/** The stream on which the body arrives. */
interface InputStream {
  readonly memory: Reservation;
  consume(bytes: number): void;
  expect(bytes: number): void;
}

interface InputOptions {
  /** The largest message accepted, compressed or not. */
  readonly maxBytes: number;
  /** Messages may be compressed. */
  readonly isGzipped: boolean;
}

interface Chunk {
  readonly bytes: Buffer;
  start: number;
  readonly end: number;
}

/** The message whose prefix has been read. */
interface Expected {
  readonly length: number;
  readonly isCompressed: boolean;
  isReserved: boolean;
  /** Allocated only if the message spans frames. */
  partial: Buffer | undefined;
  filled: number;
}

/**
 * Splits a request's body into messages. The memory for a whole message is reserved before it is read, so half-read
 * messages cannot block each other. While a message waits for memory or the input is paused, the stream's flow-control
 * window is not replenished. The first message stays reserved until the call ends, because handlers keep it. Later
 * messages are released as soon as they are delivered.
 */
export class MessageInput {
  readonly #sink: MessageSink;
  readonly #stream: InputStream;
  readonly #options: InputOptions;
  readonly #chunks = new Queue<Chunk>();
  /** A prefix that spans frames, and how much of it has arrived. */
  #prefix: Buffer | undefined;
  #prefixFilled = 0;
  #expected: Expected | undefined;
  #isFirst = true;
  #isPaused = false;
  #isWaiting = false;
  #isReading = false;
  #isEnded = false;
  #isStopped = false;

  constructor(sink: MessageSink, stream: InputStream, options: InputOptions) {
    this.#sink = sink;
    this.#stream = stream;
    this.#options = options;
  }

  push(bytes: Buffer, start: number, end: number): void {
    if (this.#isStopped) this.#stream.consume(end - start);
    else if (end > start) {
      this.#chunks.push({ bytes, start, end });
      this.#stream.memory.charge(chunkBytes);
    }
    this.#read();
  }

  end(): void {
    this.#isEnded = true;
    this.#read();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#read();
  }

  /** Delivers nothing more, and discards the rest of the body. */
  stop(): void {
    this.#isStopped = true;
    this.#expected = undefined;
    for (let chunk = this.#chunks.first; chunk !== undefined; chunk = this.#chunks.first) {
      this.#take(chunk, chunk.end - chunk.start);
    }
  }

  #read(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (!this.#isPaused && !this.#isWaiting && !this.#isStopped && this.#advance()) {}
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#isReading = false;
    }
  }

  /** Performs one parsing step. Returns false if more of the body has to arrive first. */
  #advance(): boolean {
    const expected = this.#expected;
    const chunk = this.#chunks.first;
    if (expected?.isReserved === false) this.#reserve(expected);
    else if (expected?.length === 0) this.#deliver(expected, Buffer.alloc(0), 0);
    else if (chunk !== undefined && expected === undefined) this.#readPrefix(chunk);
    else if (chunk !== undefined) this.#readMessage(expected!, chunk);
    else if (this.#isEnded) {
      this.#isStopped = true;
      this.#sink.onInputEnd(expected !== undefined || this.#prefixFilled > 0);
    } else return false;
    return true;
  }

  /** Removes bytes from the front of the first chunk. @returns their position */
  #take(chunk: Chunk, length: number): number {
    const { start } = chunk;
    chunk.start += length;
    if (chunk.start === chunk.end) {
      this.#chunks.shift();
      this.#stream.memory.shrink(chunkBytes);
    }
    this.#stream.consume(length);
    return start;
  }

  #readPrefix(chunk: Chunk): void {
    const length = Math.min(prefixBytes - this.#prefixFilled, chunk.end - chunk.start);
    const start = this.#take(chunk, length);
    if (length === prefixBytes) {
      this.#expect(chunk.bytes, start);
      return;
    }
    this.#prefix ??= Buffer.alloc(prefixBytes);
    this.#prefixFilled += chunk.bytes.copy(this.#prefix, this.#prefixFilled, start, start + length);
    if (this.#prefixFilled < prefixBytes) return;
    this.#prefixFilled = 0;
    this.#expect(this.#prefix, 0);
  }

  /** @throws {StatusError} with grpc-go's message. */
  #expect(bytes: Buffer, at: number): void {
    const { isGzipped, maxBytes } = this.#options;
    const flag = bytes[at]!;
    if (flag === 1 && !isGzipped) {
      throw new StatusError(StatusCode.internal, "grpc: compressed flag set with identity or empty encoding");
    }
    if (flag > 1) throw new StatusError(StatusCode.internal, `grpc: received unexpected payload format ${flag}`);
    const length = prefixLength(bytes, at);
    if (length > maxBytes) {
      const text = `grpc: received message larger than max (${length} vs. ${maxBytes})`;
      throw new StatusError(StatusCode.resourceExhausted, text);
    }
    this.#expected = { length, isCompressed: flag === 1, isReserved: false, partial: undefined, filled: 0 };
  }

  #reserve(expected: Expected): void {
    const { memory } = this.#stream;
    const bytes = requestCopies * expected.length;
    if (this.#isFirst) memory.refuse = () => this.#fail(tooManyRequests);
    const isTiny = !this.#isFirst && expected.length <= tinyMessageBytes;
    if (isTiny) memory.charge(bytes);
    if (isTiny || memory.tryGrow(bytes)) {
      this.#onReserved(expected);
      return;
    }
    this.#isWaiting = true;
    memory.grow(bytes).then(
      () => {
        this.#isWaiting = false;
        this.#onReserved(expected);
        this.#read();
      },
      (error: unknown) => this.#fail(error),
    );
  }

  #onReserved(expected: Expected): void {
    expected.isReserved = true;
    this.#stream.expect(expected.length);
    // A client that has sent only the prefix holds the whole reservation.
    if (this.#chunks.length === 0 && expected.length > 0) this.#stream.memory.awaitClient(true);
  }

  /** A message that lies within a single frame is not copied. */
  #readMessage(expected: Expected, chunk: Chunk): void {
    const length = Math.min(expected.length - expected.filled, chunk.end - chunk.start);
    const start = this.#take(chunk, length);
    if (length === expected.length) {
      this.#deliver(expected, chunk.bytes, start);
      return;
    }
    expected.partial ??= Buffer.allocUnsafeSlow(expected.length);
    expected.filled += chunk.bytes.copy(expected.partial, expected.filled, start, start + length);
    if (expected.filled === expected.length) this.#deliver(expected, expected.partial, 0);
    else this.#stream.memory.awaitClient(true);
  }

  #deliver({ length, isCompressed }: Expected, bytes: Buffer, start: number): void {
    const { memory } = this.#stream;
    const isKept = this.#isFirst;
    let reservedBytes = requestCopies * length;
    this.#isFirst = false;
    memory.refuse = undefined;
    this.#expected = undefined;
    memory.awaitClient(false);
    if (isCompressed) {
      // The decompressed size is known only now. The call fails instead of waiting for memory, because the message
      // would be held outside the budget during the wait.
      const message = decompressMessage(bytes.subarray(start, start + length), this.#options.maxBytes);
      if (!memory.tryGrow(requestCopies * message.length)) throw tooManyRequests;
      reservedBytes += requestCopies * message.length;
      this.#sink.onMessage(message, 0, message.length);
    } else this.#sink.onMessage(bytes, start, start + length);
    if (!isKept) memory.shrink(reservedBytes);
  }

  #fail(error: unknown): void {
    if (this.#isStopped && this.#isWaiting) return;
    this.stop();
    this.#sink.onInputError(error);
  }
}
