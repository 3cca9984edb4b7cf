import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  type Incarnation,
  Machine,
  passTimeUntil,
  settle,
  startIncarnation,
} from "../../../test/sim/member-incarnation.ts";
import { etcdError } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { etcdserverpb, v3electionpb, v3lockpb } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { onChangesFor } from "./call-changes.ts";
import { waitForOldest } from "./candidate-queue.ts";
import { campaign, leader, proclaim, resign } from "./election.ts";
import { lock, unlock } from "./lock.ts";
import { observe } from "./observe-election.ts";
import { openCall } from "./testing/open-call.ts";

const { DeleteRangeRequest, PutRequest, RangeRequest } = etcdserverpb;
const { CampaignRequest, LeaderKey, LeaderRequest, ProclaimRequest, ResignRequest } = v3electionpb;
const { LockRequest, UnlockRequest } = v3lockpb;
const name = Buffer.from("election");

async function startMember(t: TestContext): Promise<Member> {
  const incarnation = await startIncarnation(new Machine(1));
  assert.ok("member" in incarnation);
  t.after(() => passTimeUntil((incarnation as Incarnation).clock, (incarnation as Incarnation).stop()));
  return incarnation.member;
}

function run(member: Member, value: string, call = openCall()) {
  const request = CampaignRequest.create({ name, value: Buffer.from(value) });
  return campaign(member, request, call);
}

test("the oldest candidate leads, and the next one when it resigns", async (t) => {
  const member = await startMember(t);
  const first = await run(member, "one");
  const second = run(member, "two");
  await settle();
  const leads = async () => (await leader(member, LeaderRequest.create({ name }), openCall())).kv!.value.toString();
  assert.equal(await leads(), "one");
  await resign(member, ResignRequest.create({ leader: first.leader! }), openCall());
  assert.equal((await second).leader!.name.toString(), "election");
  assert.equal(await leads(), "two");
});

