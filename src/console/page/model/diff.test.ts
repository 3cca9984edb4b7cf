import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { diffLines, foldDiff } from "./diff.ts";

const texts = fc.array(fc.constantFrom("a", "b", "c", ""), { maxLength: 12 }).map((l) => l.join("\n"));

function side(before: string, after: string, kind: "removed" | "added"): string {
  const lines = diffLines(before, after).filter((line) => line.kind === kind || line.kind === "same");
  return lines.map(({ text }) => text).join("\n");
}

test("a difference contains both texts whole", async () => {
  await fc.assert(
    fc.property(texts, texts, (before, after) => {
      assert.equal(side(before, after, "removed"), before);
      assert.equal(side(before, after, "added"), after);
    }),
  );
});

test("a difference is as small as it can be", () => {
  const changed = diffLines("a\nb\nc\na\nb\nb\na", "c\nb\na\nb\na\nc").filter(({ kind }) => kind !== "same");
  assert.equal(changed.length, 5);
});

test("texts without a line in common are replaced, also large ones, without delay", () => {
  const lines = (word: string) => Array.from({ length: 20_000 }, (_, n) => `${word}${n}`).join("\n");
  assert.equal(diffLines(lines("a"), lines("b")).length, 40_000);
});

test("beyond the limit of differences, common first and last lines are still unchanged", () => {
  const text = (word: string) =>
    ["first", ...Array.from({ length: 3_000 }, (_, n) => `${word}${n}`), "last"].join("\n");
  const same = diffLines(text("a"), text("b")).filter(({ kind }) => kind === "same");
  assert.deepEqual(
    same.map(({ text }) => text),
    ["first", "last"],
  );
  assert.equal(side(text("a"), text("b"), "added"), text("b"));
});

test("equal lines far from a difference are folded", () => {
  const before = Array.from({ length: 20 }, (_, n) => String(n)).join("\n");
  const parts = foldDiff(diffLines(before, before.replace("\n10\n", "\nten\n")));
  assert.deepEqual(
    parts.map((part) => (part.kind === "gap" ? part.lines : part.lines.length)),
    [7, 8, 6],
  );
});
