import assert from "node:assert/strict";
import { test } from "node:test";
import { prefixEnd } from "./prefix-end.ts";

const cases: readonly [prefix: number[], end: number[]][] = [
  [[0x61], [0x62]],
  [[0x61, 0xff], [0x62]],
  [
    [0x61, 0x62],
    [0x61, 0x63],
  ],
  [[0xff, 0xff], [0]],
  [[], [0]],
];

for (const [prefix, end] of cases) {
  test(`keys that begin with [${prefix}] end before [${end}]`, () => {
    assert.deepEqual([...prefixEnd(Buffer.from(prefix))], end);
  });
}
