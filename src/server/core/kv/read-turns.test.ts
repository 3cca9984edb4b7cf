import assert from "node:assert/strict";
import { test } from "node:test";
import { ReadTurns, turnsPerIteration } from "./read-turns.ts";

test("each iteration of the event loop has a fixed number of turns, which go to those who asked first", async () => {
  let iteration = Promise.withResolvers<void>();
  const turns = new ReadTurns({ yield: () => iteration.promise, monotonicMs: () => 0 });
  const served: number[] = [];
  for (let n = 0; n < 3 * turnsPerIteration; n++) {
    const job = (): void => {
      turns.spend(1);
      served.push(n);
    };
    if (turns.isUsedUp) void turns.later(job);
    else job();
  }
  for (let iterations = 1; iterations <= 3; iterations++) {
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(served, [...Array(iterations * turnsPerIteration).keys()]);
    const { resolve } = iteration;
    iteration = Promise.withResolvers();
    resolve();
  }
});

test("slow steps use up the turns of an iteration early", () => {
  let nowMs = 0;
  const turns = new ReadTurns({ yield: () => new Promise(() => undefined), monotonicMs: () => nowMs });
  turns.spend(1);
  assert.equal(turns.isUsedUp, false);
  nowMs = 11;
  assert.equal(turns.isUsedUp, true);
});
