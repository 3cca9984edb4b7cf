import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { afterAbout } from "../base/index.ts";
import { RealClock } from "./clock.ts";

/** Waits for a timer of the clock while keeping the process alive, as a listening server would. */
function fired(clock: RealClock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    const alive = setInterval(() => {}, 1_000);
    clock.after(delayMs, () => {
      clearInterval(alive);
      resolve();
    });
  });
}

test("a timer does not fire before its delay", async () => {
  const clock = new RealClock();
  const start = clock.monotonicMs();
  await fired(clock, 20);
  assert.ok(clock.monotonicMs() - start >= 19);
});

test("a negative delay fires on the next tick", async () => {
  await fired(new RealClock(), -5);
});

test("a cancelled timer does not fire", async () => {
  const clock = new RealClock();
  let calls = 0;
  clock.after(1, () => calls++).cancel();
  await fired(clock, 5);
  assert.equal(calls, 0);
});

test("a delay longer than a Node timer holds does not fire at once", async () => {
  const clock = new RealClock();
  let calls = 0;
  const timer = clock.after(40 * 24 * 3_600_000, () => calls++);
  await fired(clock, 5);
  timer.cancel();
  assert.equal(calls, 0);
});

test("yield lets work that was queued before it run first", async () => {
  const clock = new RealClock();
  const order: string[] = [];
  clock.soon(() => order.push("soon"));
  await clock.yield();
  assert.deepEqual(order, ["soon"]);
});

test("a pending timer does not keep the process alive", () => {
  const script = `
    const { RealClock } = await import(${JSON.stringify(new URL("clock.ts", import.meta.url).href)});
    new RealClock().after(600_000, () => {});
  `;
  const child = spawnSync(process.execPath, ["--input-type=module", "-e", script], { timeout: 30_000 });
  assert.equal(child.status, 0, String(child.stderr));
});

test("periodic timers share one wake-up, and one may cancel another during it", (t) => {
  t.mock.method(performance, "now", () => 1_030);
  const clock = new RealClock();
  const after = t.mock.method(clock, "after", () => ({ cancel() {} }));
  const ran: number[] = [];
  afterAbout(clock, 430, () => timers[1]!.cancel());
  const timers = [440, 470, 510, 530, 20].map((delayMs) => afterAbout(clock, delayMs, () => ran.push(delayMs)));
  const wakeUps = after.mock.calls.map((call) => call.arguments);
  assert.deepEqual(
    wakeUps.map(([delayMs]) => delayMs),
    [470, 570, 20],
  );
  wakeUps[0]![1]!();
  assert.deepEqual(ran, [440, 510]);
});

test("a periodic timer that throws is reported, and does not stop those that share its wake-up", (t) => {
  t.mock.method(performance, "now", () => 0);
  const clock = new RealClock();
  const after = t.mock.method(clock, "after", () => ({ cancel() {} }));
  const next = t.mock.fn();
  afterAbout(clock, 100, () => assert.fail("broken"));
  afterAbout(clock, 100, next);
  const queued = t.mock.method(globalThis, "queueMicrotask", () => {}, { times: 1 });
  after.mock.calls[0]!.arguments[1]!();
  assert.equal(next.mock.callCount(), 1);
  assert.throws(queued.mock.calls[0]!.arguments[0]!, /broken/);
});
