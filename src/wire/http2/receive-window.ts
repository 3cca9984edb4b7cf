import { ConnectionError, ErrorCode } from "./error-code.ts";

interface WindowSender {
  /** Allows the client to send this many bytes more; stream 0 is the connection. */
  windowUpdate(streamId: number, bytes: number): void;
}

/**
 * The connection-level receive window (RFC 9113 section 5.2). A WINDOW_UPDATE is sent whenever a quarter of the window
 * has been consumed.
 */
export class ReceiveWindow {
  readonly #wholeBytes: number;
  readonly #sender: WindowSender;
  #leftBytes: number;
  #consumedBytes = 0;

  constructor(wholeBytes: number, sender: WindowSender) {
    this.#wholeBytes = wholeBytes;
    this.#leftBytes = wholeBytes;
    this.#sender = sender;
  }

  /**
   * Deducts received bytes from the window.
   * @throws {ConnectionError} FLOW_CONTROL_ERROR if they exceed it
   */
  take(bytes: number): void {
    this.#leftBytes -= bytes;
    if (this.#leftBytes >= 0) return;
    throw new ConnectionError(ErrorCode.flowControlError, "connection window is exceeded");
  }

  /** This many received bytes have been processed. */
  consume(bytes: number): void {
    this.#consumedBytes += bytes;
    if (this.#consumedBytes < this.#wholeBytes / 4) return;
    this.#sender.windowUpdate(0, this.#consumedBytes);
    this.#leftBytes += this.#consumedBytes;
    this.#consumedBytes = 0;
  }
}
