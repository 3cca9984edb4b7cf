import { ConnectionError, ErrorCode } from "./error-code.ts";

interface AssemblyLimits {
  readonly headerBlockBytes: number;
  readonly continuationFrames: number;
}

/** A header block from a HEADERS frame without END_HEADERS that waits for its CONTINUATION frames. */
export class HeaderAssembly {
  readonly streamId: number;
  readonly isLast: boolean;
  readonly #limits: AssemblyLimits;
  readonly #pieces: Buffer[] = [];
  #bytes = 0;

  /** `frame.isLast` says whether the HEADERS frame had the END_STREAM flag. */
  constructor(limits: AssemblyLimits, frame: { streamId: number; isLast: boolean }) {
    this.#limits = limits;
    this.streamId = frame.streamId;
    this.isLast = frame.isLast;
  }

  /** @throws {ConnectionError} ENHANCE_YOUR_CALM past a limit: skipping the block would lose HPACK's state. */
  add(fragment: Buffer): void {
    this.#bytes += fragment.length;
    this.#pieces.push(Buffer.from(fragment));
    if (this.#bytes > this.#limits.headerBlockBytes) {
      throw new ConnectionError(ErrorCode.enhanceYourCalm, "header block is too large");
    }
    if (this.#pieces.length > this.#limits.continuationFrames + 1) {
      throw new ConnectionError(ErrorCode.enhanceYourCalm, "too many CONTINUATION frames");
    }
  }

  block(): Buffer {
    return Buffer.concat(this.#pieces, this.#bytes);
  }
}
