import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { chooseRewrite, type SegmentUse } from "./choose-rewrite.ts";

const limits = { segmentBytes: 1_000, recordsMax: 1_000 };

function segment(liveBytes: number, deadBytes: number, more: Partial<SegmentUse> = {}): SegmentUse {
  return { liveBytes, deadBytes, liveRecords: Math.ceil(liveBytes / 10), isSealed: true, ...more };
}

/** The positions of the chosen segments. The last segment is the active one. */
function choose(...segments: SegmentUse[]): number[] {
  return chooseRewrite(segments, { ...limits, active: segments.at(-1) }).map((one) => segments.indexOf(one));
}

const active = segment(0, 0, { isSealed: false });

test("nothing is rewritten until the garbage exceeds half of the live bytes", () => {
  assert.deepEqual(choose(), []);
  assert.deepEqual(choose(segment(1_000, 0), segment(300, 650), active), []);
  assert.deepEqual(choose(segment(1_000, 0), segment(300, 651), active), [1]);
});

test("a little garbage in a small store is not worth a rewrite", () => {
  assert.deepEqual(choose(segment(10, 124, { isSealed: false })), []);
  assert.deepEqual(choose(segment(10, 125, { isSealed: false })), [0]);
});

test("a segment without live records goes first and alone, unless it is the active one", () => {
  assert.deepEqual(choose(segment(10, 990), segment(0, 20), segment(10, 0), active), [1]);
  assert.deepEqual(choose(segment(1_000, 0), segment(0, 20, { isSealed: false })), []);
});

test("the segment with the most garbage per live byte is chosen", () => {
  assert.deepEqual(choose(segment(900, 1_500), segment(300, 700), segment(500, 500), active), [1]);
});

test("an unsealed segment of an earlier process is rewritten without any garbage", () => {
  assert.deepEqual(choose(segment(1_000, 0), segment(400, 0, { isSealed: false }), active), [1]);
});

test("small neighbours join a rewrite while the result fits one segment", () => {
  const small = (): SegmentUse => segment(200, 0);
  const chosen = (more: Partial<SegmentUse> = {}): SegmentUse => segment(300, 5_000, more);
  assert.deepEqual(choose(small(), segment(250, 0), small(), chosen(), small(), active), [2, 3, 4]);
  assert.deepEqual(choose(small(), small(), chosen(), small(), small(), active), [0, 1, 2, 3]);
  assert.deepEqual(choose(small(), small(), chosen({ liveRecords: 970 }), active), [1, 2]);
});

test("repeated rewrites of adjacent segments end, with the garbage within its limit", async () => {
  const use = fc.record({ live: fc.oneof(fc.nat(1_000), fc.nat(3)), dead: fc.nat(1_000), isSealed: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(use, { maxLength: 30 }), (uses) => {
      const segments = uses.map(({ live, dead, isSealed }) => segment(live, dead, { isSealed }));
      const policy = { ...limits, active: segments.at(-1) };
      const sum = (some: SegmentUse[], field: "liveBytes" | "deadBytes") =>
        some.reduce((total, one) => total + one[field], 0);
      for (let rewrites = 1; ; rewrites++) {
        const run = chooseRewrite(segments, policy);
        if (run.length === 0) break;
        assert.ok(rewrites <= uses.length, "each segment causes at most one rewrite");
        const liveBytes = sum(run, "liveBytes");
        assert.ok(liveBytes <= limits.segmentBytes);
        const successors = liveBytes === 0 ? [] : [segment(liveBytes, 0)];
        const replaced = segments.splice(segments.indexOf(run[0]!), run.length, ...successors);
        assert.ok(replaced.every((one, at) => one === run[at]));
      }
      assert.ok(sum(segments, "deadBytes") <= Math.max(sum(segments, "liveBytes") / 2, limits.segmentBytes / 8));
    }),
  );
});
