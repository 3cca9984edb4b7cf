// Member selection on virtual time, with members that a test scripts.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdErrors } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { deadlineError } from "./client-error.ts";
import { CallLimit, ClientError, type ConnectionUse, MemberSelector, Status } from "./index.ts";

/** A `cut` member accepts connections and knows a leader, but gets no quorum. */
type State = "healthy" | "down" | "silent" | "cut" | "leaderless";
const faults = ["silent", "cut", "leaderless"] as const;

class FakeConnection {
  isOpen = true;
  /** A NAT has forgotten it. */
  isDead = false;
  receivedBytes = 0;
  readonly endpoint: string;

  constructor(endpoint: string) {
    this.endpoint = endpoint;
  }

  close() {
    this.isOpen = false;
  }
}

function startClient(states: Record<string, State>) {
  const clock = Object.assign(new ManualClock(), { fraction: () => 0 });
  const endpoints = Object.keys(states);
  const world = { probeMs: 10, probes: 0, dials: [] as number[], connections: [] as FakeConnection[] };
  const selector = new MemberSelector<FakeConnection>({
    deps: clock,
    endpoints,
    whenUnreachable: "wait",
    async dial(at, limit) {
      world.dials.push(clock.monotonicMs());
      const state = states[endpoints[at]!];
      if (state === "silent") await limit.pause(2_000);
      if (state === "silent" || state === "down") throw new ClientError({ code: Status.unavailable, message: state });
      world.connections.push(new FakeConnection(endpoints[at]!));
      return world.connections.at(-1)!;
    },
    async probe(connection, limit) {
      world.probes++;
      await limit.pause(world.probeMs);
      if (states[connection.endpoint] === "leaderless") throw new ClientError(etcdErrors.NoLeader);
      while (connection.isDead || states[connection.endpoint] !== "healthy") await limit.pause(100);
    },
  });
  const pass = async (ms: number) => {
    await clock.yield();
    await clock.advance(ms);
  };
  const reach = async (withinMs = 0) => {
    const [connection] = await Promise.all([
      selector.reach(new CallLimit(clock, { timeoutMs: withinMs })),
      pass(withinMs),
    ]);
    return connection;
  };
  const use = (connection: FakeConnection, fields: Partial<ConnectionUse> = {}) => {
    const cancel = () => {
      used.isCancelled = true;
      used.end();
    };
    const end = selector.use(connection, { kind: "call", requestBytes: 0, onStall: "move", cancel, ...fields });
    const used = { isCancelled: false, end };
    return used;
  };
  return { clock, selector, states, world, pass, reach, use };
}

const threeMembers = () => startClient({ a: "healthy", b: "healthy", c: "healthy" });

test("prompt calls cause one dial and no probe, and an idle client has no timer", async () => {
  const { clock, world, pass, reach, use } = threeMembers();
  let previous = use(await reach());
  for (let call = 0; call < 20; call++) {
    const next = use(await reach());
    await pass(200);
    previous.end();
    previous = next;
  }
  previous.end();
  assert.deepEqual([world.dials.length, world.probes, clock.pendingTimers], [1, 0, 0]);
});

for (const fault of faults) {
  test(`a ${fault} member loses its reads within 2 s, its streams within 3.5 s, and fails writes later`, async () => {
    const { states, pass, reach, use } = threeMembers();
    const first = await reach();
    const calls = (["move", "fail", "wait"] as const).map((onStall) => use(first, { onStall }));
    states.a = fault;
    await pass(2_000);
    assert.deepEqual(
      calls.map(({ isCancelled }) => isCancelled),
      [true, false, false],
    );
    await pass(1_500);
    assert.deepEqual(
      calls.map(({ isCancelled }) => isCancelled),
      [true, true, false],
    );
    const stream = use(await reach(), { kind: "stream" });
    states.b = fault;
    await pass(3_500);
    assert.ok(stream.isCancelled);
    assert.equal((await reach()).endpoint, "c");
  });

  test(`after a timeout the next call goes elsewhere, but not to a ${fault} member`, async () => {
    const { selector, states, reach } = threeMembers();
    states.b = fault;
    selector.failed(await reach(), deadlineError());
    assert.equal((await reach(300)).endpoint, "c");
  });

  test(`if all members are ${fault}, nothing is cancelled, and no connection or timer is left over`, async () => {
    const { clock, selector, states, world, pass, reach, use } = threeMembers();
    const call = use(await reach());
    Object.assign(states, { a: fault, b: fault, c: fault });
    await pass(60_000);
    assert.ok(!call.isCancelled);
    assert.ok(world.dials.length < 90, `${world.dials.length} dials`);
    assert.ok(world.connections.filter(({ isOpen }) => isOpen).length <= 4);
    states.c = "healthy";
    await pass(3_100);
    assert.ok(call.isCancelled);
    selector.close();
    await pass(0);
    assert.equal(clock.pendingTimers, 0);
    assert.ok(world.connections.every(({ isOpen }) => !isOpen));
  });
}

