import { performance } from "node:perf_hooks";
import { H2Client, type H2ClientOptions } from "./h2-client.ts";

interface Connections extends H2ClientOptions {
  /** Endpoints of the members; connections are distributed evenly. */
  readonly ports: readonly number[];
  readonly connections: number;
}

interface Requests {
  /** The message of the n-th request. */
  readonly message: (n: number) => Buffer;
  readonly requests: number;
  /** Concurrent requests over all connections. */
  readonly concurrency: number;
  /** Ends the load early. Running requests still complete. */
  readonly signal?: AbortSignal;
  readonly onResponse?: (isSuccess: boolean) => void;
}

export interface Load extends Connections, Requests {}

export interface LoadResult {
  readonly seconds: number;
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly failed: number;
}

/** A load generator whose messages are already chosen. */
export type SendRequests = (load: Omit<Load, "path" | "message">) => Promise<LoadResult>;

export function openClients(options: Connections): Promise<H2Client[]> {
  const { ports, connections } = options;
  return Promise.all(Array.from({ length: connections }, (_, n) => H2Client.open(ports[n % ports.length]!, options)));
}

/** Like `runLoadOn`, with new connections. */
export async function runLoad(load: Load): Promise<LoadResult> {
  const clients = await openClients(load);
  const result = await runLoadOn(clients, load);
  for (const client of clients) client.close();
  return result;
}

/** Keeps `concurrency` requests running until `requests` have completed. */
export async function runLoadOn(clients: readonly H2Client[], load: Requests): Promise<LoadResult> {
  const latenciesMs: number[] = [];
  let sent = 0;
  let failed = 0;
  const startMs = performance.now();
  await new Promise<void>((resolve) => {
    const next = (client: H2Client): void => {
      if (sent >= load.requests || load.signal?.aborted) {
        if (latenciesMs.length === sent) resolve();
        return;
      }
      const n = sent++;
      const sentMs = performance.now();
      client.request(load.message(n), ({ answered }) => {
        latenciesMs.push(performance.now() - sentMs);
        if (!answered) failed++;
        load.onResponse?.(answered);
        next(client);
      });
    };
    for (let lane = 0; lane < load.concurrency; lane++) next(clients[lane % clients.length]!);
  });
  const seconds = (performance.now() - startMs) / 1000;
  const latencies = Float64Array.from(latenciesMs).sort();
  return {
    seconds,
    requestsPerSecond: sent / seconds,
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
    failed,
  };
}

/** `sorted`: ascending, not empty. */
export function quantile(sorted: Float64Array, share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))]!;
}
