import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "./testing/manual-clock.ts";
import { Turns } from "./turns.ts";

/** Iterations of the event loop that the test triggers, and work that takes virtual time. */
function setUp(turnsMax: number) {
  let due: (() => void)[] = [];
  let nowMs = 0;
  const clock = Object.assign(new ManualClock(), {
    monotonicMs: () => nowMs,
    soon: (run: () => void) => void due.push(run),
  });
  const served: string[] = [];
  return {
    turns: new Turns(clock, turnsMax),
    work: (name: string, ms: number) => () => {
      served.push(name);
      nowMs += ms;
    },
    /** @returns what was served in it */
    iterate(): string {
      const now = due;
      due = [];
      for (const run of now) run();
      return served.splice(0).join("");
    },
    isIdle: () => due.length === 0,
  };
}

test("of many simultaneous connections, each iteration serves a few, in arrival order", () => {
  const { turns, work, iterate, isIdle } = setUp(4);
  const admitted = [..."abcdefghij"].filter((name) => turns.admits() || turns.wait(work(name, 0), "light"));
  assert.deepEqual(admitted, [..."abcd"]);
  assert.equal(iterate(), "efgh");
  assert.ok(!turns.admits(), "waiting connections come first");
  assert.equal(iterate(), "ij");
  assert.ok(turns.admits() && isIdle());
});

test("a light load schedules no callback", () => {
  const { turns, isIdle } = setUp(4);
  assert.ok(turns.admits() && turns.admits());
  turns.spend(1);
  assert.ok(isIdle());
});

test("no work is admitted after the time of an iteration is used up", () => {
  const { turns, iterate } = setUp(100);
  turns.spend(5);
  assert.ok(!turns.admits());
  iterate();
  assert.ok(turns.admits());
});

test("light work overtakes heavy work, which still gets one turn in every iteration", () => {
  const { turns, work, iterate } = setUp(100);
  for (const name of "ABCDE") turns.wait(work(name, 3), "heavy");
  assert.equal(iterate(), "AB");
  for (const name of "abcd") turns.wait(work(name, 2), "light");
  assert.deepEqual([iterate(), iterate(), iterate()], ["abcC", "dD", "E"]);
});

test("essential work overtakes light work", () => {
  const { turns, work, iterate } = setUp(100);
  for (const name of "abc") turns.wait(work(name, 3), "light");
  turns.wait(work("!", 3), "essential");
  assert.equal(iterate(), "!a");
});

test("clients get half as much time as other work has taken since their last turn, up to a limit", () => {
  const { turns, work, iterate } = setUp(100);
  for (let n = 0; n < 100; n++) turns.wait(work("x", 1), "light");
  const served = [0, 40, 1_000].map((otherMs) => {
    work("", otherMs)();
    return iterate().length;
  });
  assert.deepEqual(served, [5, 20, 40]);
});

test("the time of what follows a yield counts towards the iteration", async () => {
  let [nowMs, iteration] = [0, 0];
  const turns = new Turns(Object.assign(new ManualClock(), { monotonicMs: () => nowMs }));
  const iterations: number[] = [];
  const job = async () => {
    await turns.clock.yield();
    nowMs += 3;
    iterations.push(iteration);
  };
  const count = () => {
    iteration++;
    if (iterations.length < 6) setImmediate(count);
  };
  setImmediate(count);
  await Promise.all(Array.from({ length: 6 }, job));
  assert.deepEqual(iterations, [1, 1, 2, 2, 3, 3]);
});
