import assert from "node:assert/strict";
import { test } from "node:test";
import { Semaphore } from "./semaphore.ts";

test("a limited number of jobs runs at a time, the others follow in order", async () => {
  const semaphore = new Semaphore(2);
  const ends = [0, 1, 2, 3].map(() => Promise.withResolvers<void>());
  const begun: number[] = [];
  const jobs = ends.map((end, n) =>
    semaphore.run(async () => {
      begun.push(n);
      await end.promise;
      return n;
    }),
  );
  assert.deepEqual(begun, [0, 1]);
  ends[1]!.resolve();
  assert.equal(await jobs[1], 1);
  await new Promise(setImmediate);
  assert.deepEqual(begun, [0, 1, 2]);
  for (const end of ends) end.resolve();
  assert.deepEqual(await Promise.all(jobs), [0, 1, 2, 3]);
});

test("a failed job makes room as well", async () => {
  const semaphore = new Semaphore(1);
  const failing = semaphore.run(() => Promise.reject(new Error("no")));
  const next = semaphore.run(() => Promise.resolve("yes"));
  await assert.rejects(failing, /no/);
  assert.equal(await next, "yes");
});
