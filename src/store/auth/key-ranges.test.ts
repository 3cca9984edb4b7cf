import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { isGrantable, JoinedRanges, type KeyRange, KeyRanges } from "./key-ranges.ts";

const text = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\xff"), minLength: 1, maxLength: 2 });
const range = fc.record({ key: text, end: fc.oneof(text, fc.constantFrom("", "\0")) });
const granted = fc.array(range.filter(isGrantable), { maxLength: 6 });

/** Splits the permissions among several roles. */
function joined(ranges: readonly KeyRange[], parts = 1): JoinedRanges {
  const part = (at: number) => new KeyRanges(ranges.filter((_, n) => n % parts === at));
  return new JoinedRanges(Array.from({ length: parts }, (_, at) => part(at)));
}

function contains({ key, end }: KeyRange, one: string): boolean {
  if (end === "") return one === key;
  return one >= key && (end === "\0" || one < end);
}

test("a range is covered if each of its keys is in a granted range", async () => {
  await fc.assert(
    fc.property(granted, range.filter(isGrantable), fc.integer({ min: 1, max: 3 }), (ranges, asked, parts) => {
      // If any key is missing, so is the first one or one right after a granted range.
      const behind = ranges.flatMap(({ key, end }) => (end === "" ? `${key}\0` : end));
      const candidates = [asked.key, ...behind].filter((key) => contains(asked, key));
      const isCovered = candidates.every((key) => ranges.some((one) => contains(one, key)));
      assert.equal(joined(ranges, parts).covers(asked), isCovered);
    }),
    { numRuns: 5_000 },
  );
});

test("a range that ends before it begins is covered if its key is", () => {
  const ranges = joined([{ key: "d", end: "" }]);
  assert.deepEqual([ranges.covers({ key: "d", end: "c" }), ranges.covers({ key: "e", end: "d" })], [true, false]);
});

test("a permission can be for a key, a non-empty range, or everything from a key on", () => {
  const isGranted = (key: string, end: string) => isGrantable({ key, end });
  assert.ok(isGranted("a", "") && isGranted("a", "b") && isGranted("a", "\0"));
  assert.ok(!isGranted("", "") && !isGranted("", "\0") && !isGranted("b", "a"));
  assert.ok(!isGranted("a", "a"));
});

test("a permission for the empty key, which old upstream members accepted, allows nothing", () => {
  const ranges = joined([{ key: "", end: "\0" }]);
  assert.ok(!ranges.covers({ key: "a", end: "" }));
  assert.ok(!ranges.covers({ key: "a", end: "\0" }));
});

test("checking many keys takes one lookup for each range", () => {
  const keys = Array.from({ length: 100_000 }, (_, n) => String(n).padStart(6, "0"));
  let looks = 0;
  const ordered = {
    from(key: string): string | undefined {
      looks++;
      return keys.find((one) => one >= key);
    },
  };
  const two = { key: "00", end: "05" };
  const isCovered = (...ranges: KeyRange[]) => joined(ranges).coversAll(ordered);
  assert.ok(isCovered(two, { key: "05", end: "\0" }));
  assert.ok(isCovered(two, { key: "050000", end: "" }, { key: "050001", end: "1" }));
  assert.ok(looks <= 6, `${looks} looks`);
  assert.ok(!isCovered(two, { key: "050001", end: "1" }));
  assert.ok(!isCovered(two));
  assert.ok(!isCovered());
});
