import assert from "node:assert/strict";
import { test } from "node:test";
import { wholeLines } from "./whole-lines.ts";

async function regroup(pieces: readonly (string | Buffer)[], bytesMax?: number): Promise<string[]> {
  async function* source() {
    yield* pieces;
  }
  return (await Array.fromAsync(wholeLines(source(), bytesMax))).map(String);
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
  assert.deepEqual(await regroup(["ab", "cd", "ef", "g\n", "h\n"], 4), ["abcd", "efg\n", "h\n"]);
});
