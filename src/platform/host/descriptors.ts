// Clients get only a part of the file descriptors. The rest is a reserve for files, peers and monitoring.
import { readdirSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";
import type { Clock, Logger } from "../base/index.ts";
import { LogRateLimiter } from "./log-rate-limiter.ts";
import type { EtcdMetrics } from "./metrics/metrics.ts";
import { parseLimit } from "./process-stats.ts";

/** The reserve covers LevelDB's 64 tables, one segment per 32 MiB of the database, the WAL and the peers. */
const reserveShare = 1 / 8;
const reserveMin = 256;
/** The part of the reserve for connections to the metrics listeners. */
const metricsShare = 1 / 8;

/** Descriptors for each kind of listener. */
interface DescriptorShares {
  readonly client: number;
  readonly metrics: number;
}

/** @param free - descriptors that the process can still open. Clients get at least half of them. */
export function divideDescriptors(free: number): DescriptorShares {
  if (!Number.isFinite(free)) return { client: free, metrics: free };
  const reserve = Math.ceil(Math.min(free / 2, Math.max(reserveMin, free * reserveShare)));
  return { client: free - reserve, metrics: Math.ceil(reserve * metricsShare) };
}

/** Returns Infinity if there is no procfs. */
function countFreeDescriptors(): number {
  try {
    const limit = parseLimit(readFileSync("/proc/self/limits", "latin1"), "Max open files");
    return limit - readdirSync("/proc/self/fd").length;
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

export interface ConnectionLimiterDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Programs without metrics omit this. */
  readonly metrics?: Pick<EtcdMetrics, "etcd_network_connections_refused_total">;
}

/** Limits the number of open connections on one kind of listener. */
export class ConnectionLimiter {
  readonly #listener: keyof DescriptorShares;
  readonly #connectionsMax: number;
  readonly #deps: ConnectionLimiterDeps;
  readonly #logLimiter: LogRateLimiter;
  #open = 0;
  #countMoved = (): number => 0;
  readonly #onClose = (): void => void this.#open--;

  constructor(listener: keyof DescriptorShares, options: ConnectionLimiterDeps & { readonly connectionsMax: number }) {
    this.#listener = listener;
    this.#connectionsMax = Math.floor(options.connectionsMax);
    this.#deps = options;
    this.#logLimiter = new LogRateLimiter(options.clock);
  }

  /**
   * Also counts connections that have moved to I/O threads. Their sockets are closed in this thread, so `admit` no
   * longer counts them.
   */
  include(countMoved: () => number): void {
    this.#countMoved = countMoved;
  }

  /**
   * Reserves one connection slot for a descriptor that has another use.
   * @returns a function that releases the slot, or undefined if no slot is free
   */
  borrow(): (() => void) | undefined {
    if (!this.#hasRoom) return undefined;
    this.#open++;
    return this.#onClose;
  }

  /** Counts the socket until it closes, or destroys it and returns false. */
  admit(socket: Socket): boolean {
    if (this.#hasRoom) {
      this.#open++;
      socket.once("close", this.#onClose);
      return true;
    }
    this.#deps.metrics?.etcd_network_connections_refused_total.labels(this.#listener).inc();
    const held = this.#logLimiter.admit("");
    if (held !== undefined) {
      this.#deps.logger.warn("refused a connection: too many are open; close unused ones, or raise LimitNOFILE", {
        listener: this.#listener,
        "remote-addr": socket.remoteAddress ?? "",
        max: this.#connectionsMax,
        "held-back": held,
      });
    }
    socket.destroy();
    return false;
  }

  get #hasRoom(): boolean {
    return this.#open + this.#countMoved() < this.#connectionsMax;
  }
}

/**
 * Divides the descriptors that are free now among the listeners.
 * @param descriptorsPerClient - 2 if each client may need an outgoing socket
 */
export function limitConnections(
  deps: ConnectionLimiterDeps,
  descriptorsPerClient = 1,
): Record<keyof DescriptorShares, ConnectionLimiter> {
  const { client, metrics } = divideDescriptors(countFreeDescriptors());
  return {
    client: new ConnectionLimiter("client", { ...deps, connectionsMax: client / descriptorsPerClient }),
    metrics: new ConnectionLimiter("metrics", { ...deps, connectionsMax: metrics }),
  };
}
