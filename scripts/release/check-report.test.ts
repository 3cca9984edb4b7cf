import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { CommitRecords, explorationSteps, fullTierSeed } from "../test/commit-records.ts";
import { formatCheckReport } from "./check-report.ts";
import { createRepository } from "./testing-repository.ts";

const steps = { lint: async () => true, units: async () => true };
const passed = { isPassed: true, seconds: 60, tests: { ran: [], skipped: [], failed: [] } };
const failed = { ...passed, isPassed: false };

async function setUp(t: TestContext) {
  const { path, git } = await createRepository(t);
  writeFileSync(join(path, ".git/info/exclude"), "dist\n");
  const scratch = await temporaryDirectory(t);
  const open = () => new CommitRecords(path, scratch);
  const passAll = () => {
    const commit = open();
    for (const name of Object.keys(steps)) commit.openFullTier(fullTierSeed).add(name, passed);
    for (const name of explorationSteps) commit.openExploration().add(name, passed);
  };
  return { path, git, open, passAll, report: () => formatCheckReport(open(), steps) };
}

test("only the checks of the unchanged commit count, and the others are named as missing", async (t) => {
  const { path, git, passAll, report } = await setUp(t);
  passAll();
  assert.match(report(), /^Checks of commit \w{12}: all passed\n/);
  git("commit", "--allow-empty", "--message=second");
  writeFileSync(join(path, "CHANGELOG.md"), "changed");
  passAll();
  git("checkout", "--quiet", ".");
  assert.match(report(), /: 7 of 7 failed, flaky or missing\n.*missing +0 s {2}units\n.*missing +0 s {2}soak\n/s);
});

test("a later pass hides no failure, whatever its seed", async (t) => {
  const { open, passAll, report } = await setUp(t);
  open().openFullTier(fullTierSeed).add("lint", failed);
  open().openFullTier(7).add("units", failed);
  open().openExploration().add("simulations", failed);
  passAll();
  const text = report();
  assert.match(text, /: 3 of 8 failed, flaky or missing\n/);
  assert.match(text, /FLAKY +60 s {2}lint\n/);
  assert.match(text, /TEST_SEED=7\nFAILED +60 s {2}units\n/);
  assert.match(text, /FAILED +120 s {2}simulations\n/);
});
