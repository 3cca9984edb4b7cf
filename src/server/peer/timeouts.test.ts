import assert from "node:assert/strict";
import { test } from "node:test";
import { startTwo, until } from "./testing/test-peer.ts";

test("a silent stream is closed after the configured read timeout", async (t) => {
  // The clock of the other member stands still, so it sends no heartbeats.
  const [one] = await startTwo(t, { timeouts: { readMs: 600_000, writeMs: 5_000 } });
  const findLoss = () => one.log.find(({ fields }) => String(fields?.error).startsWith("silent for"));
  await one.clock.advance(60_000);
  assert.equal(findLoss(), undefined);
  await until("the stream is closed", () => {
    void one.clock.advance(300_000);
    return findLoss() !== undefined;
  });
  assert.equal(findLoss()!.fields!.error, "silent for 600000 ms");
});
