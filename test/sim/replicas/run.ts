// `npm run sim:replicas -- [--seed 7] [--runs 10 | --minutes 20]`: one random log for each seed from the given one on,
// applied to replicas in different conditions. Stops at the first failure, with exit code 1 and its seed.
import { parseArgs } from "node:util";
import { SimulationFailure } from "../cluster/failure.ts";
import { compareReplicas } from "./compare-replicas.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: `${Date.now() % 1_000_000_000}` },
    runs: { type: "string", default: "Infinity" },
    minutes: { type: "string", default: "1" },
  },
});
const firstSeed = Number(values.seed);
const untilMs = performance.now() + Number(values.minutes) * 60_000;
let seed = firstSeed;
try {
  for (; seed < firstSeed + Number(values.runs) && performance.now() < untilMs; seed++) {
    await compareReplicas(seed);
  }
  console.log(`replicas agree for seeds ${firstSeed} to ${seed - 1}`);
} catch (error) {
  const check = error instanceof SimulationFailure ? error.check : "no unexpected errors";
  console.log(`seed ${seed}: FAILED: ${check}`);
  console.error(error);
  process.exit(1);
}
