import type { Clock } from "../../platform/base/index.ts";
import { ErrorCode } from "./error-code.ts";
import type { OnInternalError } from "./internal-error.ts";
import type { Http2Limits } from "./limits.ts";
import type { Http2Stream } from "./stream.ts";

/**
 * A stream with no more output queued than this is never reset, so that small responses and lease renewals always get
 * through.
 */
const freeStreamBytes = 4 * 1024;

interface QueuedOutputDeps {
  readonly clock: Clock;
  readonly onInternalError: OnInternalError;
}

/**
 * Limits the output that waits on all streams of a server. Backpressure comes first. It leaves one message of any size
 * on each stream, so beyond a second limit streams are reset.
 */
export class QueuedOutput {
  readonly #limits: Http2Limits;
  readonly #deps: QueuedOutputDeps;
  /**
   * Streams to reset unless their excess is gone by then. Never during a send, whose caller may be serving many
   * streams.
   */
  readonly #excessive = new Set<Http2Stream>();
  #bytes = 0;

  constructor(limits: Http2Limits, deps: QueuedOutputDeps) {
    this.#limits = limits;
    this.#deps = deps;
  }

  /** Bytes that one stream may queue before its producer must wait. */
  get streamBytesMax(): number {
    const { serverBackpressureBytes, streamQueuedBytes } = this.#limits;
    return this.#bytes > serverBackpressureBytes ? 0 : streamQueuedBytes;
  }

  /** @param bytes - negative when they were sent or dropped */
  add(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Call this when a stream's queue has grown. */
  enforce(stream: Http2Stream): void {
    if (!this.#isExcessive(stream)) return;
    if (this.#excessive.size === 0) this.#deps.clock.soon(() => this.#resetExcessive());
    this.#excessive.add(stream);
  }

  /** A connection whose other streams have little queued is served, whatever other clients do. */
  #isExcessive(stream: Http2Stream): boolean {
    return (
      this.#bytes > this.#limits.serverQueuedBytes &&
      stream.queuedBytes > freeStreamBytes &&
      stream.connectionQueuedBytes - stream.queuedBytes > this.#limits.streamQueuedBytes
    );
  }

  #resetExcessive(): void {
    for (const stream of this.#excessive) {
      if (!this.#isExcessive(stream)) continue;
      // etcd's clients resume a watch after INTERNAL_ERROR. After ENHANCE_YOUR_CALM or CANCEL they close it.
      stream.reset(ErrorCode.internalError);
      try {
        stream.receiver?.onReset(ErrorCode.internalError);
      } catch (error) {
        this.#deps.onInternalError(error);
      }
    }
    this.#excessive.clear();
  }
}
