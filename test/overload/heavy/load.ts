// The choices and the workers of one group of heavy clients.
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { createSecureContext, type SecureContext } from "node:tls";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { Connection, type Protocol, type Reader } from "./connection.ts";
import { type RoundPlan, type Target, targetKinds } from "./plan.ts";

/** Values that all groups of a round may write. It keeps the database and the WAL bounded. */
let writableBytes = 600_000_000;
/** Values cannot be compressed. */
const noise = randomBytes(1_400_000);

const protocols: readonly Protocol[] = ["grpc", "grpc", "grpc", "json", "json-http2", "websocket"];
const readers: readonly Reader[] = ["fast", "fast", "slow", "stalled", "deaf", "cancels"];

interface Shape {
  /** The number of concurrent workers is one of these. */
  readonly workers: readonly number[];
  /** @default any */
  readonly reader?: Reader;
  readonly protocol?: Protocol;
}

export class Load {
  readonly plan: RoundPlan;
  readonly #random: SeededRandom;
  readonly #target: Target;
  readonly #secureContext: SecureContext;
  readonly #shapes: string[] = [];
  readonly #counts = { started: 0, succeeded: 0, failed: 0 };

  constructor(plan: RoundPlan, seed: number) {
    this.plan = plan;
    this.#random = new SeededRandom(seed);
    const kind = this.pick(targetKinds.filter((kind) => plan.targets.some((target) => target.kind === kind)));
    this.#target = this.pick(plan.targets.filter((target) => target.kind === kind));
    this.#secureContext = createSecureContext({ ca: readFileSync(plan.caFile) });
  }

  get summary(): string {
    const { started, succeeded, failed } = this.#counts;
    const counts = `${succeeded} succeeded, ${failed} failed, ${started - succeeded - failed} open`;
    return `at ${this.#target.name}, ${this.#shapes.join(" + ")}: ${counts}`;
  }

  below(bound: number): number {
    return this.#random.below(bound);
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }

  value(bytes: number): Buffer {
    return noise.subarray(0, bytes);
  }

  /** Sends a request that writes this many bytes, once the round allows it. */
  async write(bytes: number, send: () => Promise<boolean>): Promise<boolean> {
    while (writableBytes < bytes) await sleep(200);
    writableBytes -= bytes;
    const isOk = await send();
    if (!isOk) writableBytes += bytes;
    return isOk;
  }

  /**
   * Starts workers that repeat `work` until the process ends. All choices that shape the load are made before the first
   * response, so they depend only on the seed.
   */
  repeat(shape: Shape, work: (connection: Connection, worker: number) => Promise<boolean>): void {
    const workers = this.pick(shape.workers);
    const reader = shape.reader ?? this.pick(readers);
    // The gRPC proxy has no JSON gateway.
    const protocol = shape.protocol ?? (this.#target.kind === "grpc-proxy" ? "grpc" : this.pick(protocols));
    const route = {
      url: this.#target.url,
      secureContext: this.#secureContext,
      metadata: this.plan.metadata,
      protocol,
      reader,
    };
    const connections = Array.from({ length: Math.min(workers, this.pick([1, 8, 500])) }, () => new Connection(route));
    this.#shapes.push(`${workers} ${reader} ${protocol} on ${connections.length}`);
    const run = async (worker: number): Promise<never> => {
      await sleep(worker / 4);
      for (;;) {
        this.#counts.started++;
        const isOk = await work(connections[worker % connections.length]!, worker);
        this.#counts[isOk ? "succeeded" : "failed"]++;
        if (!isOk) await sleep(50 + workers / 5);
      }
    };
    for (let worker = 0; worker < workers; worker++) void run(worker);
  }
}