test("without a quorum, a call still gets a member, which may serve a serializable read", async () => {
  for (const [state, withinMs] of [
    ["leaderless", 50],
    ["cut", 1_001],
  ] as const) {
    const { selector, reach } = startClient({ a: state, b: "down", c: "down" });
    selector.failed(await reach(), new ClientError(etcdErrors.Timeout));
    assert.equal((await reach(withinMs)).endpoint, "a");
  }
});

test("a rejected request does not count against its member", async () => {
  const { selector, reach } = threeMembers();
  selector.failed(await reach(), new ClientError(etcdErrors.PermissionDenied));
  assert.equal((await reach()).endpoint, "a");
});

test("a dead connection to the only endpoint is replaced, even if calls time out before they are overdue", async () => {
  const { selector, pass, reach } = startClient({ a: "healthy" });
  const first = await reach();
  first.isDead = true;
  selector.failed(first, deadlineError());
  await pass(1_000);
  assert.notEqual(await reach(), first);
  assert.ok(!first.isOpen);
});

test("streams to the only endpoint cause no probes", async () => {
  const { world, pass, reach, use } = startClient({ a: "healthy" });
  use(await reach(), { kind: "stream" });
  await pass(60_000);
  assert.equal(world.probes, 0);
});

test("a slow call at a member that makes progress is left alone", async () => {
  const { world, pass, reach, use } = threeMembers();
  const call = use(await reach());
  await pass(30_000);
  assert.deepEqual([call.isCancelled, world.dials.length], [false, 1]);
});

test("a write survives if its member recovers within the grace period", async () => {
  for (const fault of faults) {
    const { states, pass, reach, use } = threeMembers();
    const write = use(await reach(), { onStall: "fail" });
    states.a = fault;
    await pass(1_900);
    states.a = "healthy";
    await pass(10_000);
    assert.ok(!write.isCancelled, fault);
  }
});

test("a probe that waits behind a large response or request is no sign of a fault", async () => {
  for (const [requestBytes, bytesPerSecond] of [
    [0, 16_384],
    [1_500_000, 0],
  ] as const) {
    const { world, pass, reach, use } = threeMembers();
    const connection = await reach();
    const call = use(connection, { requestBytes });
    connection.isDead = true;
    for (let second = 0; second < 12; second++) {
      connection.receivedBytes += bytesPerSecond;
      await pass(1_000);
    }
    assert.deepEqual([call.isCancelled, world.dials.length], [false, 1]);
    await pass(2_000);
    assert.ok(call.isCancelled);
  }
});

test("the clients of a cluster that is merely slow stop dialling", async () => {
  const { world, pass, reach, use } = threeMembers();
  const call = use(await reach(), { onStall: "fail" });
  world.probeMs = 3_000;
  await pass(20_000);
  const dials = world.dials.length;
  await pass(60_000);
  assert.deepEqual([call.isCancelled, world.dials.length], [false, dials]);
});

test("redials back off however many calls wait, and a timeout names the dial error", async () => {
  const { clock, selector, world, pass, reach } = startClient({ a: "down" });
  for (let call = 0; call < 100; call++) {
    void selector.reach(new CallLimit(clock, {}));
    await pass(25);
  }
  assert.deepEqual(world.dials, [0, 25, 75, 175, 375, 775, 1_575]);
  await assert.rejects(reach(10), (error: ClientError) => (error.cause as Error).message === "down");
});
