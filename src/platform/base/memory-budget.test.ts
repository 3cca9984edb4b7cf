import assert from "node:assert/strict";
import { test } from "node:test";
import { memoryKinds, type Reservation, stalledClientMs, starvedCallMs } from "./memory-account.ts";
import { memoryWaitMs, smallCallBytes } from "./memory-budget.ts";
import { fc } from "./testing/fast-check.ts";
import { testBudget } from "./testing/test-budget.ts";

const mb = 1_000_000;
const tooMany = { kind: "RequestTooManyRequests" };

test("large reservations get three quarters, small ones seven eighths, and essential small ones always", () => {
  const { budget, connect, call } = testBudget(16 * mb);
  const account = connect("heavy");
  assert.equal(call("a", 0, account).tryGrow(12 * mb), true);
  assert.equal(call("b", 0, account).tryGrow(smallCallBytes + 1), false);
  while (call("small", 0, account).tryGrow(10_000)) {}
  assert.equal(budget.usedBytes, 14 * mb);
  const renewal = call("renewal", 0, account);
  renewal.isEssential = true;
  assert.deepEqual([renewal.tryGrow(10_000), renewal.tryGrow(10_000)], [true, false]);
});

test("a connection within its share of the last quarter is served whatever the others hold", () => {
  const { call } = testBudget(16 * mb);
  call("heavy", 14 * mb);
  const light = call("light");
  assert.deepEqual([light.tryGrow(2 * mb), light.tryGrow(1)], [true, false]);
});

test("waiters are served when memory is released, the smallest connection first", async () => {
  const { clock, connect, call } = testBudget(16 * mb);
  const [heavy, served] = [connect("heavy"), [] as string[]];
  const first = call("first", 4 * mb, heavy);
  call("second", 8 * mb, heavy);
  void call("third", 0, heavy)
    .grow(3 * mb)
    .then(() => served.push("heavy"));
  const other = call("other");
  void other.grow(3 * mb).then(() => served.push("other"));
  await clock.yield();
  assert.deepEqual(served.slice(), []);
  first.close();
  await clock.yield();
  assert.deepEqual(served.slice(), ["other"]);
  other.close();
  await clock.yield();
  assert.deepEqual(served, ["other", "heavy"]);
});

test("a waiter is served once its connection is back within its share, although the budget stays full", async () => {
  const { budget, clock, connect, call } = testBudget(16 * mb);
  call("heavy", 13 * mb);
  const light = connect("light");
  const earlier = call("earlier", 2 * mb, light);
  const granted = call("waiter", 0, light).grow(mb);
  await clock.yield();
  assert.equal(budget.waitingCount, 1);
  earlier.close();
  await clock.yield();
  assert.deepEqual([budget.waitingCount, light.bytes], [0, mb]);
  await granted;
});

test("a wait fails after its time, at once if it can never fit, and when its call is closed", async () => {
  const { budget, clock, dropped, call } = testBudget(16 * mb);
  call("busy", 12 * mb);
  await assert.rejects(call("huge").grow(13 * mb), tooMany);
  const gone = call("gone");
  const abandoned = assert.rejects(gone.grow(5 * mb), tooMany);
  gone.close();
  await abandoned;
  const late = assert.rejects(call("late").grow(5 * mb), tooMany);
  await clock.advance(memoryWaitMs);
  await late;
  assert.deepEqual([budget.waitingCount, dropped, clock.pendingTimers], [0, [], 0]);
});

test("stalled calls are dropped only for a waiter, and only as many as it needs", async () => {
  const { clock, dropped, call } = testBudget(16 * mb);
  call("working", 5 * mb);
  call("stalled", 3 * mb).awaitClient(true);
  call("stalled and larger", 4 * mb).awaitClient(true);
  await clock.advance(10 * stalledClientMs);
  assert.deepEqual(dropped.slice(), []);
  const granted = call("waiter").grow(4 * mb);
  await clock.advance(stalledClientMs);
  await granted;
  assert.deepEqual(dropped, ["stalled and larger"]);
});

