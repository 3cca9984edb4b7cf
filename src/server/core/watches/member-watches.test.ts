import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { Metrics } from "../../../platform/host/index.ts";
import type { Store } from "../../../store/mvcc/index.ts";
import type { CatchUpResult, WatchHub } from "../../../store/watch/index.ts";
import { MemberWatches, progressIntervalMs } from "./member-watches.ts";

function startWatches(results: CatchUpResult[], catchUp?: () => CatchUpResult, progressNotifyMs = 600_000) {
  const clock = new ManualClock();
  let looks = 0;
  let ticks = 0;
  const failures: unknown[] = [];
  const metrics = { streams: 1 };
  const hub = {
    eventsSent: 0,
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
  const watches = new MemberWatches({
    hub: hub as unknown as WatchHub,
    metrics: new Metrics().etcd,
    random: new SeededRandom(1),
    state: { store: {} as Store },
    clock,
    progressNotifyMs,
    failed: (error) => failures.push(error),
  });
  return { clock, watches, metrics, failures, looks: () => looks, ticks: () => ticks };
}

async function turns(clock: ManualClock): Promise<void> {
  for (let n = 0; n < 5; n++) await clock.yield();
}

test("after a wake-up lagging watchers catch up once, and not after the stop", async () => {
  const { clock, watches, looks } = startWatches([]);
  watches.wake();
  watches.wake();
  await turns(clock);
  assert.equal(looks(), 1);
  watches.wake();
  await turns(clock);
  assert.equal(looks(), 2);
  watches.stop();
  watches.wake();
  await turns(clock);
  assert.equal(looks(), 2);
});

test("a hub that fails is reported", async () => {
  const error = new Error("EIO");
  const { clock, watches, failures } = startWatches([], () => {
    throw error;
  });
  watches.wake();
  await turns(clock);
  assert.deepEqual(failures, [error]);
  watches.stop();
});

test("the hub is ticked while it has streams, until the stop", async () => {
  const { clock, watches, metrics, ticks } = startWatches([]);
  watches.wake();
  await turns(clock);
  await clock.advance(1_000);
  assert.equal(ticks(), 10);
  metrics.streams = 0;
  await clock.advance(1_000);
  assert.deepEqual([ticks(), clock.pendingTimers], [11, 0]);
  metrics.streams = 1;
  watches.wake();
  await turns(clock);
  await clock.advance(100);
  assert.equal(ticks(), 12);
  watches.stop();
  assert.equal(clock.pendingTimers, 0);
});

test("the hub is ticked more often if the progress interval is short", async () => {
  const { clock, watches, ticks } = startWatches([], undefined, 200);
  watches.wake();
  await turns(clock);
  await clock.advance(1_000);
  assert.equal(ticks(), 50);
  watches.stop();
});

test("progress notifications are up to a tenth of the interval late", () => {
  const random = new SeededRandom(1);
  const intervalsMs = Array.from({ length: 100 }, () => progressIntervalMs(1_000, random));
  assert.ok(intervalsMs.every((ms) => ms >= 1_000 && ms < 1_100));
  assert.ok(new Set(intervalsMs).size > 10);
});
