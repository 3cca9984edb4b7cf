// npm run test:all -- [--packages] [--list | --report | --no-cache] [step ...]
//
// Runs the named steps, or else those of the full tier or of the package tier that have not passed on this commit. See
// docs/internals/testing/full-tier.md.
import { mkdtempDisposableSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { CachedChecks } from "./test/cached-checks.ts";
import { CommitRecords, fullTierSeed } from "./test/commit-records.ts";
import { listFullSteps, packageSteps } from "./test/full-steps.ts";
import { removeUnlistedVariables } from "./test/inputs.ts";
import { keptDirectory } from "./test/packages.ts";
import { judgeRecorded, runRecorded } from "./test/recorded-steps.ts";
import { checkStepNames } from "./test/steps.ts";

const root = join(import.meta.dirname, "..");

async function main(): Promise<boolean> {
  const flag = { type: "boolean" } as const;
  const options = { packages: flag, list: flag, report: flag, "no-cache": flag };
  const { values, positionals: selected } = parseArgs({ options, allowPositionals: true });
  using scratch = mkdtempDisposableSync(join(tmpdir(), "etcd-full-tier-"));
  const commit = new CommitRecords(root, scratch.path);
  const usesCache = !values["no-cache"];
  using checks = new CachedChecks({ root, commit, usesCache });
  const all = listFullSteps({ scratch: scratch.path, checks });
  checkStepNames(selected, Object.keys(all));
  const isInTier = ([name]: readonly [string, unknown]) => packageSteps.includes(name) === (values.packages ?? false);
  const steps = selected.length > 0 ? all : Object.fromEntries(Object.entries(all).filter(isInTier));
  if (values.list) {
    console.log(Object.keys(steps).join("\n"));
    return true;
  }
  removeUnlistedVariables(process.env);
  process.env.TEST_TIER = "full";
  process.env.TEST_SEED ??= fullTierSeed;
  // The module checks the variable when it is loaded.
  const { testSeed } = await import("../src/platform/base/testing/test-run.ts");

  const title = `commit ${commit.label}, TEST_SEED=${testSeed}`;
  const records = commit.openFullTier(testSeed);
  if (!values.report) {
    console.log(`${title}: ${commit.describe()}`);
    if (!usesCache) rmSync(keptDirectory, { recursive: true, force: true });
    const due = usesCache || selected.length > 0 ? selected : Object.keys(steps);
    await runRecorded(steps, { records, selected: due, isUnchanged: commit.isUnchanged });
  }
  const { isPassed, lines } = judgeRecorded(steps, { records, selected });
  console.log(["", title, ...lines].join("\n"));
  return isPassed;
}

if (!(await main().catch((error: Error) => console.error(error.message)))) process.exitCode = 1;
