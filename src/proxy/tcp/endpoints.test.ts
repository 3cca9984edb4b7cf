import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { type Endpoint, Endpoints } from "./endpoints.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const at = (port: number, priority = 0, weight = 0): Endpoint => {
  return { host: "h", port, priority, weight };
};

function setUp(all: readonly Endpoint[], tickets: readonly number[] = []) {
  const clock = new ManualClock();
  const left = [...tickets];
  const probed: number[] = [];
  const endpoints = new Endpoints(all, {
    retryDelayMs: 1_000,
    probe: async ({ port }) => {
      probed.push(port);
      if (port === 9) throw new Error("refused");
    },
    below: () => left.shift() ?? 0,
    clock,
    logger,
  });
  const ports = (count: number) => Array.from({ length: count }, () => endpoints.next(new Set())?.port);
  return { clock, endpoints, ports, probed };
}

test("endpoints are used round-robin; a failed one is skipped until it accepts a connection", async () => {
  const all = [at(1), at(2), at(9)];
  const { clock, endpoints, ports, probed } = setUp(all);
  assert.deepEqual(ports(4), [1, 2, 9, 1]);
  endpoints.failed(all[0]!, "refused");
  endpoints.failed(all[2]!, "refused");
  assert.deepEqual(ports(2), [2, 2]);
  await clock.advance(1_000);
  assert.deepEqual(probed, [1, 9]);
  assert.deepEqual([...new Set(ports(4))].sort(), [1, 2]);
  await clock.advance(1_000);
  assert.deepEqual(probed, [1, 9, 9]);
  endpoints.stop();
  assert.equal(clock.pendingTimers, 0);
});

test("the lowest priority gets all connections, in proportion to the weights", () => {
  const all = [at(1, 1), at(2, 0, 3), at(3, 0, 1)];
  const { endpoints, ports } = setUp(all, [0, 1, 2, 3]);
  assert.deepEqual(ports(4), [2, 2, 2, 3]);
  endpoints.failed(all[1]!, "refused");
  endpoints.failed(all[2]!, "refused");
  assert.deepEqual(ports(2), [1, 1]);
  endpoints.stop();
});
