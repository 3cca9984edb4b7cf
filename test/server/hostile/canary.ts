// A well-behaved client beside the hostile ones: it constantly puts and gets, must always get the right response, and
// records how long that takes.
import assert from "node:assert/strict";
import { services } from "../../../src/wire/protobuf/index.ts";
import { GrpcClient, type GrpcResult } from "../../support/grpc-client.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const key = Buffer.from("canary");
const pauseMs = 5;

export class Canary {
  readonly #client: GrpcClient;
  readonly #running: Promise<void>;
  #isStopped = false;
  #worstMs = 0;
  #rounds = 0;

  constructor(endpoint: string) {
    this.#client = new GrpcClient(endpoint);
    this.#running = this.#run();
    // Seen by `stop`.
    this.#running.catch(() => undefined);
  }

  /** The slowest response since the last call, and the number of rounds. */
  takeReport(): string {
    const report = `${this.#rounds} rounds, the slowest response after ${this.#worstMs.toFixed(0)} ms`;
    this.#worstMs = 0;
    this.#rounds = 0;
    return report;
  }

  /** Resolves after another round. */
  async nextRound(): Promise<void> {
    const before = this.#rounds;
    while (this.#rounds === before && !this.#isStopped) {
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }

  /** @throws {AssertionError} If a response was wrong. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    this.#client.close();
  }

  async #run(): Promise<void> {
    for (let n = 0; !this.#isStopped; n++) {
      const value = Buffer.from(`song ${n}`);
      await this.#timed(this.#client.call(Put, Put.request.create({ key, value })));
      const read = await this.#timed(this.#client.call(Range, Range.request.create({ key })));
      const { kvs } = (read as { message: { kvs: readonly { value: string }[] } }).message;
      assert.equal(kvs[0]?.value, value.toString());
      this.#rounds++;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }

  async #timed(response: Promise<GrpcResult>): Promise<GrpcResult> {
    const startMs = performance.now();
    const got = await response;
    this.#worstMs = Math.max(this.#worstMs, performance.now() - startMs);
    assert.ok("message" in got, `the canary's request failed: ${JSON.stringify(got)}`);
    return got;
  }
}
