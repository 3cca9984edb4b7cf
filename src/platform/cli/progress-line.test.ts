import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { ProgressLine } from "./progress-line.ts";

async function recordWork(t: TestContext, { isTerminal, seconds }: { isTerminal: boolean; seconds: number }) {
  t.mock.timers.enable({ apis: ["setInterval", "Date"] });
  const shown: string[] = [];
  const stderr = {
    isTerminal,
    columns: 80,
    write: () => assert.fail(),
    showStatus: (text: string) => void shown.push(text),
  };
  const work = Promise.withResolvers<void>();
  const done = new ProgressLine({ stderr, nowMs: Date.now }).during(() => "working", work.promise);
  for (let n = 0; n < 2 * seconds; n++) t.mock.timers.tick(500);
  work.reject(new Error("failed"));
  await assert.rejects(done, /failed/);
  t.mock.timers.tick(5_000);
  return shown;
}

test("long work is shown each second, and its line is removed even if it fails", async (t) => {
  assert.deepEqual(await recordWork(t, { isTerminal: true, seconds: 2 }), ["working, 1 s", "working, 2 s", ""]);
});

test("short work shows nothing", async (t) => {
  assert.deepEqual(await recordWork(t, { isTerminal: true, seconds: 0.5 }), []);
});

test("a pipe gets nothing", async (t) => {
  assert.deepEqual(await recordWork(t, { isTerminal: false, seconds: 2 }), []);
});
