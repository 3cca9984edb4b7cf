// npm run test:all -- [--list | --report] [step ...]
//
// Runs the named steps of the full tier, or else those that have not passed on this commit. See CONTRIBUTING.md.
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { findCommit, formatCommit } from "./build/commit.mjs";
import { listFullSteps } from "./test/full-steps.ts";
import { judgeRecorded, runRecorded } from "./test/recorded-steps.ts";
import { StepRecords } from "./test/step-records.ts";
import { checkStepNames } from "./test/steps.ts";

const root = join(import.meta.dirname, "..");

/** It differs from the gate's seed, so that the two tiers test different cases. */
const fixedSeed = "641230";

/** With one of these, a step would test less, or another program, than its record says. */
const ignoredVariables =
  /^(ETCD_(UPSTREAM|OFFICIAL|TEST_SUBJECT|DIFFERENTIAL_PATH)|FAULTS|DAMAGED_FILES|INTERRUPTED_STEPS|REWRITE_DOCS)$/;

async function main(): Promise<boolean> {
  const options = { list: { type: "boolean" }, report: { type: "boolean" } } as const;
  const { values, positionals: selected } = parseArgs({ options, allowPositionals: true });
  using scratch = mkdtempDisposableSync(join(tmpdir(), "etcd-full-tier-"));
  const steps = listFullSteps(scratch.path);
  checkStepNames(selected, Object.keys(steps));
  if (values.list) {
    console.log(Object.keys(steps).join("\n"));
    return true;
  }
  for (const name of Object.keys(process.env)) if (ignoredVariables.test(name)) delete process.env[name];
  process.env.TEST_TIER = "full";
  process.env.TEST_SEED ??= fixedSeed;
  // The module checks the variable when it is loaded.
  const { testSeed } = await import("../src/platform/base/testing/test-run.ts");

  const commit = findCommit(root);
  const label = formatCommit(commit);
  const isKept = commit?.changes?.length === 0;
  const directory = isKept ? join(root, "dist/checks", label, `seed-${testSeed}`) : join(scratch.path, "records");
  const title = `commit ${label}, TEST_SEED=${testSeed}`;
  const records = new StepRecords(directory);
  if (!values.report) {
    console.log(`${title}: ${isKept ? `results are kept in ${directory}` : "only a clean clone keeps its results"}`);
    const isUnchanged = () => !isKept || formatCommit(findCommit(root)) === label;
    await runRecorded(steps, { records, selected, isUnchanged });
  }
  const { isPassed, lines } = judgeRecorded(steps, { records, selected });
  console.log(["", title, ...lines].join("\n"));
  return isPassed;
}

if (!(await main().catch((error: Error) => console.error(error.message)))) process.exitCode = 1;
