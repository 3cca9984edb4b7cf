import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import type { Change } from "../mvcc/index.ts";
import { HistorySlice } from "./history-slice.ts";
import { WatchRange } from "./watcher.ts";

const key = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\xff"), minLength: 1, maxLength: 3 });
const range = fc.tuple(key, fc.oneof(key, fc.constantFrom("", "\0"))).map((ends) => new WatchRange(...ends));

test("a slice that is sorted for many ranges finds the same events as a filter", async () => {
  const property = fc.property(
    fc.array(key, { maxLength: 200 }),
    fc.array(range, { minLength: 40 }),
    (keys, ranges) => {
      const changes = keys.map((key, n) => ({ key, main: 1 + (n >> 1), sub: n & 1 }) as Change);
      const slice = new HistorySlice(1, { kind: "found", changes, next: 1 + keys.length });
      for (const range of ranges) {
        assert.deepEqual(
          slice.findEvents(range).map(({ change }) => change),
          changes.filter(({ key }) => range.holds(key)),
        );
      }
    },
  );
  await fc.assert(property);
});
