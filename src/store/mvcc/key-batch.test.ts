import assert from "node:assert/strict";
import { test } from "node:test";
import { Slicer } from "../../platform/base/index.ts";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { type BatchedKey, KeyBatch } from "./key-batch.ts";
import { EagerClock } from "./testing/eager-clock.ts";

/** Keys with common prefixes, some of them prefixes of others, with bytes below and above 0x80. */
const key = fc
  .array(fc.constantFrom("a", "b", "aaaa", "\0", "\0\0\0", "\x7f", "\x80", "\xff"), { maxLength: 8 })
  .map((parts) => parts.join(""));

/** Some need more than 32 bits. */
function mainOf(number: number): number {
  return number * 2 ** 31 + 5;
}

async function inOrder(batch: KeyBatch): Promise<[string, number][]> {
  const taken: [string, number][] = [];
  const take = (text: Buffer, { start, end, number, main }: BatchedKey) => {
    assert.equal(main, mainOf(number));
    taken.push([text.toString("latin1", start, end), number]);
  };
  await batch.inOrder(take, new Slicer(new EagerClock()));
  return taken;
}

function add(batch: KeyBatch, text: string, number: number): void {
  const bytes = Buffer.from(`--${text}--`, "latin1");
  batch.add(bytes, { start: 2, end: bytes.length - 2, number, main: mainOf(number) });
}

test("a batch returns its keys in order, and equal ones in order of arrival", async () => {
  const batch = new KeyBatch();
  const keys = fc.oneof(fc.array(key, { maxLength: 60 }), fc.array(key, { minLength: 500, maxLength: 900 }));
  await fc.assert(
    fc.property(keys, async (texts) => {
      batch.clear();
      for (const [number, text] of texts.entries()) add(batch, text, number);
      // Sorting is stable.
      const sorted = texts
        .map((text, number): [string, number] => [text, number])
        .sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
      assert.deepEqual(await inOrder(batch), sorted);
    }),
    { numRuns: 200 },
  );
});

test("a batch grows for long keys and for many", async () => {
  const batch = new KeyBatch();
  const texts = Array.from({ length: 20_000 }, (_, n) => `${"x".repeat(n % 90)}${(n * 7919) % 20_011}`);
  texts.push("y".repeat(1_000_000));
  for (const [number, text] of texts.entries()) add(batch, text, number);
  const taken = await inOrder(batch);
  assert.deepEqual(
    taken.map(([text]) => text),
    [...texts].sort(),
  );
  assert.equal(batch.isFull, false);
});
