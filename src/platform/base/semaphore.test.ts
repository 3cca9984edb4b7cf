import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { type Cancellable, Semaphore } from "./semaphore.ts";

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
  await nextTurn();
  assert.deepEqual(begun, [0, 1, 2]);
  for (const end of ends) end.resolve();
  assert.deepEqual(await Promise.all(jobs), [0, 1, 2, 3]);
});

test("a failed job releases its slot too", async () => {
  const semaphore = new Semaphore(1);
  const failing = semaphore.run(() => Promise.reject(new Error("no")));
  const next = semaphore.run(() => Promise.resolve("yes"));
  await assert.rejects(failing, /no/);
  assert.equal(await next, "yes");
});

function impatient(): Cancellable & { giveUp(): void } {
  const { promise, resolve } = Promise.withResolvers<void>();
  return { onCancel: (listener) => void promise.then(listener), giveUp: resolve };
}

test("a job whose caller cancels while it waits never runs, and is removed from the queue", async () => {
  const semaphore = new Semaphore(1, 1);
  const end = Promise.withResolvers<string>();
  const [first, second] = [impatient(), impatient()];
  const running = semaphore.run(() => end.promise, first);
  const dropped = semaphore.run(() => assert.fail("it ran"), second);
  const next = () => semaphore.run(async () => "next");
  await assert.rejects(next(), /too many requests/);
  first.giveUp();
  second.giveUp();
  await assert.rejects(dropped, /request canceled/);
  const waiting = next();
  end.resolve("begun");
  assert.deepEqual(await Promise.all([running, waiting]), ["begun", "next"]);
});

test("under overload, callers with short timeouts get half of the slots, and others do not starve", async () => {
  // A caller comes at each tick, which is five times as many as can be served.
  const [ticks, jobTicks, patienceTicks] = [2_000, 5, 50];
  const semaphore = new Semaphore(1);
  const timers = Array.from({ length: ticks + patienceTicks }, () => Promise.withResolvers<void>());
  let now = 0;
  const job = () => timers[now + jobTicks]!.promise;
  let servedInTime = 0;
  let patientWaitTicks: number | undefined;
  for (; now < ticks; now++) {
    timers[now]!.resolve();
    await nextTurn();
    const since = now;
    if (now === ticks / 2) void semaphore.run(job).then(() => (patientWaitTicks = now - since));
    const timeout = timers[now + patienceTicks]!.promise;
    semaphore.run(job, { onCancel: (listener) => void timeout.then(listener) }).then(
      () => (servedInTime += now - since < patienceTicks ? 1 : 0),
      () => undefined,
    );
  }
  assert.ok(servedInTime >= ticks / jobTicks / 2, `${servedInTime} were served in time`);
  assert.ok(patientWaitTicks! < 2 * patienceTicks, `it waited for ${patientWaitTicks} ticks`);
});
