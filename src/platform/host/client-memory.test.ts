import assert from "node:assert/strict";
import { test } from "node:test";
import { getHeapStatistics } from "node:v8";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { FakeTcp } from "../base/testing/test-budget.ts";
import { chooseBudgetBytes, openClientMemory } from "./client-memory.ts";
import { readExcessBytes } from "./memory-pressure.ts";
import { Metrics } from "./metrics/metrics.ts";

const mib = 2 ** 20;
const size = { configuredBytes: 0, runtimeBytes: 96 * mib, requestBytesMax: 2 * mib };

function setUp(configuredBytes = 160 * mib) {
  const [clock, metrics] = [new ManualClock(), new Metrics()];
  const warnings: unknown[] = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (_: string, fields: unknown) => warnings.push(fields) };
  const process = { excessBytes: -1_000 * mib, socketBytes: 0 };
  const tcp = new FakeTcp();
  const deps = {
    clock,
    logger,
    metrics: metrics.etcd,
    excessBytes: () => process.excessBytes,
    socketBytes: () => process.socketBytes,
    tcp,
  };
  const budget = openClientMemory({ ...size, configuredBytes }, deps);
  const hold = (address: string, bytes: number) => {
    const client = { address, drop: () => reservation.close() };
    const reservation = budget.open(client, 0)!.reserve(client, "reads");
    reservation.charge(bytes);
    return reservation;
  };
  const scrape = async (name: string) => (await metrics.scrape()).text.split("\n").filter((l) => l.startsWith(name));
  return { tcp, clock, budget, process, warnings, hold, scrape };
}

test("the budget follows the memory limit unless it is set, and always has room for the largest request", () => {
  assert.equal(chooseBudgetBytes(size, 256 * mib), 64 * mib);
  assert.equal(chooseBudgetBytes(size, 100 * mib), 12 * mib);
  assert.equal(chooseBudgetBytes({ ...size, configuredBytes: 500 * mib }, 256 * mib), 500 * mib);
  assert.equal(chooseBudgetBytes({ ...size, configuredBytes: 1 }, 256 * mib), 12 * mib);
});

test("the budget shrinks while the process is too large, down to an eighth, and recovers", async () => {
  const { clock, budget, process, hold } = setUp();
  hold("a:1", 15 * mib);
  process.excessBytes = 100 * mib;
  await clock.advance(2_000);
  assert.equal(budget.bytesMax, 20 * mib);
  process.excessBytes = -100 * mib;
  await clock.advance(2_000);
  assert.equal(budget.bytesMax, 160 * mib);
  assert.ok(readExcessBytes() < 0);
});

test("metrics show the use by kind, and the largest hosts until five minutes after an overload", async () => {
  const { clock, hold, scrape } = setUp();
  const held = [hold("10.0.0.1:1", 40 * mib), hold("10.0.0.1:2", 40 * mib), hold("[::1]:3", mib)];
  await clock.advance(1_000);
  assert.deepEqual(await scrape('etcd_client_memory_used_bytes{kind="reads"}'), [
    `etcd_client_memory_used_bytes{kind="reads"} ${81 * mib}`,
  ]);
  for (const reservation of held) reservation.close();
  await clock.advance(290_000);
  assert.deepEqual(await scrape("etcd_client_memory_largest_bytes"), [
    `etcd_client_memory_largest_bytes{client="10.0.0.1"} ${80 * mib}`,
    `etcd_client_memory_largest_bytes{client="[::1]"} ${mib}`,
  ]);
  await clock.advance(20_000);
  assert.deepEqual(await scrape("etcd_client_memory_largest_bytes"), []);
});

test("every dropped call is counted, and one is logged", async () => {
  const { clock, warnings, hold, scrape } = setUp();
  for (const port of [1, 2, 3]) hold(`a:${port}`, 100 * mib);
  await clock.yield();
  assert.deepEqual(await scrape('etcd_client_memory_shed_total{action="dropped call"}'), [
    'etcd_client_memory_shed_total{action="dropped call"} 2',
  ]);
  assert.equal(warnings.length, 1);
});

test("socket buffers are charged while the cgroup reports many, and limited further if the budget is short", async () => {
  const { clock, budget, process, tcp, hold } = setUp();
  hold("a:1", 0);
  const poll = async (bytes: number) => {
    process.socketBytes = tcp.queuedBytes = bytes;
    await clock.advance(1_000);
    return [budget.bytesOf("connections") / mib, tcp.unsentBytesMax / 1024];
  };
  assert.deepEqual(await poll(20 * mib), [20, 320]);
  assert.deepEqual(await poll(90 * mib), [90, 16]);
  assert.deepEqual(await poll(mib), [0, 320]);
});

test("a budget that is far larger than V8's heap shrinks to what the heap can hold, and recovers", async () => {
  const heapBytes = getHeapStatistics().heap_size_limit;
  const { clock, budget, process, hold } = setUp(32 * heapBytes);
  hold("a:1", heapBytes / 2);
  process.excessBytes = heapBytes / 10;
  await clock.advance(2_000);
  assert.ok(budget.bytesMax < heapBytes / 2);
  process.excessBytes = -heapBytes / 2;
  await clock.advance(60_000);
  assert.equal(budget.bytesMax, budget.fullBytes);
});
