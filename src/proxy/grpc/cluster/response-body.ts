// Reads a member's response only as fast as the proxy's client consumes it. Bytes are returned to the stream's flow
// control window when they are consumed, so a slow client applies backpressure to the member.
import type { BodyFlow, BodySink } from "../../../client/light/index.ts";
import { etcdError, type MonotonicMs, type Reservation } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { type PullSource, WindowTuner } from "../../../wire/http2/index.ts";

const prefixBytes = 5;

interface BodyOptions {
  /** The memory reservation of the client's call. Closing it cancels the response. */
  readonly memory: Reservation;
  readonly aboveBytes: number;
  readonly receiveBytesMax: number;
  readonly onBegin: () => void;
}

export class ResponseBody implements BodySink {
  readonly aboveBytes: number;
  readonly #options: BodyOptions;
  readonly #chunks: Buffer[] = [];
  readonly #startMs: MonotonicMs;
  #flow: WindowTuner | undefined;
  #end: { readonly error: unknown } | undefined;
  #wake: (() => void) | undefined;

  constructor(options: BodyOptions) {
    this.#options = options;
    this.aboveBytes = options.aboveBytes;
    this.#startMs = options.memory.account.budget.clock.monotonicMs();
  }

  /** Whether the response has begun to arrive. After that, the call cannot be retried. */
  get hasBegun(): boolean {
    return this.#flow !== undefined;
  }

  // The connection to the member calls the following methods.

  begin(flow: BodyFlow): void {
    const { memory } = this.#options;
    const roundTripMs = memory.account.budget.clock.monotonicMs() - this.#startMs;
    this.#flow = new WindowTuner(flow, { memory, roundTripMs });
    memory.onceClosed(flow.cancel);
    this.#options.onBegin();
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#options.memory.charge(chunk.length);
    this.#wake?.();
  }

  /** @param error - undefined if the call has succeeded */
  end(error: unknown): void {
    this.#end = { error };
    this.#wake?.();
  }

  // The following methods read the response for the client.

  /** The length of the next message, which the caller then reads; undefined at the end. @throws {StatusError} */
  async nextLength(): Promise<number | undefined> {
    if (!(await this.#hasMore())) return undefined;
    const prefix = await this.read(prefixBytes);
    const length = prefix.readUInt32BE(1);
    const { receiveBytesMax } = this.#options;
    if (prefix[0] !== 0) throw new StatusError(StatusCode.internal, "the member sent a compressed message");
    if (length <= receiveBytesMax) return length;
    const text = `grpc: received message larger than max (${length} vs. ${receiveBytesMax})`;
    throw new StatusError(StatusCode.resourceExhausted, text);
  }

  /**
   * Reads `length` bytes into one buffer. The caller must have reserved the memory.
   * @throws {StatusError}
   */
  async read(length: number): Promise<Buffer> {
    const whole = Buffer.allocUnsafe(length);
    for (let filled = 0; filled < length; ) {
      if (!(await this.#hasMore())) throw new StatusError(StatusCode.internal, "unexpected EOF");
      filled += this.#take(length - filled)!.copy(whole, filled);
    }
    return whole;
  }

  /** Returns a source that yields the next `length` bytes as they arrive. */
  source(length: number, close: () => void = () => {}): PullSource {
    let leftBytes = length;
    return {
      length,
      close,
      onReady: (wake) => {
        this.#wake = wake;
      },
      pull: (maxBytes) => {
        const piece = this.#take(Math.min(maxBytes, leftBytes));
        // The client has a part of the message, so it can only get a reset.
        if (piece === undefined && this.#end !== undefined) throw etcdError("Canceled");
        leftBytes -= piece?.length ?? 0;
        return piece;
      },
    };
  }

  async #hasMore(): Promise<boolean> {
    while (this.#chunks.length === 0 && this.#end === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#chunks.length > 0) return true;
    if (this.#end!.error !== undefined) throw this.#end!.error;
    return false;
  }

  #take(maxBytes: number): Buffer | undefined {
    const first = this.#chunks[0];
    if (first === undefined) return undefined;
    if (first.length <= maxBytes) this.#chunks.shift();
    else this.#chunks[0] = first.subarray(maxBytes);
    const piece = first.subarray(0, maxBytes);
    this.#options.memory.shrink(piece.length);
    this.#flow!.consume(piece.length);
    return piece;
  }
}
