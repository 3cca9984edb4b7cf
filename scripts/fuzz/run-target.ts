import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import type { FuzzTarget } from "./fuzz-target.ts";
import { mutated } from "./mutate.ts";

/** A single decode of at most some kilobytes that takes longer counts as a hang. */
const decodeMsMax = 2_000;

interface FuzzFailure {
  readonly target: string;
  /** To replay the input: `npm run fuzz -- --target <name> --seed <seed>` reaches it again after `runs` inputs. */
  readonly seed: number;
  readonly runs: number;
  readonly inputHex: string;
  readonly error: unknown;
}

export interface FuzzResult {
  readonly runs: number;
  readonly failure: FuzzFailure | undefined;
}

/** With a number of inputs, time plays no role, so the result depends only on the seed. */
type Budget = { readonly inputs: number } | { readonly budgetMs: number };

/** Feeds one decoder until the budget is used up. The same seed gives the same inputs in the same order. */
export async function runTarget(
  target: FuzzTarget,
  { seed, ...budget }: { readonly seed: number } & Budget,
): Promise<FuzzResult> {
  const random = new SeededRandom(seed);
  const beganMs = performance.now();
  for (let runs = 1; ; runs++) {
    const input = mutated(target.samples, random);
    const inputHex = input.toString("hex");
    const startMs = performance.now();
    try {
      await target.decode(input);
    } catch (error) {
      if (!target.refusals.some((rejection) => error instanceof rejection)) {
        return { runs, failure: { target: target.name, seed, runs, inputHex, error } };
      }
    }
    if ("inputs" in budget) {
      if (runs >= budget.inputs) return { runs, failure: undefined };
      continue;
    }
    const nowMs = performance.now();
    if (nowMs - startMs > decodeMsMax) {
      const error = new Error(`decoding took ${nowMs - startMs} ms`);
      return { runs, failure: { target: target.name, seed, runs, inputHex, error } };
    }
    if (nowMs - beganMs >= budget.budgetMs) return { runs, failure: undefined };
  }
}
