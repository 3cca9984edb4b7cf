import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError, type Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../../platform/host/index.ts";
import type { Entry } from "../../../raft/index.ts";
import { AuthStore } from "../../../store/auth/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import type { Lessor, Renewal, TimeToLive } from "../../../store/lease/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { PeerLease } from "../../peer/index.ts";
import { LeaderClient } from "../consensus/leader-client.ts";
import { LeaderWatch } from "../consensus/leader-watch.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import { RequestIds } from "../consensus/request-id.ts";
import { AppliedWait } from "../state-machine/applied-wait.ts";
import { MemberLeases } from "./member-leases.ts";

const quiet: Logger = { debug() {}, info() {}, warn() {}, error() {} };
const renewed: Renewal = { kind: "renewed", ttl: 60n, forgetCheckpoint: false };
const found: TimeToLive = { kind: "found", ttl: 9n, grantedTtl: 60n, keys: { toArray: () => ["a", "b"] } };

/**
 * Member 1, by default the leader. Its lessor returns the values of the lists in turn. A request renews a lease before
 * and after it confirms the leadership, and the second renewal consumes the value.
 */
function startLeases({ leader = 1n, committedIndex = 0 } = {}) {
  const clock = new ManualClock();
  const raft = { leader, isLeader: true, committedIndex, term: 2 };
  const readings: (() => void)[] = [];
  const leaderWatch = new LeaderWatch(() => raft.leader, clock);
  const renewals: Renewal[] = [];
  let isConfirmed = false;
  /** The commit index at each wait for apply. */
  const waits: number[] = [];
  const unapplied: Entry[] = [];
  const times: TimeToLive[] = [];
  const settled: (() => void)[] = [];
  const proposed: unknown[] = [];
  const asked: [bigint, bigint][] = [];
  const responses: (bigint | PeerLease | Error)[] = [];
  const appliedWait = new AppliedWait(clock, 0);
  const propose = async (fields: unknown) => void proposed.push(fields);
  const send = async (id: bigint, lease: bigint) => {
    asked.push([id, lease]);
    const response = responses.shift() ?? new Error("no response");
    if (response instanceof Error) throw response;
    return response;
  };
  const leases = new MemberLeases({
    clock,
    state: {
      lessor: {
        minTtlSeconds: 2,
        get isPrimary() {
          return raft.leader === 1n;
        },
        has: (id: bigint) => id === 77n,
        keysOf: () => [],
        renew: () => {
          const renewal = isConfirmed ? renewals.shift() : renewals[0];
          isConfirmed = false;
          return renewal ?? { kind: "not-primary" };
        },
        timeToLive: () => times.shift() ?? { kind: "not-primary" },
        onSettled: (_: bigint, listener: () => void) => void settled.push(listener),
      } as unknown as Lessor,
      metrics: new Metrics().etcd,
      auth: new AuthStore({} as Backend),
    },
    proposer: { request: propose, requestAsLeader: propose } as unknown as Proposer,
    barrier: {
      wait: async () => void waits.push(raft.committedIndex),
      confirm: async () => {
        const { term } = raft;
        readings.shift()?.();
        isConfirmed = raft.term === term;
        return raft.committedIndex;
      },
    } as unknown as ReadBarrier,
    ids: new RequestIds(1n, 0),
    leaderClient: new LeaderClient({ ownId: 1n, leaderWatch, clock, logger: quiet, timeoutMs: 7_000 }),
    queries: {
      renewLease: (id, lease) => send(id, lease) as Promise<bigint>,
      renewLeases: async () => undefined,
      leaseTimeToLive: (id, { leaseId }) => send(id, leaseId) as Promise<PeerLease>,
    },
    appliedWait,
    raft,
    log: { firstIndex: 1, appliedIndex: 0, entries: (lo, hi) => unapplied.slice(lo - 1, hi - 1) },
    write: async ({ leaseGrant }: Partial<etcdserverpb.InternalRaftRequest>) => {
      proposed.push({ leaseGrant });
      return leaseGrant as never;
    },
  });
  return {
    clock,
    raft,
    readings,
    leases,
    renewals,
    times,
    settled,
    proposed,
    asked,
    answers: responses,
    appliedWait,
    waits,
    unapplied,
  };
}

