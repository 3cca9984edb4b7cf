import assert from "node:assert/strict";
import { test } from "node:test";
import { BackgroundSlicer } from "./slicer.ts";
import { ManualClock } from "./testing/manual-clock.ts";

/** The sleeps after one pause in which other work ran for `ranMs`, and the thread waited `waitedMs` for a CPU. */
async function listSleeps({ ranMs = 0, waitedMs = 0, skipsSleeps = false }): Promise<number[]> {
  let pauses = 0;
  const sleeps: number[] = [];
  const slicer = new BackgroundSlicer(
    Object.assign(new ManualClock(), {
      monotonicMs: () => pauses * (ranMs + waitedMs),
      cpuMs: () => pauses * ranMs,
      yield: async () => void pauses++,
      after(delayMs: number, run: () => void) {
        sleeps.push(delayMs);
        run();
        return { cancel() {} };
      },
    }),
  );
  if (skipsSleeps) slicer.skipSleeps();
  await slicer.pause();
  return sleeps;
}

test("background work rests for a limited time if the thread has waited for a CPU", async () => {
  assert.deepEqual(await listSleeps({ ranMs: 5, waitedMs: 20 }), [40]);
  assert.deepEqual(await listSleeps({ waitedMs: 60_000 }), [100]);
  assert.deepEqual(await listSleeps({ waitedMs: 20, skipsSleeps: true }), []);
});

test("background work keeps its pace on a thread that is merely busy", async () => {
  assert.deepEqual(await listSleeps({ ranMs: 50, waitedMs: 1 }), []);
});

test("a slice of background work lasts as long as the other work before it, within limits", async () => {
  for (const [otherMs, expectedMs] of [
    [0, 0.5],
    [2, 2],
    [50, 5],
  ] as const) {
    let nowMs = 0;
    const runOthers = async () => {
      nowMs += otherMs;
    };
    const slicer = new BackgroundSlicer(
      Object.assign(new ManualClock(), { monotonicMs: () => nowMs, yield: runOthers }),
    );
    await slicer.pause();
    while (!slicer.isDue) nowMs += 0.25;
    assert.equal(nowMs - otherMs, expectedMs);
  }
});
