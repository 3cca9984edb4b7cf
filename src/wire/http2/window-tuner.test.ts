import assert from "node:assert/strict";
import { test } from "node:test";
import { testBudget } from "../../platform/base/testing/test-budget.ts";
import { WindowTuner } from "./window-tuner.ts";

const [kib, mib] = [2 ** 10, 2 ** 20];
const roundTripMs = 100;

function setUp() {
  const { clock, call } = testBudget(64 * mib);
  const open = () => {
    const stream = {
      memory: call("stream"),
      windowBytes: 64 * kib,
      consume() {},
      resizeWindow(byBytes: number) {
        stream.windowBytes += byBytes;
      },
      /** Receives one window in each round trip, or as much as the reader takes. */
      async transfer(rounds: number, readBytesMax = Number.POSITIVE_INFINITY) {
        for (let n = 0; n < rounds; n++) {
          for (let left = Math.min(stream.windowBytes, readBytesMax); left > 0; left -= 16 * kib)
            tuner.consume(16 * kib);
          await clock.advance(roundTripMs + 1);
        }
        return stream.windowBytes - 64 * kib;
      },
    };
    const tuner = new WindowTuner(stream, { memory: stream.memory, roundTripMs });
    return stream;
  };
  return { clock, call, open };
}

test("a fast reader gets an eighth of the budget in three round trips, and a slow one a small window", async () => {
  assert.equal(await setUp().open().transfer(3), 8 * mib);
  assert.ok(
    (await setUp()
      .open()
      .transfer(50, 16 * kib)) <
      256 * kib,
  );
});

test("streams share a quarter of the budget, and return their part when they close or become idle", async () => {
  const { clock, open } = setUp();
  const [first, second] = [open(), open()];
  assert.deepEqual([await first.transfer(4), await second.transfer(4)], [8 * mib, 4 * mib]);
  first.memory.close();
  assert.equal(await second.transfer(1), 8 * mib);
  await clock.advance(2_000);
  assert.equal(second.windowBytes, 64 * kib);
});

test("a window shrinks when the budget becomes short", async () => {
  const { call, open } = setUp();
  const stream = open();
  await stream.transfer(3);
  call("heavy", 33 * mib);
  assert.equal(await stream.transfer(1), 0);
});
