// CHECKS.txt of a release: the checks that were recorded for its commit, and those that were not.
import { globSync } from "node:fs";
import { type CommitRecords, explorationSteps, fullTierSeed } from "../test/commit-records.ts";
import { judgeRecorded, type NamedSteps } from "../test/recorded-steps.ts";
import type { StepRecords } from "../test/step-records.ts";
import { formatResult } from "../test/steps.ts";

/** Each attempt has new seeds, so their times add up, and a later pass does not cancel a failure. */
function formatExploration(records: StepRecords): string[] {
  return explorationSteps.map((name) => {
    const attempts = records.read(name);
    const result = attempts.every(({ isPassed }) => isPassed) ? "passed" : "FAILED";
    const seconds = attempts.reduce((sum, attempt) => sum + attempt.seconds, 0);
    return formatResult({ name, verdict: attempts.length === 0 ? "missing" : result, seconds });
  });
}

/** The full tier is required with its own seed. Steps that ran with other seeds are listed too. */
export function formatCheckReport(commit: CommitRecords, steps: NamedSteps): string {
  const recordedSeeds = globSync("seed-*", { cwd: commit.directory }).map((name) => name.slice("seed-".length));
  const sections = [...new Set([fullTierSeed, ...recordedSeeds.sort()])].map((seed) => {
    const { lines } = judgeRecorded(steps, { records: commit.openFullTier(seed), selected: [] });
    const title = `Full tier (npm run test:all), TEST_SEED=${seed}`;
    return { title, lines: lines.filter((line) => seed === fullTierSeed || !line.startsWith("missing")) };
  });
  sections.push({ title: "Exploration (npm run test:explore)", lines: formatExploration(commit.openExploration()) });
  const results = sections.flatMap(({ lines }) => lines);
  const open = results.filter((line) => !line.startsWith("passed")).length;
  const summary = open === 0 ? "all passed" : `${open} of ${results.length} failed, flaky or missing`;
  const blocks = sections.map(({ title, lines }) => [title, ...lines].join("\n"));
  return `Checks of commit ${commit.label}: ${summary}\n\n${blocks.join("\n\n")}\n`;
}
