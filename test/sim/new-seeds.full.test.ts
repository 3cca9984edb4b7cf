import { test } from "node:test";
import { testSeeds } from "../../src/platform/base/testing/test-run.ts";
import { summary } from "./cluster/report.ts";
import { passingRuns } from "./passing-runs.ts";

test("clusters with new seeds pass all checks", async (t) => {
  t.diagnostic(summary(await passingRuns(testSeeds(10))));
});

test("clusters with new seeds repair the damaged files of a minority", async (t) => {
  t.diagnostic(summary(await passingRuns(testSeeds(10), { damagesData: true })));
});

test("clusters with new seeds outlast damage on any number of members", async (t) => {
  t.diagnostic(summary(await passingRuns(testSeeds(10), { isDisaster: true })));
});
