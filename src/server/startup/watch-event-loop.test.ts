import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { StageTimes } from "../../platform/host/index.ts";
import { watchEventLoop } from "./watch-event-loop.ts";

test("a late timer shows how long the event loop was blocked", () => {
  const clock = new ManualClock();
  let atMs = 0;
  let due: (() => void) | undefined;
  const late = {
    ...clock,
    monotonicMs: () => atMs,
    after: (_: number, run: () => void) => {
      due = run;
      return { cancel() {} };
    },
    wallMs: () => 0,
    soon: () => {},
    yield: async () => {},
  };
  const stages = new StageTimes();
  watchEventLoop(late, stages);
  atMs = 100;
  due!();
  assert.equal(stages.slowest(0, 100).stage, "raft");
  atMs = 600;
  due!();
  assert.deepEqual(stages.slowest(200, 600), { stage: "queue", ms: 400 });
});