test("the leader renews leases; a revoked lease has no time left", async () => {
  const { leases, renewals } = startLeases();
  renewals.push(renewed, { kind: "not-found" });
  assert.equal(await leases.renew(5n), 60n);
  assert.equal(await leases.renew(5n), 0n);
});

test("a renewal waits for apply only if its lease is unknown or about to be revoked", async () => {
  const { raft, leases, renewals, waits, unapplied } = startLeases();
  const { InternalRaftRequest, LeaseRevokeRequest } = etcdserverpb;
  for (const [revoked, renewedId] of [
    [76n, 77n],
    [75n, 78n],
    [77n, 77n],
  ] as const) {
    const data = InternalRaftRequest.encode(
      InternalRaftRequest.create({ leaseRevoke: LeaseRevokeRequest.create({ id: revoked }) }),
    );
    unapplied.push({ type: 0, term: 2, index: ++raft.committedIndex, data });
    renewals.push(renewed);
    await leases.renew(renewedId);
  }
  assert.deepEqual(waits, [2, 3]);
});

test("a leader deposed before its confirmation forwards the renewal to the new one", async () => {
  const { raft, readings, leases, renewals, asked, answers: responses } = startLeases();
  renewals.push(renewed);
  readings.push(() => {
    raft.leader = 2n;
    raft.term = 3;
  });
  responses.push(30n);
  assert.equal(await leases.renew(5n), 30n);
  assert.deepEqual(asked, [[2n, 5n]]);
});

test("a leader that was deposed and re-elected meanwhile renews again", async () => {
  const { clock, raft, readings, leases, renewals } = startLeases();
  renewals.push(renewed);
  readings.push(() => {
    renewals[0] = { ...renewed, ttl: 20n };
    raft.term = 4;
  });
  const ttl = leases.renew(5n);
  for (let n = 0; n < 3; n++) {
    await clock.yield();
    await clock.advance(50);
  }
  assert.equal(await ttl, 20n);
});

test("renewing an expired lease waits until it is revoked", async () => {
  const { clock, leases, renewals, settled } = startLeases();
  renewals.push({ kind: "expired" }, { kind: "not-found" });
  const ttl = leases.renew(5n);
  await clock.yield();
  settled[0]!();
  assert.equal(await ttl, 0n);
});

test("renewing clears a checkpoint", async () => {
  const { leases, renewals, proposed } = startLeases();
  renewals.push({ ...renewed, forgetCheckpoint: true });
  await leases.renew(5n);
  assert.equal(proposed.length, 1);
});

test("other members forward renewals to the leader until it responds", async () => {
  const { clock, leases, asked, answers: responses } = startLeases({ leader: 2n });
  responses.push(new Error("connection refused"), etcdError("NotLeader"), 60n);
  const ttl = leases.renew(5n);
  for (let n = 0; n < 3; n++) {
    await clock.yield();
    await clock.advance(50);
  }
  assert.equal(await ttl, 60n);
  assert.deepEqual(asked, [
    [2n, 5n],
    [2n, 5n],
    [2n, 5n],
  ]);
  responses.push(etcdError("LeaseNotFound"));
  assert.equal(await leases.renew(5n), 0n);
});

