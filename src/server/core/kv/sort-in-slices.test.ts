import assert from "node:assert/strict";
import { test } from "node:test";
import { Slicer } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { SliceMeter } from "../../../platform/base/testing/slice-meter.ts";
import { sortInSlices } from "./sort-in-slices.ts";

test("sorting in slices is stable, over any number of runs", async () => {
  for (const count of [0, 1, 4_096, 4_097, 12_289, 50_000]) {
    const items = Array.from({ length: count }, (_, n) => ({ by: (n * 7919) % 101, n }));
    const compare = (a: { by: number }, b: { by: number }) => a.by - b.by;
    const sorted = await sortInSlices(items, new Slicer(new ManualClock()), compare);
    assert.deepEqual(sorted, items.toSorted(compare));
  }
});

test("sorting makes no more comparisons between yields than a thousand items need", async () => {
  const meter = new SliceMeter();
  const items = Array.from({ length: 50_000 }, (_, n) => (n * 7919) % 50_000);
  await sortInSlices(items, new Slicer(meter), (a, b) => {
    meter.count();
    return a - b;
  });
  assert.ok(meter.workMax <= 1_024 * Math.log2(1_024), `${meter.workMax} comparisons`);
});
