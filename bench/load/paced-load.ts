import { performance } from "node:perf_hooks";
import { quantile } from "./closed-loop.ts";
import { H2Client } from "./h2-client.ts";

export interface PacedLoadOptions {
  /** Endpoints; connections are distributed round-robin. */
  readonly ports: readonly number[];
  readonly path: string;
  readonly token?: string;
  readonly message: (n: number) => Buffer;
  readonly connections: number;
  readonly perSecond: number;
}

export interface PacedResult {
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Share of the requests that were due. */
  readonly answeredPercent: number;
}

/** Interval at which due requests are sent. */
const tickMs = 1;

/**
 * Sends a fixed number of requests per second, regardless of their results, until it is stopped. Latency is measured
 * from the moment at which a request was due: a stalled server cannot hide behind requests that were not sent.
 */
export class PacedLoad {
  failed = 0;
  #latencies: number[] = [];
  #sent = 0;
  #open = 0;
  #stopped: (() => void) | undefined;
  readonly #load: PacedLoadOptions;
  readonly #clients: readonly H2Client[];
  readonly #startMs = performance.now();
  readonly #timer: NodeJS.Timeout;

  private constructor(clients: readonly H2Client[], load: PacedLoadOptions) {
    this.#clients = clients;
    this.#load = load;
    this.#timer = setInterval(() => this.#sendDue(), tickMs);
  }

  static async start(load: PacedLoadOptions): Promise<PacedLoad> {
    const opening = Array.from({ length: load.connections }, (_, n) =>
      H2Client.open(load.ports[n % load.ports.length]!, load),
    );
    return new PacedLoad(await Promise.all(opening), load);
  }

  /** Statistics of the requests completed during `work`. */
  async during(work: Promise<unknown>): Promise<PacedResult> {
    this.#latencies = [];
    const startedMs = performance.now();
    await work;
    const due = ((performance.now() - startedMs) * this.#load.perSecond) / 1000;
    const latencies = Float64Array.from(this.#latencies).sort();
    return {
      p50Ms: quantile(latencies, 0.5),
      p99Ms: quantile(latencies, 0.99),
      answeredPercent: (latencies.length / due) * 100,
    };
  }

  /** Resolves when all running requests have completed. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    if (this.#open > 0) {
      await new Promise<void>((resolve) => {
        this.#stopped = resolve;
      });
    }
    for (const client of this.#clients) client.close();
  }

  #sendDue(): void {
    const { perSecond, message } = this.#load;
    const nowMs = performance.now();
    for (;;) {
      const dueMs = this.#startMs + (this.#sent * 1000) / perSecond;
      if (dueMs > nowMs) return;
      const n = this.#sent++;
      this.#open++;
      this.#clients[n % this.#clients.length]!.request(message(n), ({ answered }) => {
        this.#latencies.push(performance.now() - dueMs);
        if (!answered) this.failed++;
        if (--this.#open === 0) this.#stopped?.();
      });
    }
  }
}
