// npm run test:all -- [--list | --report] [step ...]
//
// Runs the named steps of the full tier, or else those that have not passed on this commit. See CONTRIBUTING.md.
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { CommitRecords, fullTierSeed, removeTestOverrides } from "./test/commit-records.ts";
import { listFullSteps } from "./test/full-steps.ts";
import { judgeRecorded, runRecorded } from "./test/recorded-steps.ts";
import { checkStepNames } from "./test/steps.ts";

const root = join(import.meta.dirname, "..");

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
  removeTestOverrides();
  process.env.TEST_TIER = "full";
  process.env.TEST_SEED ??= fullTierSeed;
  // The module checks the variable when it is loaded.
  const { testSeed } = await import("../src/platform/base/testing/test-run.ts");

  const commit = new CommitRecords(root, scratch.path);
  const title = `commit ${commit.label}, TEST_SEED=${testSeed}`;
  const records = commit.openFullTier(testSeed);
  if (!values.report) {
    console.log(`${title}: ${commit.describe()}`);
    await runRecorded(steps, { records, selected, isUnchanged: commit.isUnchanged });
  }
  const { isPassed, lines } = judgeRecorded(steps, { records, selected });
  console.log(["", title, ...lines].join("\n"));
  return isPassed;
}

if (!(await main().catch((error: Error) => console.error(error.message)))) process.exitCode = 1;
