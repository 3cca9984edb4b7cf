// Goal: the meter does not understate work, or the tests that use it would pass whatever the server does.
import assert from "node:assert/strict";
import { closeSync, openSync, readSync } from "node:fs";
import { test } from "node:test";
import { BlockingMeter } from "./blocking-meter.ts";

const workMs = 30;

function repeat(step: () => void): void {
  const endMs = performance.now() + workMs;
  while (performance.now() < endMs) step();
}

/** Returns the median of nine iterations, each of which calls `before` and then repeats `step` for `workMs`. */
function measure(step: () => void, before?: (meter: BlockingMeter) => void): number {
  const meter = new BlockingMeter();
  const results = Array.from({ length: 9 }, () => {
    before?.(meter);
    repeat(step);
    meter.tick();
    return meter.takeWorstMs();
  });
  return results.sort((a, b) => a - b)[4]!;
}

test("work in the process and in the kernel counts", (t) => {
  const buffer = Buffer.alloc(64 << 10);
  const fd = openSync("/dev/urandom", "r");
  t.after(() => closeSync(fd));
  for (const step of [() => buffer.reverse(), () => readSync(fd, buffer)]) {
    const measuredMs = measure(step);
    assert.ok(measuredMs > 0.85 * workMs, `${measuredMs} ms of ${workMs} ms were measured`);
  }
});

test("excluded work does not count, but the rest of its iteration does", () => {
  const buffer = Buffer.alloc(64 << 10);
  const measuredMs = measure(
    () => buffer.reverse(),
    (meter) => meter.exclude(() => repeat(() => buffer.reverse())),
  );
  assert.ok(measuredMs > 0.7 * workMs && measuredMs < 1.5 * workMs, `${measuredMs} ms of ${workMs} ms were measured`);
});
