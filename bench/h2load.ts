// h2load (nghttp2-client) as the load generator: one fixed request, sent at the given rate.
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type LoadResult, quantile } from "./load/closed-loop.ts";
import { withGrpcPrefix } from "./messages.ts";

export interface H2load {
  /** Endpoints of the members: each gets its own process, with an equal part of the load. */
  readonly ports: readonly number[];
  /** @default false */
  readonly isTls?: boolean;
  /** The message is then the plain body, instead of a gRPC message. @default false */
  readonly isHttp1?: boolean;
  readonly path: string;
  /** Without one, the request is a GET. */
  readonly message: Buffer | undefined;
  readonly requests: number;
  readonly connections: number;
  /** Concurrent requests over all connections. */
  readonly concurrency: number;
}

const execute = promisify(execFile);

export async function runH2load(load: H2load): Promise<LoadResult> {
  const dir = mkdtempSync(join(tmpdir(), "etcd-bench-h2load-"));
  try {
    const { message, isHttp1 } = load;
    if (message !== undefined) writeFileSync(join(dir, "body"), isHttp1 ? message : withGrpcPrefix(message));
    return mergeResults(await Promise.all(load.ports.map((port) => runOne(load, port, dir))));
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

interface Part {
  readonly seconds: number;
  readonly requests: number;
  readonly failed: number;
  readonly latenciesMs: readonly number[];
}

async function runOne(load: H2load, port: number, dir: string): Promise<Part> {
  const log = join(dir, `log-${port}`);
  const parts = load.ports.length;
  const { stdout } = await execute("h2load", [
    "-n",
    `${Math.round(load.requests / parts)}`,
    "-c",
    `${load.connections / parts}`,
    "-m",
    `${load.concurrency / load.connections}`,
    ...(load.message === undefined ? [] : ["-d", join(dir, "body")]),
    ...(load.isHttp1 ? ["--h1"] : ["-H", "content-type: application/grpc", "-H", "te: trailers"]),
    `--log-file=${log}`,
    `${load.isTls ? "https" : "http"}://127.0.0.1:${port}${load.path}`,
  ]);
  return parse(stdout, readFileSync(log, "utf8"));
}

function parse(text: string, log: string): Part {
  const finished = /finished in ([\d.]+)(ms|s|us), ([\d.]+) req\/s/.exec(text)!;
  const unit = { s: 1, ms: 1e-3, us: 1e-6 }[finished[2] as "s" | "ms" | "us"];
  const requests = /(\d+) succeeded, (\d+) failed, (\d+) errored, (\d+) timeout/.exec(text)!;
  // Each line: start in µs, status, duration in µs.
  const lines = log.trim().split("\n");
  return {
    seconds: Number(finished[1]) * unit,
    requests: lines.length,
    failed: requests.slice(2).reduce((sum, n) => sum + Number(n), 0),
    latenciesMs: lines.map((line) => Number(line.split("\t")[2]) / 1000),
  };
}

/** The slowest part determines the end: the rates of members with different speeds cannot be added. */
function mergeResults(parts: readonly Part[]): LoadResult {
  const seconds = Math.max(...parts.map((part) => part.seconds));
  const latencies = Float64Array.from(parts.flatMap((part) => part.latenciesMs)).sort();
  return {
    seconds,
    requestsPerSecond: parts.reduce((sum, part) => sum + part.requests, 0) / seconds,
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
    failed: parts.reduce((sum, part) => sum + part.failed, 0),
  };
}
