// The seeds that follow those of seeds.test.ts. Together they would come close to the time limit of a file.
// To replay a failed seed: `npm run sim -- --admin --seed N --trace`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { describeFailure } from "../cluster/report.ts";
import { AdminRun } from "./admin-run.ts";

test("commands complete with further seeds, and keep the data and the quorum", async () => {
  for (let seed = 53; seed <= 156; seed++) {
    const report = await new AdminRun({ seed }).run();
    assert.equal(report.failure, undefined, describeFailure(report));
  }
});