test("a waiter whose predecessor is removed by a large delete waits until the delete has finished", async (t) => {
  const member = await startMember(t);
  const { leader: first } = await run(member, "one");
  // The first step deletes the candidate's key, the next ones delete these.
  for (const key of ["election~1", "election~2", "election~3"]) {
    await member.kv.put(PutRequest.create({ key: Buffer.from(key) }));
  }
  const range = { key: name, rangeEnd: Buffer.from("f") };
  let isDeleted = false;
  const deleted = member.kv.deleteRange(DeleteRangeRequest.create(range)).then(() => {
    isDeleted = true;
  });
  const key = first!.key.toString("latin1");
  while (member.kv.keyState(key) !== "changing") {
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.equal(isDeleted, false);
  await waitForOldest(member, { name, revision: Number(first!.rev) + 1, signal: new AbortController().signal });
  assert.equal(member.kv.keyState(key), undefined, "not before the last step");
  await deleted;
  assert.equal((await member.kv.range(RangeRequest.create(range))).count, 0);
});

test("a campaign that its client cancels leaves no candidate behind", async (t) => {
  const member = await startMember(t);
  const first = await run(member, "one");
  const call = openCall();
  const given = assert.rejects(run(member, "two", call), { message: "context canceled" });
  await settle();
  call.giveUp();
  await given;
  await resign(member, ResignRequest.create({ leader: first.leader! }), openCall());
  await assert.rejects(leader(member, LeaderRequest.create({ name }), openCall()), { message: "election: no leader" });
});

test("a former leader cannot proclaim", async (t) => {
  const member = await startMember(t);
  const { leader: key } = await run(member, "one");
  await resign(member, ResignRequest.create({ leader: key! }), openCall());
  const request = ProclaimRequest.create({ leader: key!, value: Buffer.from("late") });
  await assert.rejects(proclaim(member, request, openCall()), { message: "election: not leader" });
});

test("a leader without a key is rejected before it reaches the log", async (t) => {
  const member = await startMember(t);
  const nobody = LeaderKey.create({ name });
  const missing = { message: "etcdserver: key is not provided" };
  await assert.rejects(proclaim(member, ProclaimRequest.create({ leader: nobody }), openCall()), missing);
  await assert.rejects(resign(member, ResignRequest.create({ leader: nobody }), openCall()), missing);
  await assert.rejects(unlock(member, UnlockRequest.create(), openCall()), missing);
});

test("an observer sees each proclaimed value, and the next leader", async (t) => {
  const member = await startMember(t);
  const seen: string[] = [];
  const call = openCall();
  await observe(member, {
    clock: new ManualClock(),
    request: LeaderRequest.create({ name }),
    call,
    send: ({ kv }) => {
      seen.push(kv!.value.toString());
      return true;
    },
  });
  const first = await run(member, "one");
  await settle();
  const say = (value: string) =>
    proclaim(member, ProclaimRequest.create({ leader: first.leader!, value: Buffer.from(value) }), openCall());
  await Promise.all(["a", "b", "c"].map(say));
  const second = run(member, "two");
  await settle();
  await resign(member, ResignRequest.create({ leader: first.leader! }), openCall());
  await second;
  await settle();
  assert.deepEqual(seen, ["one", "a", "b", "c", "two"]);
  call.giveUp();
});

test("a slow observer gets the latest state once it reads again", async (t) => {
  const member = await startMember(t);
  const seen: string[] = [];
  const drained = await observe(member, {
    clock: new ManualClock(),
    request: LeaderRequest.create({ name }),
    call: openCall(),
    send: ({ kv }) => {
      seen.push(kv!.value.toString());
      return false;
    },
  });
  const { leader: key } = await run(member, "one");
  await settle();
  for (const value of ["a", "b", "c"]) {
    await proclaim(member, ProclaimRequest.create({ leader: key!, value: Buffer.from(value) }), openCall());
  }
  assert.deepEqual(seen, ["one"]);
  drained();
  await settle();
  assert.deepEqual(seen, ["one", "c"]);
});

test("a lock passes from its holder to the next waiter, and cancelled waiters are skipped", async (t) => {
  const member = await startMember(t);
  const take = (call = openCall()) => lock(member, LockRequest.create({ name }), call);
  const first = await take();
  const impatient = openCall();
  const given = assert.rejects(take(impatient), { message: "context canceled" });
  await settle();
  const third = take();
  await settle();
  impatient.giveUp();
  await given;
  await unlock(member, UnlockRequest.create({ key: first.key }), openCall());
  assert.notDeepEqual((await third).key, first.key);
});

test("a session that locks again holds the lock at once", async (t) => {
  const member = await startMember(t);
  const lease = await member.leases.forSession(0n);
  const request = LockRequest.create({ name, lease });
  const first = await lock(member, request, openCall());
  assert.deepEqual((await lock(member, request, openCall())).key, first.key);
  assert.equal(first.key.toString(), `election/${lease.toString(16)}`);
});

test("a waiter whose session expires while it waits does not get the lock", async (t) => {
  const member = await startMember(t);
  const first = await lock(member, LockRequest.create({ name }), openCall());
  const lease = await member.leases.forSession(0n);
  const waiting = assert.rejects(lock(member, LockRequest.create({ name, lease }), openCall()), {
    message: "mutex: session is expired",
  });
  await settle();
  await member.leases.revoke(lease);
  await unlock(member, UnlockRequest.create({ key: first.key }), openCall());
  await waiting;
});

test("a lock whose call is cancelled before it starts to wait leaves nothing behind", async (t) => {
  const member = await startMember(t);
  const held = await lock(member, LockRequest.create({ name }), openCall());
  const cancelled = { ...openCall(), onCancel: (listener: (reason: "client") => void) => listener("client") };
  await assert.rejects(lock(member, LockRequest.create({ name }), cancelled), /context canceled/);
  await unlock(member, UnlockRequest.create({ key: held.key }), openCall());
  await lock(member, LockRequest.create({ name }), openCall());
});

test("an exception in a call's listener aborts the call, and the write is applied", async (t) => {
  const member = await startMember(t);
  const call = openCall();
  const bug = new Error("a bug");
  onChangesFor({ kv: member.kv, call }, () => {
    throw bug;
  });
  assert.equal((await member.kv.put(PutRequest.create({ key: name }))).revision, 2);
  assert.deepEqual(call.aborted, [bug]);
});

test("the key of a lock with a negative lease ID has a minus sign, as upstream's", async (t) => {
  const member = await startMember(t);
  await member.leases.grant(etcdserverpb.LeaseGrantRequest.create({ id: -5n, ttl: 60n }));
  const { key } = await lock(member, LockRequest.create({ name, lease: -5n }), openCall());
  assert.equal(key.toString(), "election/-5");
});

const recipes = {
  Lock: (member: Member, lease: bigint, call = openCall()) => lock(member, LockRequest.create({ name, lease }), call),
  Campaign: (member: Member, lease: bigint, call = openCall()) =>
    campaign(member, CampaignRequest.create({ name, lease }), call),
};

for (const [method, enter] of Object.entries(recipes)) {
  /** Lease 1 is the owner, and lease 2 has no key yet. */
  const setUp = async (t: TestContext) => {
    const member = await startMember(t);
    for (const id of [1n, 2n]) await member.leases.grant(etcdserverpb.LeaseGrantRequest.create({ id, ttl: 60n }));
    await enter(member, 1n);
    // It has the same store, but does not know the calls at `member`.
    const { kv, leases, users } = member;
    const other = { kv, leases, users, header: member.header.bind(member) } as Member;
    const wait = async (at = member, call = openCall()) => {
      const outcome = enter(at, 2n, call).then(
        () => "owner",
        ({ message }: Error) => message,
      );
      await settle();
      return { call, outcome };
    };
    const remove = (lease: number) =>
      member.kv.deleteRange(DeleteRangeRequest.create({ key: Buffer.from(`election/${lease}`) }));
    return { member, other, wait, remove, hasKey: () => member.kv.keyState("election/2") !== undefined };
  };

  for (const where of ["one member", "two members"]) {
    test(`${method}: the key goes once all overlapping calls at ${where} have failed, in any order`, async (t) => {
      const { member, other, wait, hasKey } = await setUp(t);
      for (const order of ["012", "021", "102", "120", "201", "210"]) {
        const waiters = [await wait(), await wait(where === "one member" ? member : other), await wait()];
        for (const at of order) {
          waiters[Number(at)]!.call.giveUp();
          await waiters[Number(at)]!.outcome;
        }
        assert.equal(hasKey(), false, order);
      }
    });
  }

  test(`${method}: a long queue is served in order, and is read once for many candidates`, async (t) => {
    const member = await startMember(t);
    // The keys sort in another order than their revisions.
    const ids = Array.from({ length: 700 }, (_, n) => BigInt(700 - n));
    await Promise.all(ids.map((id) => member.leases.grant(etcdserverpb.LeaseGrantRequest.create({ id, ttl: 60n }))));
    const [reads, txns] = [t.mock.method(member.kv, "rangeUnchecked"), t.mock.method(member.kv, "txn")];
    const served: bigint[] = [];
    const turns = ids.map((id) => enter(member, id).then(() => served.push(id)));
    for (const [n, id] of ids.entries()) {
      await turns[n];
      assert.deepEqual(served.slice(n), [id]);
      await member.leases.revoke(id);
    }
    assert.ok(reads.mock.callCount() < 10, `${reads.mock.callCount()} reads`);
    const ranges = txns.mock.calls.flatMap(({ arguments: [txn] }) =>
      txn.success.flatMap((op) => op.requestRange ?? []),
    );
    assert.deepEqual(new Set(ranges.map(({ countOnly }) => countOnly)), new Set([true]));
  });

  test(`${method}: the key of failed calls goes even if its turn comes before the clean-up`, async (t) => {
    const { wait, remove, hasKey } = await setUp(t);
    const waiters = [await wait(), await wait()];
    const released = remove(1);
    for (const { call } of waiters) call.giveUp();
    await Promise.all([released, ...waiters.map(({ outcome }) => outcome)]);
    assert.equal(hasKey(), false);
  });

  test(`${method}: a call that is cancelled while it creates the only key deletes it`, async (t) => {
    const { member, wait, remove, hasKey } = await setUp(t);
    await remove(1);
    const call = openCall();
    const waiting = wait(member, call);
    call.giveUp();
    assert.deepEqual([await (await waiting).outcome, hasKey()], ["context canceled", false]);
  });

  test(`${method}: a clean-up that an election drops is repeated`, async (t) => {
    const { member, wait, hasKey } = await setUp(t);
    const { call, outcome } = await wait();
    t.mock.method(member.kv, "txn", () => Promise.reject(etcdError("TimeoutDueToLeaderFail")), { times: 2 });
    call.giveUp();
    assert.deepEqual([await outcome, hasKey()], ["context canceled", false]);
  });

  test(`${method}: a cancelled call that commits late keeps the key of a waiter, and of an owner`, async (t) => {
    const { member, other, wait, remove, hasKey } = await setUp(t);
    const cancelled = openCall();
    cancelled.giveUp();
    const waiter = await wait();
    await (await wait(other, cancelled)).outcome;
    await remove(1);
    assert.equal(await waiter.outcome, "owner");
    for (const at of [member, other]) await (await wait(at, cancelled)).outcome;
    assert.equal(hasKey(), true);
  });

  test(`${method}: the clean-up of a repeated call keeps the key of an owner at another member`, async (t) => {
    const { other, wait, remove, hasKey } = await setUp(t);
    const [first, second] = [await wait(), await wait(other)];
    const released = remove(1);
    second.call.giveUp();
    await released;
    assert.deepEqual([await first.outcome, await second.outcome, hasKey()], ["owner", "context canceled", true]);
  });

  test(`${method}: a call that is repeated at another member keeps its place when the first one fails`, async (t) => {
    const { other, wait, remove } = await setUp(t);
    const [first, second] = [await wait(), await wait(other)];
    first.call.giveUp();
    await first.outcome;
    await remove(1);
    assert.equal(await second.outcome, "owner");
  });

  for (const [cancelled, which] of ["first", "second"].entries()) {
    test(`${method}: if the ${which} of two calls with one lease is cancelled, the other keeps the key`, async (t) => {
      const { wait, remove, hasKey } = await setUp(t);
      const waiters = [await wait(), await wait()];
      waiters[cancelled]!.call.giveUp();
      assert.equal(await waiters[cancelled]!.outcome, "context canceled");
      await remove(1);
      assert.deepEqual([await waiters[1 - cancelled]!.outcome, hasKey()], ["owner", true]);
    });
  }

  for (const how of ["adopted", "created again"]) {
    test(`${method}: a late clean-up keeps the key that an owner has ${how}`, async (t) => {
      const { member, wait, remove, hasKey } = await setUp(t);
      const first = await wait();
      const reconnected = Promise.withResolvers<void>();
      for (const write of ["txn", "deleteRange"] as const) {
        const original = member.kv[write].bind(member.kv);
        t.mock.method(member.kv, write, (request: never) => reconnected.promise.then<unknown>(() => original(request)));
      }
      first.call.giveUp();
      await settle();
      t.mock.restoreAll();
      await remove(1);
      if (how === "created again") await remove(2);
      await enter(member, 2n);
      reconnected.resolve();
      assert.deepEqual([await first.outcome, hasKey()], ["context canceled", true]);
    });
  }

  test(`${method}: a waiter fails if its key is deleted, even if a later call creates it again`, async (t) => {
    const { wait, remove } = await setUp(t);
    const first = await wait();
    await remove(2);
    const second = await wait();
    await remove(1);
    assert.match(await first.outcome, /session is expired|not leader/);
    assert.equal(await second.outcome, "owner");
  });

  test(`${method}: repeated calls rewrite an owner's key once, and a waiter's key not at all`, async (t) => {
    const { member, wait, remove } = await setUp(t);
    const seen: string[] = [];
    await observe(member, {
      clock: new ManualClock(),
      request: LeaderRequest.create({ name }),
      call: openCall(),
      send: ({ kv }) => seen.push(`${kv!.key} v${kv!.version}`) > 0,
    });
    for (let round = 0; round < 3; round++) await Promise.all([wait(), enter(member, 1n)]);
    await remove(1);
    await settle();
    assert.deepEqual(seen, ["election/1 v1", "election/1 v2", "election/2 v1"]);
  });
}
