import type { MonotonicMs } from "../../platform/base/index.ts";

/**
 * How often a client may ping, and how the server finds dead clients; grpc-go's enforcement policy and server
 * parameters.
 */
export interface KeepaliveOptions {
  /** The shortest interval between a client's pings; etcd's --grpc-keepalive-min-time. */
  readonly minTimeMs: number;
  /** Whether `minTimeMs` also applies to pings without open streams, instead of two hours. */
  readonly permitWithoutStream: boolean;
  /** A connection that is silent for this long is pinged (--grpc-keepalive-interval). 0 disables these pings. */
  readonly intervalMs: number;
  /** The connection is closed if nothing arrives this long after a ping (--grpc-keepalive-timeout). 0 disables this. */
  readonly timeoutMs: number;
}

export const defaultKeepalive: KeepaliveOptions = {
  minTimeMs: 5_000,
  permitWithoutStream: false,
  intervalMs: 2 * 60 * 60 * 1000,
  timeoutMs: 20_000,
};

const idlePingIntervalMs = 2 * 60 * 60 * 1000;
const strikesMax = 2;

/** Counts pings that arrive too early, as grpc-go does: sending HEADERS or DATA resets the count. */
export class PingPolicy {
  readonly #options: KeepaliveOptions;
  #lastPingMs: MonotonicMs | undefined;
  #strikes = 0;

  constructor(options: KeepaliveOptions) {
    this.#options = options;
  }

  /** Records a ping. Returns false if the client pings too often and must be disconnected with `too_many_pings`. */
  allows(nowMs: MonotonicMs, since: { hasSent: boolean; hasStreams: boolean }): boolean {
    const lastMs = this.#lastPingMs;
    this.#lastPingMs = nowMs;
    if (since.hasSent) {
      this.#strikes = 0;
      return true;
    }
    const isIdle = !since.hasStreams && !this.#options.permitWithoutStream;
    const spacingMs = isIdle ? idlePingIntervalMs : this.#options.minTimeMs;
    if (lastMs !== undefined && nowMs < lastMs + spacingMs) this.#strikes++;
    return this.#strikes <= strikesMax;
  }
}
