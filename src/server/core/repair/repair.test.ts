import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { repairWindowMs } from "./limits.ts";
import { listRecentRepairs } from "./repair.ts";

test("only repairs within a week of now count towards the limit", () => {
  const clock = new ManualClock();
  const repairs = [-repairWindowMs, -1, repairWindowMs].map((ms) => ({ atMs: clock.wallMs() + ms, cause: "" }));
  assert.deepEqual(listRecentRepairs({ ownAlarms: [], repairs }, clock), [repairs[1]]);
});
