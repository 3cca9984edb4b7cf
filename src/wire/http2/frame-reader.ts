import { ConnectionError, ErrorCode } from "./error-code.ts";
import { frameHeaderBytes, uint24, uint31 } from "./frame.ts";

export interface FrameSink {
  /**
   * Receives a whole frame with its payload in `bytes[start..end)`. The bytes never change, so the sink may keep views
   * of them, although a view keeps the whole chunk in memory. Returning false stops the reader.
   */
  onFrame(type: number, flags: number, streamId: number, bytes: Buffer, start: number, end: number): boolean;
}

/** Splits socket chunks into frames. A frame is copied only if it spans chunks. */
export class FrameReader {
  readonly #sink: FrameSink;
  readonly #frameBytes: number;
  /** Header of a frame that spans chunks. Allocated on first use. */
  #head: Buffer | undefined;
  #headFilled = 0;
  #cutFrames = 0;
  /** The payload being assembled, once its header is complete. */
  #payload: Buffer | undefined;
  #payloadFilled = 0;

  /** @param frameBytes - the largest payload that is accepted */
  constructor(sink: FrameSink, frameBytes: number) {
    this.#sink = sink;
    this.#frameBytes = frameBytes;
  }

  /** Identifies the partly received frame; undefined if there is none. */
  get unfinishedFrame(): number | undefined {
    return this.#headFilled > 0 ? this.#cutFrames : undefined;
  }

  /**
   * Returns the number of bytes read: all, unless the sink stops.
   * @throws {ConnectionError} FRAME_SIZE_ERROR if a frame is larger than allowed; and the sink's errors.
   */
  push(chunk: Buffer): number {
    let at = 0;
    if (this.#headFilled > 0) {
      at = this.#keep(chunk, 0);
      if (at < 0) return chunk.length;
      if (!this.#passKept()) return at;
    }
    const last = chunk.length - frameHeaderBytes;
    while (at <= last) {
      const length = uint24(chunk, at);
      this.#checkLength(length);
      const start = at + frameHeaderBytes;
      const end = start + length;
      if (end > chunk.length) break;
      const streamId = uint31(chunk, at + 5);
      if (!this.#sink.onFrame(chunk[at + 3]!, chunk[at + 4]!, streamId, chunk, start, end)) return end;
      at = end;
    }
    if (at < chunk.length) this.#keep(chunk, at);
    return chunk.length;
  }

  #checkLength(length: number): void {
    if (length <= this.#frameBytes) return;
    throw new ConnectionError(ErrorCode.frameSizeError, `frame of ${length} bytes is larger than ${this.#frameBytes}`);
  }

  /** Adds `chunk[at..]` to the frame being assembled; returns where the next frame begins, or -1 if more is needed. */
  #keep(chunk: Buffer, at: number): number {
    if (this.#headFilled === 0) this.#cutFrames++;
    if (this.#headFilled < frameHeaderBytes) {
      this.#head ??= Buffer.allocUnsafe(frameHeaderBytes);
      const copied = chunk.copy(this.#head, this.#headFilled, at);
      const taken = Math.min(copied, frameHeaderBytes - this.#headFilled);
      this.#headFilled += taken;
      at += taken;
      if (this.#headFilled < frameHeaderBytes) return -1;
      const length = uint24(this.#head, 0);
      this.#checkLength(length);
      this.#payload = Buffer.allocUnsafe(length);
      this.#payloadFilled = 0;
    }
    const payload = this.#payload!;
    const taken = chunk.copy(payload, this.#payloadFilled, at);
    this.#payloadFilled += taken;
    return this.#payloadFilled === payload.length ? at + taken : -1;
  }

  /** Passes on the frame that was assembled. */
  #passKept(): boolean {
    const payload = this.#payload!;
    this.#payload = undefined;
    this.#headFilled = 0;
    const head = this.#head!;
    return this.#sink.onFrame(head[3]!, head[4]!, uint31(head, 5), payload, 0, payload.length);
  }
}
