import assert from "node:assert/strict";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { TransientMap } from "./transient-map.ts";

test("minor GCs free removed values, even if the map is old", () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as (options?: { type: "minor" }) => void;
  const map = new TransientMap<number, readonly number[]>();
  map.add(-1, []);
  collect();
  const before = process.memoryUsage().heapUsed;
  // 40 MB in all, 8 KB at a time. A `Map` keeps half of it.
  for (let key = 0; key < 50_000; key++) {
    map.add(key, new Array(100).fill(key));
    map.delete(key - 10);
    if (key % 1000 === 0) collect({ type: "minor" });
  }
  const grownBytes = process.memoryUsage().heapUsed - before;
  assert.ok(grownBytes < 10e6, `${grownBytes} bytes are left`);
});
