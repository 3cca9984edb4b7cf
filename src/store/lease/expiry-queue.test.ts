import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { SpreadDeadlines } from "./expiry-queue.ts";

function spread(deadlines: readonly number[], perSecondMax: number): readonly number[] {
  const spreading = new SpreadDeadlines(perSecondMax);
  return deadlines.map((deadline) => spreading.next(deadline));
}

test("spreading never moves deadlines earlier and keeps every second within the limit", async () => {
  const deadlines = fc.array(fc.nat(5_000), { maxLength: 300 });
  await fc.assert(
    fc.property(deadlines, fc.integer({ min: 1, max: 20 }), (unsorted, perSecondMax) => {
      const before = unsorted.sort((a, b) => a - b);
      const after = spread(before, perSecondMax);
      for (const [i, deadlineMs] of after.entries()) {
        assert.ok(deadlineMs >= before[i]! && deadlineMs >= (after[i - 1] ?? 0));
        const withinSecond = after.filter((d) => d >= deadlineMs && d < deadlineMs + 1_000);
        assert.ok(withinSecond.length <= perSecondMax);
      }
    }),
  );
});

test("deadlines that are far enough apart stay as they are", () => {
  const deadlines = [0, 0, 1_000, 1_000, 2_000];
  assert.deepEqual(spread(deadlines, 2), [0, 0, 1_000, 1_000, 2_000]);
});
