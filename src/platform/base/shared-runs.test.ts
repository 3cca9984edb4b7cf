import assert from "node:assert/strict";
import { test } from "node:test";
import { SharedRuns } from "./shared-runs.ts";

test("callers that arrive during a run share the next one, even after a failure, and other keys do not wait", async () => {
  const runs = new SharedRuns<string, number>();
  const begun: PromiseWithResolvers<number>[] = [];
  const job = () => begun[begun.push(Promise.withResolvers()) - 1]!.promise;
  const [first, second, third, other] = [..."aaab"].map((key) => runs.run(key, job));
  assert.equal(begun.length, 2);
  begun[0]!.reject(new Error("first"));
  begun[1]!.resolve(1);
  await assert.rejects(first!, /first/);
  assert.equal(await other, 1);
  begun[2]!.resolve(2);
  assert.deepEqual([await second, await third, begun.length], [2, 2, 3]);
  void runs.run("a", job);
  assert.equal(begun.length, 4);
});
