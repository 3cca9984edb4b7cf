import assert from "node:assert/strict";
import { Writable } from "node:stream";
import { test } from "node:test";
import { unlimitedReservation } from "../../platform/base/index.ts";
import { testBudget } from "../../platform/base/testing/test-budget.ts";
import { wholeLines, writeLine } from "./whole-lines.ts";

async function regroup(pieces: readonly (string | Buffer)[], options = {}): Promise<string[]> {
  async function* source() {
    yield* pieces;
  }
  return (await Array.fromAsync(wholeLines(source(), { memory: unlimitedReservation(), ...options }))).map(String);
}

test("each line is one piece, wherever the input was cut", async () => {
  const lines = ['{"a":"é"}\n', "\n", '{"b":2}\n'];
  const text = Buffer.from(lines.join(""));
  for (let first = 0; first <= text.length; first++) {
    for (let second = first; second <= text.length; second++) {
      const pieces = [text.subarray(0, first), text.subarray(first, second), text.subarray(second)];
      assert.deepEqual(await regroup(pieces), lines);
    }
  }
});

test("a last line without a newline is kept", async () => {
  assert.deepEqual(await regroup(["a\nb", "c"]), ["a\n", "bc"]);
});

test("a line above the limit is passed on in parts", async () => {
  assert.deepEqual(await regroup(["ab", "cd", "ef", "g\n", "h\n"], { bytesMax: 4 }), ["abcd", "efg\n", "h\n"]);
});

test("a line is passed on in parts if the budget has no room for it", async () => {
  const memory = testBudget(100_000).call("lines");
  const lines = await regroup([...Array(4).fill("a".repeat(20_000)), "\n"], { memory });
  assert.deepEqual([lines.map(({ length }) => length), memory.bytes], [[40_000, 40_000, 1], 0]);
});

test("a long line is freed when it has been written, and not before", async () => {
  const line = Buffer.alloc(100_000);
  const [begun, written] = [Promise.withResolvers<() => void>(), Promise.withResolvers<void>()];
  writeLine(new Writable({ write: (_line, _encoding, done) => begun.resolve(done) }), line, written.resolve);
  const complete = await begun.promise;
  assert.equal(line.length, 100_000);
  complete();
  await written.promise;
  assert.equal(line.length, 0);
});
