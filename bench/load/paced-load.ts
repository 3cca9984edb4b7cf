import { performance } from "node:perf_hooks";
import { openClients, quantile } from "./closed-loop.ts";
import type { H2Client } from "./h2-client.ts";
import { pace } from "./pace.ts";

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

/** Sends gRPC requests with `pace`, regardless of their results, until it is stopped. */
export class PacedLoad {
  failed = 0;
  #latencies: number[] = [];
  readonly #load: PacedLoadOptions;
  readonly #clients: readonly H2Client[];
  readonly #stopper = new AbortController();
  readonly #running: Promise<unknown>;

  private constructor(clients: readonly H2Client[], load: PacedLoadOptions) {
    this.#clients = clients;
    this.#load = load;
    const endless = { perSecond: load.perSecond, seconds: Number.POSITIVE_INFINITY, signal: this.#stopper.signal };
    this.#running = pace(endless, (n, dueMs) => this.#send(n, dueMs));
  }

  static async start(load: PacedLoadOptions): Promise<PacedLoad> {
    return new PacedLoad(await openClients(load), load);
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
    this.#stopper.abort();
    await this.#running;
    for (const client of this.#clients) client.close();
  }

  #send(n: number, dueMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#clients[n % this.#clients.length]!.request(this.#load.message(n), ({ answered }) => {
        this.#latencies.push(performance.now() - dueMs);
        if (!answered) this.failed++;
        resolve();
      });
    });
  }
}
