import assert from "node:assert/strict";
import { test } from "node:test";
import { InterruptedWatches } from "./interrupted-watches.ts";

test("a resumed watcher is stale only if it was interrupted and the cluster was restored meanwhile", () => {
  const [session, pool] = [{ member: undefined, revision: 0 }, { history: { revision: 1 } }];
  new InterruptedWatches(session, pool).add(2, pool.history);
  const nextStream = new InterruptedWatches(session, pool);
  assert.equal(nextStream.takeIsStale(), false);
  pool.history = { revision: 1 };
  assert.deepEqual([nextStream.takeIsStale(), nextStream.takeIsStale()], [true, false]);
});
