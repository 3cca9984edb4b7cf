import assert from "node:assert/strict";
import { test } from "node:test";
import { becomesHealthy, fillWhileWriting, onSmallDisk, places } from "./full-disk.ts";

const recoversWithinMs = 10_000;
const stopsWithinMs = 5_000;

for (const place of places) {
  test(`a member with ${place.what} full recovers in time when there is space`, async (t) => {
    await onSmallDisk(t, place, async (member, disk) => {
      await fillWhileWriting(member, disk);
      disk.empty();
      await becomesHealthy(member, { withinMs: recoversWithinMs });
    });
  });
}

test("a member whose store waits for space stops in time", async (t) => {
  await onSmallDisk(t, { what: "its store's disk", onSmallDisk: "store" }, async (member, disk) => {
    await fillWhileWriting(member, disk);
    const begun = performance.now();
    await member.stop();
    assert.ok(performance.now() - begun < stopsWithinMs, "it stops in time");
  });
});
