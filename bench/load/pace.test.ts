import assert from "node:assert/strict";
import { test } from "node:test";
import { pace } from "./pace.ts";

test("operations begin while earlier ones are stalled, and each latency counts from its due time", async () => {
  const stall = Promise.withResolvers<void>();
  const latencies = await pace({ perSecond: 100, seconds: 0.05 }, (n) => {
    if (n === 4) stall.resolve();
    return stall.promise;
  });
  assert.equal(latencies.length, 5);
  for (const [n, latencyMs] of latencies.entries()) assert.ok(latencyMs >= (4 - n) * 10 - 0.001, `${latencies}`);
});

test("a failed operation fails the load", async () => {
  await assert.rejects(
    pace({ perSecond: 100, seconds: 3_600 }, () => Promise.reject(new Error("rejected"))),
    /rejected/,
  );
});