test("the leader knows how much time a lease has left; other members query it", async () => {
  const { leases, times } = startLeases();
  times.push(found, found, { kind: "not-found" });
  const query = { leaseId: 5n, keys: true };
  const keys = ["a", "b"];
  assert.deepEqual(await leases.timeToLive(query), { ttl: 9n, grantedTtl: 60n, keys });
  const withoutKeys = await leases.timeToLive({ leaseId: 5n, keys: false });
  assert.deepEqual(withoutKeys.keys, []);
  const gone = { ttl: -1n, grantedTtl: 0n, keys: [] };
  assert.deepEqual(await leases.timeToLive(query), gone);
  const follower = startLeases({ leader: 2n });
  follower.answers.push(gone);
  assert.deepEqual(await follower.leases.timeToLive(query), gone);
  assert.deepEqual(follower.asked, [[2n, 5n]]);
});

test("a leader responds to another member once it has applied everything committed, within a second", async () => {
  const { clock, leases, renewals, times, appliedWait } = startLeases({ committedIndex: 3 });
  renewals.push(renewed, { kind: "not-found" }, { kind: "not-primary" });
  times.push(found);
  const late = assert.rejects(leases.timeToLiveForPeer({ leaseId: 5n, keys: false }), { kind: "Timeout" });
  await clock.advance(1_000);
  await late;
  appliedWait.applied(3);
  assert.equal(await leases.renewForPeer(5n), 60n);
  await assert.rejects(leases.renewForPeer(5n), { kind: "LeaseNotFound" });
  await assert.rejects(leases.renewForPeer(5n), { kind: "NotLeader" });
  assert.equal((await leases.timeToLiveForPeer({ leaseId: 5n, keys: false })).ttl, 9n);
  await assert.rejects(leases.timeToLiveForPeer({ leaseId: 5n, keys: false }), { kind: "NotLeader" });
});

test("a session without a lease gets one of a minute", async () => {
  const { leases, proposed } = startLeases();
  assert.equal(await leases.forSession(5n), 5n);
  assert.notEqual(await leases.forSession(0n), 0n);
  const [{ leaseGrant }] = proposed as [{ leaseGrant: { ttl: bigint } }];
  assert.equal(leaseGrant.ttl, 60n);
});

test("the proposer raises a TTL to its minimum, so that all members store the same", async () => {
  const { leases, proposed } = startLeases();
  await leases.grant(etcdserverpb.LeaseGrantRequest.create({ ttl: 1n }));
  const [{ leaseGrant }] = proposed as [{ leaseGrant: { ttl: bigint } }];
  assert.equal(leaseGrant.ttl, 2n);
});

test("a renewal's response reflects the grants and revocations that the leader applies meanwhile", async () => {
  const { leases, readings, renewals } = startLeases();
  const gone: Renewal = { kind: "not-found" };
  for (const [before, after, ttl] of [
    [gone, renewed, 60n],
    [renewed, gone, 0n],
  ] as const) {
    renewals.push(before);
    readings.push(() => {
      renewals[0] = after;
    });
    assert.equal(await leases.renew(5n), ttl);
  }
});

test("a batch does not wait for a revocation, a checkpoint or an unapplied grant", async () => {
  for (const [renewal, committedIndex, ttl] of [
    [renewed, 0, 60n],
    [{ kind: "not-found" }, 0, 0n],
    [{ kind: "not-found" }, 1, undefined],
    [{ kind: "expired" }, 0, undefined],
    [{ ...renewed, forgetCheckpoint: true }, 0, undefined],
  ] as const) {
    const { leases, renewals } = startLeases({ committedIndex });
    renewals.push(renewal);
    assert.deepEqual(await leases.renewBatchForPeer([5n]), [ttl]);
  }
});

test("a batch takes one confirmation, and fails if the term changes during it", async () => {
  const { leases, renewals, readings, raft } = startLeases();
  renewals.push(renewed, renewed);
  readings.push(
    () => {},
    () => raft.term++,
  );
  assert.deepEqual(await leases.renewBatchForPeer([5n, 6n]), [60n, 60n]);
  await assert.rejects(leases.renewBatchForPeer([5n, 6n]), { kind: "NotLeader" });
});
