import type { MonotonicMs } from "../../../platform/base/index.ts";
import type { Http2ClientConnection } from "../../../wire/http2/index.ts";
import { upstreamLimits } from "../limits.ts";

interface LivenessTimeouts {
  /** How long a member may accept no data; 0: no timeout. */
  readonly writeTimeoutMs: number;
  /** How long a member may send nothing, although it is probed every second; 0: the default. */
  readonly readTimeoutMs: number;
}

/**
 * Whether the other end of a connection is still there: a network that drops packets silently keeps it open for many
 * minutes.
 */
export class LivenessCheck {
  readonly #connection: Pick<Http2ClientConnection, "receivedChunks" | "acceptedBytes">;
  readonly #timeouts: LivenessTimeouts;
  #received = { chunks: -1, sinceMs: 0 };
  #accepted: { readonly bytes: number; readonly sinceMs: MonotonicMs } | undefined;

  constructor(connection: Pick<Http2ClientConnection, "receivedChunks" | "acceptedBytes">, timeouts: LivenessTimeouts) {
    this.#connection = connection;
    this.#timeouts = timeouts;
  }

  /** Why the connection must be closed; undefined if it is alive. Call this before each probe. */
  check(nowMs: MonotonicMs): string | undefined {
    const { readTimeoutMs, writeTimeoutMs } = this.#timeouts;
    const { receivedChunks: chunks, acceptedBytes: bytes } = this.#connection;
    if (chunks !== this.#received.chunks) this.#received = { chunks, sinceMs: nowMs };
    if (bytes === undefined) this.#accepted = undefined;
    else if (bytes !== this.#accepted?.bytes) this.#accepted = { bytes, sinceMs: nowMs };
    const silentMs = nowMs - this.#received.sinceMs;
    const silentMsMax =
      readTimeoutMs > 0 ? Math.max(readTimeoutMs, 2 * upstreamLimits.probeMs) : upstreamLimits.silenceMs;
    if (silentMs > silentMsMax) return `it has sent nothing for ${Math.round(silentMs)} ms`;
    const stuckMs = nowMs - (this.#accepted?.sinceMs ?? nowMs);
    if (writeTimeoutMs === 0 || stuckMs <= writeTimeoutMs) return undefined;
    return `it has accepted nothing for ${Math.round(stuckMs)} ms`;
  }
}