test("beyond the budget, the largest calls of the largest connection are dropped, but never during a charge", async () => {
  const { budget, clock, dropped, connect, call } = testBudget(16 * mb);
  const proxy = connect("proxy");
  call("list", 4 * mb, proxy);
  call("watch", 3 * mb, proxy);
  call("snapshot", 5 * mb, proxy).isEssential = true;
  call("put", 5_000, proxy);
  call("other", 6 * mb);
  assert.deepEqual(dropped.slice(), []);
  await clock.yield();
  assert.deepEqual(dropped, ["list", "watch"]);
  assert.ok(budget.usedBytes <= 14 * mb);
});

test("a connection within its share is not dropped, even if that would be the only way back into the budget", async () => {
  const { budget, clock, dropped, connect, call } = testBudget(16 * mb);
  call("watch", 5_000, connect("light", 6 * mb));
  budget.resize(4 * mb);
  await clock.yield();
  assert.deepEqual(dropped, []);
});

test("renewals beyond a connection's share are kept, but a flood of them and unread ones are dropped", async () => {
  const { budget, clock, dropped, connect, call } = testBudget(16 * mb);
  for (let n = 0; n < 500; n++) call("lock", 20_000);
  const renew = (name: string, count: number): Reservation[] => {
    const account = connect(name);
    account.connection.charge(1_000);
    return Array.from({ length: count }, () => Object.assign(call(name, 2_000, account), { isEssential: true }));
  };
  renew("flood", 480);
  renew("proxy", 100);
  for (const unread of renew("unread", 50)) unread.awaitClient(true);
  budget.resize(4 * mb);
  await clock.yield();
  assert.deepEqual(new Set(dropped), new Set(["flood", "unread"]));
});

test("a connection is closed if its own socket holds the most", async () => {
  const { budget, clock, dropped, connect, call } = testBudget(16 * mb);
  const unread = connect("unread", 10_000);
  call("small", 1_000, unread);
  unread.connection.charge(10 * mb);
  call("other", 7 * mb);
  await clock.yield();
  assert.deepEqual([dropped, budget.usedBytes], [["unread"], 7 * mb]);
});

test("a dropped call that retains its memory costs no other call its place", async () => {
  const { budget, clock, dropped, call } = testBudget(16 * mb);
  const write = call("write", 10 * mb);
  write.retain();
  const other = call("other", 7 * mb);
  await clock.yield();
  other.charge(1);
  await clock.yield();
  assert.deepEqual([dropped, budget.usedBytes], [["write"], 17 * mb + 1]);
  write.release();
  assert.equal(budget.usedBytes, 7 * mb + 1);
});

test("a connection is essential while it has an essential call, and until another call follows the last one", () => {
  const { connect, call } = testBudget(16 * mb);
  const account = connect("client");
  const begin = (isEssential: boolean) => Object.assign(call("call", 0, account), { isEssential });
  begin(true).close();
  assert.equal(account.isEssential, true);
  const stream = begin(true);
  begin(false).close();
  assert.equal(account.isEssential, true);
  stream.close();
  assert.equal(account.isEssential, false);
});

test("idle connections take at most half of the budget", () => {
  const { budget, connect } = testBudget(16 * mb);
  const first = connect("first", 4 * mb);
  connect("second", 4 * mb);
  const open = () => budget.open({ address: "third", drop() {} }, 4 * mb);
  assert.equal(open(), undefined);
  first.close();
  assert.notEqual(open(), undefined);
});

test("a smaller budget drops what no longer fits", async () => {
  const { budget, clock, dropped, call } = testBudget(16 * mb);
  call("large", 6 * mb);
  call("small", mb);
  budget.resize(4 * mb);
  await clock.yield();
  assert.deepEqual(dropped, ["large"]);
});

