import assert from "node:assert/strict";
import { test } from "node:test";
import { TickLimiter } from "./tick-limiter.ts";

/** Event loop ticks that the test triggers. */
function eventLoop() {
  let due: (() => void)[] = [];
  return {
    soon: (run: () => void) => void due.push(run),
    turn() {
      const now = due;
      due = [];
      for (const run of now) run();
      return now.length;
    },
  };
}

test("of many simultaneous connections, each tick serves a few, in arrival order", () => {
  const loop = eventLoop();
  const turns = new TickLimiter(loop, 4);
  const served: number[] = [];
  for (let n = 0; n < 10; n++) {
    if (turns.admits()) served.push(n);
    else turns.wait(() => served.push(n));
  }
  assert.deepEqual(served, [0, 1, 2, 3]);
  loop.turn();
  assert.equal(served.length, 8);
  assert.ok(!turns.admits(), "waiting connections come first");
  loop.turn();
  assert.deepEqual(served, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  loop.turn();
  assert.ok(turns.admits());
});

test("a light load schedules no callback", () => {
  const loop = eventLoop();
  const turns = new TickLimiter(loop, 4);
  assert.ok(turns.admits());
  assert.ok(turns.admits());
  assert.equal(loop.turn(), 0);
});
