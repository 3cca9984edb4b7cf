import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../../platform/host/index.ts";
import type { RaftNode, Role } from "../../../raft/index.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import type { Cluster } from "../membership/cluster.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { Peers } from "../peers/peers.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import { Leadership } from "./leadership.ts";

function start({ initialElectionTickAdvance = true } = {}) {
  const clock = new ManualClock();
  const lessor = {
    isPrimary: false,
    promote: () => {
      lessor.isPrimary = true;
    },
    demote: () => {
      lessor.isPrimary = false;
    },
  };
  const raft = {
    role: "follower" as Role,
    leader: 0n,
    term: 2,
    ticks: 0,
    transfers: [] as bigint[],
    tick: () => void raft.ticks++,
    transferLeader: (target: bigint) => void raft.transfers.push(target),
    termOf: (index: number) => (index < 10 ? 1 : raft.term),
  };
  const members = [1n, 2n, 3n].map((id) => ({ id, isLearner: false }));
  const peers = { activeSinceMs: (id: bigint) => (id === 3n ? 0 : 50), leaderChanged() {}, notes: { tick: 1 } };
  const metrics = new Metrics().etcd;
  const options = { electionTimeoutMs: 1_000, heartbeatIntervalMs: 100 };
  const leadership = new Leadership({ ...options, initialElectionTickAdvance } as MemberOptions, {
    ownId: 1n,
    raft: raft as unknown as RaftNode,
    state: { lessor } as unknown as LiveState,
    cluster: { members: () => members } as unknown as Cluster,
    clock,
    logger: silentLogger,
    metrics,
    peers: peers as unknown as Peers,
    poke: () => undefined,
    writingSinceMs: () => undefined,
    diskFault: () => undefined,
  });
  const become = (role: Role, leader: bigint): void => {
    raft.role = role;
    raft.leader = leader;
    leadership.changed({ role, leader });
  };
  return { clock, metrics, lessor, raft, leadership, become };
}

test("a leader keeps lease deadlines from its first applied entry until it is deposed", () => {
  const { lessor, leadership, become } = start();
  become("leader", 1n);
  leadership.applied(9);
  assert.equal(lessor.isPrimary, false, "earlier terms may contain more entries about leases");
  leadership.applied(10);
  assert.equal(lessor.isPrimary, true);
  become("follower", 2n);
  assert.equal(lessor.isPrimary, false);
  leadership.applied(11);
  assert.equal(lessor.isPrimary, false);
});

test("a request that waited during a change of leader gets an error about the old leader", async () => {
  const { clock, leadership, become } = start();
  await clock.advance(5_000);
  become("follower", 2n);
  await clock.advance(3_000);
  assert.equal(leadership.timeoutError(4_000).kind, "TimeoutDueToLeaderFail");
  assert.equal(leadership.timeoutError(6_000).kind, "Timeout");
});

test("the longest-connected voter succeeds the leader, on request or before a stop", async () => {
  const { clock, raft, leadership, become } = start();
  assert.equal(leadership.successor, 3n);
  become("leader", 1n);
  const left = leadership.stepDown();
  become("follower", 3n);
  await clock.yield();
  await clock.advance(100);
  await left;
  assert.deepEqual(raft.transfers, [3n]);
});

test("the first election timeout is shortened if configured", async () => {
  const wanted = start();
  wanted.leadership.start();
  await wanted.clock.advance(100);
  assert.equal(wanted.raft.ticks, 8);
  const unwanted = start({ initialElectionTickAdvance: false });
  unwanted.leadership.start();
  await unwanted.clock.advance(100);
  assert.equal(unwanted.raft.ticks, 0);
});

test("a stopped leadership leaves no timer", () => {
  const { clock, leadership } = start();
  leadership.start();
  leadership.stop();
  assert.equal(clock.pendingTimers, 0);
});

test("heartbeats more than two intervals apart are counted for each follower, on a leader only", async () => {
  const { clock, metrics, leadership, become } = start();
  const tickAfter = async (ms: number): Promise<number> => {
    await clock.advance(ms);
    leadership.tick();
    return metrics.etcd_server_heartbeat_send_failures_total.value;
  };
  assert.deepEqual([await tickAfter(0), await tickAfter(201)], [0, 0]);
  become("leader", 1n);
  assert.deepEqual([await tickAfter(201), await tickAfter(200), await tickAfter(201)], [0, 0, 2]);
});
