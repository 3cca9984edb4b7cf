// `npm run crash-states -- [--seed 7] [--states 2000] [--only steady-writes] [--keep failed] [--bin dist/bin]`, see
// docs/internals/testing/crash-states.md. Exit 1 if a state was wrong.
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { openHarness } from "./harness.ts";
import { runWorkloads } from "./run-workloads.ts";
import type { Workload } from "./workload.ts";
import { workloads } from "./workloads/index.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    states: { type: "string" },
    only: { type: "string", multiple: true, default: [] },
    keep: { type: "string" },
    bin: { type: "string" },
  },
});
const chosen = values.only.length === 0 ? workloads : [...new Set(values.only)].map(workloadNamed);
const seed = wholeNumber("seed", Date.now() % 2 ** 31);
const states = wholeNumber("states", 300);
const keep = values.keep && resolve(values.keep);
console.log(`seed ${seed}`);
const harness = await openHarness(values.bin);
try {
  await runWorkloads(
    chosen,
    { seed, states, keep },
    {
      laboratory: harness,
      onReport({ failures, lines }) {
        console.log(lines.join("\n"));
        if (failures > 0) process.exitCode = 1;
      },
    },
  );
} finally {
  harness.dispose();
}

function wholeNumber(option: "seed" | "states", byDefault: number): number {
  const text = values[option] ?? `${byDefault}`;
  if (/^\d{1,10}$/.test(text)) return Number(text);
  throw new Error(`Cannot use --${option} ${JSON.stringify(text)}; expected an integer`);
}

function workloadNamed(name: string): Workload {
  const found = workloads.find((workload) => workload.name === name);
  if (found !== undefined) return found;
  const names = workloads.map((workload) => workload.name).join(", ");
  throw new Error(`Unknown workload ${JSON.stringify(name)}: allowed are ${names}`);
}
