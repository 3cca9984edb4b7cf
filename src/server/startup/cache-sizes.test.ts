import assert from "node:assert/strict";
import { test } from "node:test";
import { cacheSizes } from "./cache-sizes.ts";

const mib = 2 ** 20;
const inMib = (limit: number): number[] => Object.values(cacheSizes(limit * mib)).map((bytes) => bytes / mib);

test("page cache, raft log, backend backlog and v2 history grow with the memory limit, between their bounds", () => {
  assert.deepEqual(inMib(64), [4, 4, 2, 8]);
  assert.deepEqual(inMib(128), [4, 4, 2, 8]);
  assert.deepEqual(inMib(1376), [64, 80, 20, 64]);
  assert.deepEqual(inMib(65_536), [64, 256, 64, 256]);
});
