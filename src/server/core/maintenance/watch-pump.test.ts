import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import type { Store } from "../../../store/mvcc/index.ts";
import type { CatchUpResult } from "../../../store/watch/index.ts";
import { progressIntervalMs, WatchPump } from "./watch-pump.ts";

function startPump(results: CatchUpResult[], catchUp?: () => CatchUpResult, progressNotifyMs = 600_000) {
  const clock = new ManualClock();
  let looks = 0;
  let ticks = 0;
  const failures: unknown[] = [];
  const metrics = { streams: 1 };
  const hub = {
    get hasStreams() {
      return metrics.streams > 0;
    },
    catchUp: (): CatchUpResult => {
      looks++;
      return catchUp?.() ?? results.shift() ?? { kind: "idle" };
    },
    tick: () => {
      ticks++;
    },
  };
  const pump = new WatchPump({
    hub,
    state: { store: {} as Store },
    clock,
    progressNotifyMs,
    failed: (error) => failures.push(error),
  });
  return { clock, pump, metrics, failures, looks: () => looks, ticks: () => ticks };
}

async function turns(clock: ManualClock): Promise<void> {
  for (let n = 0; n < 5; n++) await clock.yield();
}

test("after a wake-up the pump runs once, and is idle until the next", async () => {
  const { clock, pump, looks } = startPump([]);
  pump.wake();
  pump.wake();
  await turns(clock);
  assert.equal(looks(), 1);
  pump.wake();
  await turns(clock);
  assert.equal(looks(), 2);
  pump.stop();
});

test("a hub that fails is reported", async () => {
  const error = new Error("EIO");
  const { clock, pump, failures } = startPump([], () => {
    throw error;
  });
  pump.wake();
  await turns(clock);
  assert.deepEqual(failures, [error]);
  pump.stop();
});

test("the hub is ticked while it has streams, until the pump stops", async () => {
  const { clock, pump, metrics, ticks } = startPump([]);
  pump.wake();
  await turns(clock);
  await clock.advance(1_000);
  assert.equal(ticks(), 10);
  metrics.streams = 0;
  await clock.advance(1_000);
  assert.deepEqual([ticks(), clock.pendingTimers], [11, 0]);
  metrics.streams = 1;
  pump.wake();
  await turns(clock);
  await clock.advance(100);
  assert.equal(ticks(), 12);
  pump.stop();
  assert.equal(clock.pendingTimers, 0);
});

test("the hub is ticked more often if the progress interval is short", async () => {
  const { clock, pump, ticks } = startPump([], undefined, 200);
  pump.wake();
  await turns(clock);
  await clock.advance(1_000);
  assert.equal(ticks(), 50);
  pump.stop();
});

test("progress notifications are up to a tenth of the interval late", () => {
  const random = new SeededRandom(1);
  const told = Array.from({ length: 100 }, () => progressIntervalMs(1_000, random));
  assert.ok(told.every((ms) => ms >= 1_000 && ms < 1_100));
  assert.ok(new Set(told).size > 10);
});
