import { test } from "node:test";
import { testSeeds } from "../../src/platform/base/testing/test-run.ts";
import { summary } from "./cluster/report.ts";
import { passingRuns } from "./passing-runs.ts";

test("clusters with new seeds pass all checks", async (t) => {
  t.diagnostic(summary(await passingRuns(testSeeds(10))));
});
