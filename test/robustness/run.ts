// npm run robustness -- [--runs N] [--only TEXT] [--mutant NAME]
//
// Repeats the scenarios until N runs have counted. Needs Go and user namespaces. Exit 1 after a failure, or if more
// than half of the attempts do not count.
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildForTests } from "../../scripts/test/test-build.ts";

const { values } = parseArgs({
  options: {
    runs: { type: "string", default: "20" },
    only: { type: "string", default: "" },
    mutant: { type: "string" },
  },
});
const runs = Number(values.runs);
if (!Number.isInteger(runs) || runs < 1)
  throw new Error(`Cannot use --runs ${values.runs}; expected a positive number`);
// The helpers read this variable when they are loaded.
process.env.APPLIANCE_TEST_BUILD ??= buildForTests(join(import.meta.dirname, "../.."));
const { runScenario, scenarios } = await import("./suite.ts");
const chosen = scenarios.filter((name) => name.includes(values.only));
if (chosen.length === 0)
  throw new Error(`Cannot use --only ${values.only}; expected part of ${[...new Set(scenarios)]}`);

const counts = { passed: 0, failed: 0, "too slow": 0, unchecked: 0, skipped: 0 };
for (let attempt = 0; counts.passed + counts.failed < runs && attempt < 2 * runs + 2; attempt++) {
  const scenario = chosen[attempt % chosen.length]!;
  const { verdict, fault, isMixed, rate, errors, directory } = await runScenario(scenario, values.mutant);
  counts[verdict]++;
  console.log(`${verdict.padEnd(9)}  ${scenario}${isMixed ? " with upstream" : ""}, ${fault}, ${rate} requests/s`);
  if (verdict === "failed") for (const line of [...errors, `see ${directory}`]) console.log(`           ${line}`);
}
console.log(
  Object.entries(counts)
    .map(([verdict, count]) => `${count} ${verdict}`)
    .join(", "),
);
process.exitCode = counts.passed === runs ? 0 : 1;
