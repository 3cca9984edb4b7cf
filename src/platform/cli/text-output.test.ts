import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../base/testing/seeded-random.ts";
import { testSeed } from "../base/testing/test-run.ts";
import { TextOutput } from "./text-output.ts";

test("the output is all parts in order, and what was written does not change afterwards", () => {
  const random = new SeededRandom(testSeed);
  const written: Buffer[] = [];
  const text = new TextOutput({ isTerminal: false, columns: 80, write: (bytes) => written.push(bytes as Buffer) });
  const expected: Buffer[] = [];
  for (let n = 0; n < 2_000; n++) {
    const length = random.below(n % 400 === 0 ? 600_000 : 70);
    const parts = [Buffer.from(random.bytes(length)), "é€\ud800".repeat(random.below(3))];
    const isLine = random.below(2) === 0;
    if (isLine) text.line(...parts);
    else text.raw(...parts);
    expected.push(...[...parts, isLine ? "\n" : ""].map((part) => Buffer.from(part)));
    if (random.below(500) === 0) text.flush();
  }
  text.flush();
  assert.ok(Buffer.concat(written).equals(Buffer.concat(expected)));
  assert.ok(written.length < 50 && written.every(({ length }) => length > 0));
});
