// Random sequences of operations on two servers. A failure shows how to repeat it, in the same test file:
//
//     TEST_SEED=<seed> ETCD_DIFFERENTIAL_PATH=<path>
//
// ETCD_DIFFERENTIAL_SCALE=50 runs fifty times as many sequences.

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { checkProperty, fc } from "../../src/platform/base/testing/fast-check.ts";
import { testSeed as seed } from "../../src/platform/base/testing/test-run.ts";
import { type Compared, Lockstep } from "./lockstep.ts";
import { type Operation, runSequence } from "./random-sequences.ts";

const scale = Number(process.env.ETCD_DIFFERENTIAL_SCALE ?? 1);
const path = process.env.ETCD_DIFFERENTIAL_PATH;
/**
 * Time for the search for the shortest failing sequence, at scale 1. It starts at the first failure, so it cannot
 * change the result.
 */
const shrinkTimeoutMs = 60_000;

/** Two servers with equal, new data. */
export interface ComparedPair extends Compared {
  /** The end of the subject's log. */
  readonly logTail: string;
  stop(): Promise<void>;
}

/** Both servers, replaced by new ones after a difference, as everything after it would differ too. */
class Bench {
  #shrinkDeadlineMs = Number.POSITIVE_INFINITY;
  readonly #start: () => Promise<ComparedPair>;
  #pair: ComparedPair | undefined;
  #lockstep: Lockstep | undefined;
  /** The journal of the last failing sequence. */
  failure = "";
  sequencesRun = 0;

  constructor(start: () => Promise<ComparedPair>) {
    this.#start = start;
  }

  async run(operations: readonly Operation[]): Promise<void> {
    if (performance.now() > this.#shrinkDeadlineMs) return;
    this.sequencesRun += 1;
    try {
      this.#pair ??= await this.#start();
      this.#lockstep ??= new Lockstep(this.#pair);
      await runSequence(this.#lockstep, operations);
    } catch (error) {
      if (this.failure === "") this.#shrinkDeadlineMs = performance.now() + shrinkTimeoutMs * scale;
      const log = this.#pair?.logTail;
      this.failure = `${String(error)}\n\nRequests:\n${this.#lockstep?.journal}\n\nLog:\n${log}`;
      await this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#lockstep?.close();
    await this.#pair?.stop();
    this.#lockstep = undefined;
    this.#pair = undefined;
  }
}

/** Random sequences must get the same responses and events from both. `count` sequences at scale 1. */
export async function compareSequences(
  t: TestContext,
  operations: fc.Arbitrary<Operation[]>,
  { count, start }: { readonly count: number; readonly start: () => Promise<ComparedPair> },
): Promise<void> {
  const bench = new Bench(start);
  t.after(() => bench.close());
  t.diagnostic(`seed ${seed}`);
  const result = await checkProperty(
    fc.property(operations, (sequence) => bench.run(sequence)),
    { seed, numRuns: count * scale, ...(path === undefined ? {} : { path }) },
  );
  t.diagnostic(`${bench.sequencesRun} sequences`);
  const replay = `TEST_SEED=${result.seed} ETCD_DIFFERENTIAL_PATH=${result.counterexamplePath}`;
  assert.ok(!result.failed, `${replay}\n${bench.failure}`);
}