test("after any sequence of operations, closing everything returns every byte", async () => {
  const steps = fc.array(fc.tuple(fc.nat(8), fc.nat(5), fc.nat(6 * mb)), { maxLength: 60 });
  await fc.assert(
    fc.property(steps, async (operations) => {
      const { budget, clock, connect, call } = testBudget(16 * mb);
      const accounts = [connect("a", 1_000), connect("b", 1_000)];
      const calls = Array.from({ length: 6 }, (_, n) => call(`${n}`, 0, accounts[n % 2]));
      const retained: Reservation[] = [];
      for (const [operation, n, bytes] of operations) {
        const one = calls[n]!;
        if (operation === 0) one.tryGrow(bytes);
        else if (operation === 1) one.grow(bytes).catch(() => undefined);
        else if (operation === 2) one.charge(bytes);
        else if (operation === 3) one.shrink(Math.min(bytes, one.bytes));
        else if (operation === 4) one.classify(memoryKinds[bytes % memoryKinds.length]!);
        else if (operation === 5) one.awaitClient(true);
        else if (operation === 6) one.close();
        else if (operation === 7) await clock.advance(bytes % 2_000);
        else {
          one.retain();
          retained.push(one);
        }
      }
      for (const one of [...calls, ...accounts]) one.close();
      for (const one of retained) one.release();
      assert.deepEqual([budget.usedBytes, budget.waitingCount, [...budget.accounts()]], [0, 0, []]);
      for (const kind of memoryKinds) assert.equal(budget.bytesOf(kind), 0);
    }),
  );
});

for (const { when, isHeldBack, bytesPerStep, keptMs } of [
  { when: "its link is busy", isHeldBack: false, bytesPerStep: 10_000, keptMs: starvedCallMs },
  { when: "its client only pings", isHeldBack: false, bytesPerStep: 17, keptMs: stalledClientMs },
  { when: "its client reads only other calls", isHeldBack: true, bytesPerStep: 10_000, keptMs: stalledClientMs },
]) {
  test(`a call without progress keeps its memory for ${keptMs} ms if ${when}`, async () => {
    const { clock, tcp, dropped, call } = testBudget(16 * mb);
    const [slow, waiting] = [call("slow", 11 * mb), call("waiting")];
    slow.awaitClient(true);
    slow.isHeldBack = isHeldBack;
    let elapsedMs = 0;
    for (; dropped.length === 0 && elapsedMs <= starvedCallMs; elapsedMs += 250) {
      waiting.grow(5 * mb).catch(() => {});
      tcp.transferredBytes += bytesPerStep;
      await clock.advance(250);
    }
    assert.equal(elapsedMs, keptMs);
  });
}

test("above the budget, calls without an effect are refused before a larger one is dropped", async () => {
  const { clock, dropped, call } = testBudget(16 * mb);
  call("running", 12 * mb);
  call("arriving", 5 * mb).refuse = () => dropped.push("refused");
  await clock.yield();
  assert.deepEqual(dropped, ["refused", "arriving"]);
});

test("a connection whose output stays in the kernel is reset for a call that waits", async () => {
  const { clock, tcp, dropped, connect, call } = testBudget(16 * mb);
  tcp.queuedBytes = 11 * mb;
  connect("unread").chargeSocket({ isCounted: true });
  await Promise.all([call("waiting").grow(5 * mb), clock.advance(stalledClientMs)]);
  assert.deepEqual([dropped, tcp.discards], [["unread"], 1]);
});

test("a write is not dropped for the events that it causes", async () => {
  const { clock, dropped, call } = testBudget(16 * mb);
  call("put", 500_000).classify("writes");
  for (let n = 0; n < 200; n++) call("watch", 100_000);
  await clock.yield();
  assert.deepEqual(new Set(dropped), new Set(["watch"]));
});

for (const [kind, expected] of [
  ["watches", "oldest"],
  ["reads", "largest"],
] as const) {
  test(`if a burst of ${kind} exceeds the budget, those with the ${expected} output are dropped`, async () => {
    const { clock, dropped, call } = testBudget(16 * mb);
    const add = (name: string, count: number, bytes: number): void => {
      for (let n = 0; n < count; n++) {
        const reservation = call(name, bytes);
        reservation.classify(kind);
        reservation.noteOutput({ isQueued: true });
      }
    };
    add("oldest", 100, 100_000);
    await clock.advance(stalledClientMs / 10);
    add("largest", 20, 400_000);
    await clock.yield();
    assert.deepEqual(new Set(dropped), new Set([expected]));
  });
}
