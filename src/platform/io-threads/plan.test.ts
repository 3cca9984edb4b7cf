import assert from "node:assert/strict";
import { test } from "node:test";
import { planThreads } from "./plan.ts";

const gib = 2 ** 30;

test("by default, small machines get no threads, and others keep their first connections in the main thread", () => {
  const count = (cores: number, memoryBytes = 64 * gib) => planThreads("auto", { cores, memoryBytes }).threadsMax;
  assert.deepEqual([count(1), count(3), count(4), count(6), count(8), count(128)], [0, 0, 2, 3, 4, 4]);
  assert.deepEqual([count(128, gib - 1), count(128, gib), count(128, 3 * gib)], [0, 1, 3]);
  assert.equal(planThreads("auto", { cores: 8, memoryBytes: gib }).mainConnections, 128);
});

test("a number applies on any machine, and to every connection", () => {
  const plan = planThreads(3, { cores: 1, memoryBytes: gib / 8 });
  assert.deepEqual(plan, { threadsMax: 3, mainConnections: 0, threadConnections: 1 });
  assert.equal(planThreads(0, { cores: 64, memoryBytes: 64 * gib }).threadsMax, 0);
});
