// A quick check of clusters on virtual time; `cluster.test.ts` runs more.
import { test } from "node:test";
import { passingRuns } from "./passing-runs.ts";

test("clusters with a few known seeds pass all checks", async () => {
  await passingRuns([1, 2, 3, 4, 5, 6]);
});
