import assert from "node:assert/strict";
import { test } from "node:test";
import { Queue } from "./queue.ts";
import { fc } from "./testing/fast-check.ts";

test("a queue agrees with an array after any pushes and shifts", async () => {
  await fc.assert(
    fc.property(fc.array(fc.boolean(), { minLength: 30 }), (operations) => {
      const [queue, array] = [new Queue<number>(), [] as number[]];
      for (const [n, isPush] of operations.entries()) {
        if (isPush) for (const list of [queue, array]) list.push(n);
        else assert.equal(queue.shift(), array.shift());
        assert.deepEqual(
          [queue.first, queue.last, queue.length, [...queue]],
          [array[0], array.at(-1), array.length, array],
        );
      }
    }),
  );
});
