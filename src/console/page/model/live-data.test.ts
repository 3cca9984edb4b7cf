import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Gateway } from "./gateway.ts";
import { backgroundGapMs, LiveData, type LiveQuery, type LiveState } from "./live-data.ts";

function setUp(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const world = { isVisible: true, value: 1, latencyMs: 0, failure: undefined as "down" | "denied" | undefined };
  const sentMs: number[] = [];
  const gateway: Gateway = new Gateway({
    page: "http://etcd.test/console/",
    promptForLogin: async () => undefined,
    onWrite: () => live.refresh(),
    fetch: async () => {
      sentMs.push(Date.now());
      const { value, failure, latencyMs } = world;
      if (latencyMs > 0) await new Promise((resolve) => setTimeout(resolve, latencyMs));
      if (failure === "down") throw new TypeError("no route");
      const body = failure === "denied" ? { code: 7, message: "etcdserver: permission denied" } : value;
      return { ok: failure === undefined, json: async () => body, text: async () => JSON.stringify(body) } as Response;
    },
  });
  const live = new LiveData(gateway, () => world.isVisible);
  const follow = (everyMs: LiveQuery<number>["everyMs"], requests = 1) => {
    const seen = { state: undefined as LiveState<number> | undefined };
    const load = async (gateway: Gateway): Promise<number> => {
      for (let n = 1; n < requests; n++) await gateway.call("kv/range", {});
      return gateway.call<number>("kv/range", {});
    };
    return Object.assign(
      seen,
      live.subscribe({ load, everyMs }, (state) => (seen.state = state)),
    );
  };
  const pass = async (ms: number): Promise<void> => {
    await setImmediate();
    for (let left = ms; left > 0; left -= 50) {
      t.mock.timers.tick(50);
      await setImmediate();
    }
  };
  return { world, sentMs, gateway, live, follow, pass };
}

test("a query is repeated while the page is visible, and at once when it is visible again", async (t) => {
  const { world, sentMs, live, follow, pass } = setUp(t);
  const seen = follow(2_000);
  await pass(4_500);
  assert.deepEqual(sentMs, [0, 2_000, 4_000]);
  Object.assign(world, { isVisible: false, value: 2 });
  await pass(60_000);
  assert.deepEqual([sentMs.length, seen.state?.staleSince], [3, new Date(4_000)]);
  world.isVisible = true;
  live.resume();
  await pass(0);
  assert.deepEqual(seen.state, { value: 2, error: undefined, staleSince: undefined });
  seen.stop();
  await pass(10_000);
  assert.equal(sentMs.length, 4);
});

test("background requests keep their distance, however many queries there are and whatever fails", async (t) => {
  const { world, sentMs, follow, pass } = setUp(t);
  for (let n = 1; n <= 8; n++) follow(1_000, n);
  await pass(0);
  sentMs.length = 0;
  for (const failure of [undefined, "down", undefined, "down"] as const) {
    world.failure = failure;
    await pass(15_000);
  }
  assert.ok(sentMs.length > 50);
  assert.ok(sentMs.every((ms, n) => n === 0 || ms - sentMs[n - 1]! >= backgroundGapMs));
});

test("a failing query backs off and marks its last result, until it succeeds", async (t) => {
  const { world, sentMs, follow, pass } = setUp(t);
  const seen = follow(2_000);
  await pass(0);
  world.failure = "down";
  await pass(30_000);
  assert.deepEqual(sentMs, [0, 2_000, 2_600, 6_600, 14_600, 22_600]);
  assert.deepEqual([seen.state?.value, seen.state?.staleSince], [1, new Date(0)]);
  Object.assign(world, { failure: undefined, value: 2 });
  await pass(1_000);
  assert.deepEqual(seen.state, { value: 2, error: undefined, staleSince: undefined });
});

test("when one query finds that the connection is back, the others do not wait for their interval", async (t) => {
  const { world, follow, pass } = setUp(t);
  world.failure = "down";
  follow(1_000);
  const slow = follow(60_000);
  await pass(5_000);
  world.failure = undefined;
  await pass(6_000);
  assert.equal(slow.state?.value, 1);
});

test("a denied query forgets its result, and is repeated only after an action", async (t) => {
  const { world, sentMs, live, follow, pass } = setUp(t);
  const seen = follow(1_000);
  await pass(0);
  world.failure = "denied";
  await pass(60_000);
  assert.deepEqual([sentMs.length, seen.state?.value], [2, undefined]);
  world.failure = undefined;
  live.refresh();
  await pass(0);
  assert.equal(seen.state?.value, 1);
});

test("an action replaces a load that began before it, and leaves a preview as it is", async (t) => {
  const { world, gateway, follow, pass } = setUp(t);
  const preview = follow("once");
  await pass(0);
  world.latencyMs = 1_000;
  const seen = follow(60_000);
  await pass(100);
  Object.assign(world, { value: 2, latencyMs: 0 });
  await gateway.call("kv/put", {});
  await pass(2_000);
  assert.deepEqual([seen.state?.value, preview.state?.value], [2, 1]);
});

test("the last of many quick actions is followed by a refresh", async (t) => {
  const { world, sentMs, gateway, follow, pass } = setUp(t);
  const seen = follow(60_000);
  for (world.value = 1; world.value < 20; world.value++) await gateway.call("kv/put", {});
  await pass(1_000);
  assert.equal(seen.state?.value, 20);
  assert.equal(sentMs.length, 19 + 3);
});

test("a slow query rests longer, and a result whose successor hangs is marked", async (t) => {
  const { world, sentMs, follow, pass } = setUp(t);
  world.latencyMs = 1_000;
  const seen = follow(1_000);
  await pass(3_000);
  world.latencyMs = 25_000;
  await pass(10_000);
  assert.deepEqual([sentMs, seen.state?.staleSince], [[0, 4_000], undefined]);
  await pass(2_000);
  assert.deepEqual(seen.state?.staleSince, new Date(0));
});
