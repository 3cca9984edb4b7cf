// A quick check of clusters on virtual time; `cluster.test.ts` runs more.
import { test } from "node:test";
import { passingRuns } from "./passing-runs.ts";

test("a cluster with a known seed passes all checks", async () => {
  await passingRuns([1]);
});
