import assert from "node:assert/strict";
import { once } from "node:events";
import { Socket } from "node:net";
import { test } from "node:test";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { ConnectionLimiter, divideDescriptors } from "./descriptors.ts";

test("the reserve is an eighth of the descriptors, at least 256 and at most half", () => {
  assert.deepEqual(divideDescriptors(65_536), { client: 57_344, metrics: 1_024 });
  assert.deepEqual(divideDescriptors(1_024), { client: 768, metrics: 32 });
  assert.deepEqual(divideDescriptors(60), { client: 30, metrics: 4 });
  assert.equal(divideDescriptors(Number.POSITIVE_INFINITY).client, Number.POSITIVE_INFINITY);
});

test("connections beyond the limit are closed and logged once, until another one closes", async () => {
  let warnings = 0;
  const logger = { debug() {}, info() {}, error() {}, warn: () => void warnings++ };
  const limiter = new ConnectionLimiter("client", { clock: new ManualClock(), logger, connectionsMax: 3 });
  limiter.include(() => 1);
  const sockets = Array.from({ length: 4 }, () => new Socket());
  assert.deepEqual(
    sockets.map((socket) => [limiter.admit(socket), socket.destroyed]),
    [
      [true, false],
      [true, false],
      [false, true],
      [false, true],
    ],
  );
  assert.equal(warnings, 1);
  await once(sockets[0]!.destroy(), "close");
  assert.deepEqual([limiter.admit(new Socket()), limiter.admit(new Socket())], [true, false]);
});
