import type { Http2Stream } from "../../../wire/http2/index.ts";
import { prefixBytes } from "../../core/index.ts";
import { callLimits } from "../limits.ts";

export interface RequestSink {
  /** Request bytes that may go to a member. Call `RequestBuffer.consume` when it can accept more. */
  onRequestData(bytes: Buffer, start: number, end: number, isLast: boolean): void;
  /** Called if the memory budget has no room for the next message. No more data is delivered afterwards. */
  onNoMemory(): void;
}

const noBytes = Buffer.alloc(0);
/** The memory overhead of a deferred chunk. It is charged because a client may send one byte per frame. */
const deferredChunkBytes = 128;

/**
 * Buffers each request message until it is complete. If the method takes a single request, it is buffered until the
 * body ends. A member would charge an unfinished request to the connection that the proxy's clients share, whereas here
 * it is charged to the client that sent it. Memory is reserved for a whole message at once, so that partly read
 * messages cannot block each other.
 */
export class RequestBuffer {
  readonly #client: Http2Stream;
  readonly #sink: RequestSink;
  readonly #isSingle: boolean;
  /**
   * `#buffer[0..#filled)` is held back. It is a copy, because a view would keep a whole chunk of the socket in memory.
   */
  #buffer: Buffer = noBytes;
  #filled = 0;
  /**
   * The bytes that were passed to the sink and already returned to the client's flow control window. They stay charged
   * until the sink consumes them.
   */
  #prepaidBytes = 0;
  /**
   * `#prefixSeen` counts the prefix bytes of the current message that were read. `#leftBytes` accumulates the length
   * from the prefix, and then counts down the bytes that are still missing.
   */
  #prefixSeen = 0;
  #leftBytes = 0;
  #state: "buffering" | "passing" | "rejected" = "buffering";
  /** Arguments of `push` that arrived while the buffer waits for memory. The stream's window limits them. */
  #deferred: Parameters<RequestBuffer["push"]>[] | undefined;

  /** `isSingle`: the method takes one request, not a stream of them. */
  constructor(client: Http2Stream, sink: RequestSink, { isSingle }: { readonly isSingle: boolean }) {
    this.#client = client;
    this.#sink = sink;
    this.#isSingle = isSingle;
  }

  push(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    if (this.#state === "rejected") return;
    if (this.#deferred !== undefined) {
      this.#client.memory.charge(deferredChunkBytes);
      this.#deferred.push([bytes, start, end, isLast]);
      return;
    }
    const completeEnd = isLast || this.#state === "passing" ? end : this.#findCompleteEnd(bytes, start, end);
    if (isLast || completeEnd > start) {
      this.#client.memory.refuse = undefined;
      this.#flush();
      this.#sink.onRequestData(bytes, start, completeEnd, isLast);
    }
    if (completeEnd < end) this.#hold(bytes.subarray(completeEnd, end));
  }

  #flush(): void {
    const [buffer, filled] = [this.#buffer, this.#filled];
    if (filled === 0) return;
    this.#buffer = noBytes;
    this.#filled = 0;
    this.#prepaidBytes += filled;
    this.#client.memory.awaitClient(false);
    this.#client.memory.shrink(buffer.length - filled);
    this.#sink.onRequestData(buffer, 0, filled, false);
  }

  /** Releases the memory and the flow control window for bytes that the sink has finished with. */
  consume(bytes: number): void {
    const prepaid = Math.min(bytes, this.#prepaidBytes);
    this.#prepaidBytes -= prepaid;
    if (prepaid > 0) this.#client.memory.shrink(prepaid);
    this.#client.consume(bytes - prepaid);
  }

  /** The position up to which these bytes may be passed on; `start` if none may. */
  #findCompleteEnd(bytes: Buffer, start: number, end: number): number {
    let completeEnd = start;
    for (let at = start; at < end;) {
      if (this.#prefixSeen < prefixBytes) {
        if (this.#prefixSeen++ > 0) this.#leftBytes = 256 * this.#leftBytes + bytes[at]!;
        at++;
      } else {
        const taken = Math.min(this.#leftBytes, end - at);
        this.#leftBytes -= taken;
        at += taken;
      }
      if (this.#prefixSeen < prefixBytes) continue;
      if (this.#leftBytes > callLimits.bufferedMessageBytesMax) {
        this.#state = "passing";
        return end;
      }
      if (this.#leftBytes > 0) continue;
      this.#prefixSeen = 0;
      if (!this.#isSingle) completeEnd = at;
    }
    return completeEnd;
  }

  #hold(bytes: Buffer): void {
    const needBytes = this.#filled + bytes.length;
    if (needBytes <= this.#buffer.length) {
      this.#append(bytes, this.#buffer.length);
      return;
    }
    if (this.#isSingle) this.#client.memory.refuse = () => this.#reject();
    // The length is known only after the whole prefix.
    const leftBytes = this.#prefixSeen === prefixBytes ? this.#leftBytes : 0;
    // Growing by a quarter at least keeps copying linear for a body of many small messages.
    const length = Math.max(needBytes + leftBytes, Math.floor(1.25 * this.#buffer.length));
    if (this.#client.memory.tryGrow(length - this.#buffer.length)) this.#append(bytes, length);
    else void this.#appendLater(bytes, length);
  }

  async #appendLater(bytes: Buffer, length: number): Promise<void> {
    const { memory } = this.#client;
    const deferred: Parameters<RequestBuffer["push"]>[] = [];
    this.#deferred = deferred;
    memory.awaitClient(false);
    try {
      await memory.grow(length - this.#buffer.length);
    } catch {
      this.#reject();
      return;
    }
    if (this.#client.isClosed) return;
    this.#deferred = undefined;
    memory.shrink(deferred.length * deferredChunkBytes);
    this.#append(bytes, length);
    for (const chunk of deferred) this.push(...chunk);
  }

  #reject(): void {
    this.#state = "rejected";
    this.#sink.onNoMemory();
  }

  /** @param length - the new capacity of the buffer, for which memory is already reserved */
  #append(bytes: Buffer, length: number): void {
    if (length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(length);
      this.#buffer.copy(larger, 0, 0, this.#filled);
      this.#buffer = larger;
      this.#client.expect(length - this.#filled);
    }
    this.#filled += bytes.copy(this.#buffer, this.#filled);
    this.#client.consume(bytes.length);
    this.#client.memory.awaitClient(true);
  }
}

/** Returns undefined unless the body is exactly one uncompressed message, which is all that a member decodes. */
export function findSingleMessage(body: Buffer): Buffer | undefined {
  const isSingle = body.length >= prefixBytes && body[0] === 0 && body.readUInt32BE(1) === body.length - prefixBytes;
  return isSingle ? body.subarray(prefixBytes) : undefined;
}
