import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../../platform/host/index.ts";
import type { ProposeResult, RaftNode, Role } from "../../../raft/index.ts";
import { etcdserverpb, raftpb } from "../../../wire/protobuf/index.ts";
import { RequestTimers } from "../kv/request-timer.ts";
import { applyLagEntriesMax, priorityApplyLagEntriesMax } from "../options/limits.ts";
import { Proposals } from "./proposals.ts";
import { Proposer } from "./proposer.ts";
import type { RaftLoop } from "./raft-loop.ts";
import { RequestIds } from "./request-id.ts";

const timeoutMs = 7_000;
const put = { put: etcdserverpb.PutRequest.create({ key: Buffer.from("k") }) };
const noLeader: ProposeResult = { kind: "dropped", reason: "noLeader" };

function startProposer({ prioritizesRevocations = false, metrics = new Metrics().etcd } = {}) {
  const clock = new ManualClock();
  const proposals = new Proposals({
    clock,
    timeoutError: () => etcdError("Timeout"),
    lost: (proposal) => proposer.lost(proposal),
  });
  const deps = {
    clock,
    proposals,
    next: noLeader as ProposeResult,
    committed: 0,
    fault: undefined as string | undefined,
    proposed: [] as Buffer[],
    failures: [] as unknown[],
    role: "follower" as Role,
  };
  const raft = {
    get role() {
      return deps.role;
    },
    get committedIndex() {
      return deps.committed;
    },
    propose(data: Buffer) {
      deps.proposed.push(data);
      return deps.next;
    },
    proposeConfChange(_change: unknown, data: Buffer) {
      deps.proposed.push(data);
      return deps.next;
    },
  };
  const proposer: Proposer = new Proposer({
    raft: raft as unknown as RaftNode,
    loop: { poke: () => undefined } as unknown as RaftLoop,
    proposals,
    ids: new RequestIds(1n, 0),
    clock,
    requestBytesMax: 1_000,
    timeoutMs,
    timers: new RequestTimers(clock, metrics),
    prioritizesRevocations,
    isKnownToAll: () => true,
    diskFault: () => deps.fault,
    applied: () => 0,
    failed: (error) => deps.failures.push(error),
  });
  return { ...deps, deps, raft, proposer };
}

const rejectedWith = (text: string) => ({ message: `etcdserver: ${text}` });

test("a request in the log is resolved by the entry at its index", async () => {
  const { deps, proposer, proposals } = startProposer();
  deps.next = { kind: "accepted", index: 5, term: 1 };
  const response = proposer.request(put);
  proposals.take({ index: 5, term: 1 })!.resolve("done");
  assert.equal(await response, "done");
});

test("an exception in the raft node stops the member, not only the request", async () => {
  const { raft, proposer, failures } = startProposer();
  const broken = new Error("broken");
  raft.propose = () => {
    throw broken;
  };
  await assert.rejects(proposer.request(put), broken);
  assert.deepEqual(failures, [broken]);
});

test("a request larger than the limit is rejected and not proposed", async () => {
  const { proposer, proposed } = startProposer();
  const request = etcdserverpb.PutRequest.create({ value: Buffer.alloc(1_001) });
  await assert.rejects(proposer.request({ put: request }), rejectedWith("request is too large"));
  assert.equal(proposed.length, 0);
});

test("a request waits for a leader, and is proposed again when there is one", async () => {
  const { deps, proposer, proposals, proposed } = startProposer();
  const response = proposer.request(put);
  deps.next = { kind: "accepted", index: 1, term: 1 };
  proposer.retryLeaderless();
  assert.equal(proposed.length, 2);
  proposals.take({ index: 1, term: 1 })!.resolve("done");
  assert.equal(await response, "done");
  assert.equal(proposals.failed, 0);
});

test("a change of configuration waits for the one before it", async () => {
  const { deps, proposer, proposals, proposed } = startProposer();
  deps.next = { kind: "dropped", reason: "confChangePending" };
  const response = proposer.confChange((id) => raftpb.ConfChange.create({ id, nodeId: 7n }));
  deps.next = { kind: "accepted", index: 1, term: 1 };
  proposer.retryLeaderless();
  assert.equal(proposed.length, 2);
  proposals.take({ index: 1, term: 1 })!.resolve("done");
  assert.equal(await response, "done");
});

test("a request that finds no leader in time fails and is counted", async () => {
  const { clock, proposer, proposals } = startProposer();
  const response = assert.rejects(proposer.request(put), { message: "context deadline exceeded" });
  await clock.advance(timeoutMs);
  await response;
  assert.equal(proposals.failed, 1);
});

test("a request sent to the leader is only resolved by the entry with its id", async () => {
  const { deps, proposer, proposals, proposed } = startProposer();
  deps.next = { kind: "forwarded", to: 2n };
  const response = proposer.request(put);
  const { header } = etcdserverpb.InternalRaftRequest.decode(proposed[0]!);
  assert.equal(proposals.takeForwarded(header!.id + 1n), undefined);
  proposals.takeForwarded(header!.id)!.resolve("done");
  assert.equal(await response, "done");
});

test("a request with an unknown outcome is never proposed again", async () => {
  const { deps, clock, proposer, proposed } = startProposer();
  deps.next = { kind: "forwarded", to: 2n };
  const response = assert.rejects(proposer.request(put), rejectedWith("request timed out"));
  proposer.retryLeaderless();
  await clock.advance(timeoutMs + 250);
  await response;
  assert.equal(proposed.length, 1);
});

test("a request is proposed again once another entry is committed in its place", async () => {
  const { deps, clock, proposer, proposals, proposed } = startProposer();
  deps.next = { kind: "accepted", index: 5, term: 1 };
  const response = proposer.request(put);
  deps.next = { kind: "accepted", index: 6, term: 3 };
  assert.equal(proposals.take({ index: 5, term: 2 }), undefined);
  await clock.yield();
  assert.equal(proposed.length, 2);
  assert.equal(proposed[0], proposed[1]);
  proposals.take({ index: 6, term: 3 })!.resolve("done");
  assert.equal(await response, "done");
});

test("while the disk is full nothing is proposed", async () => {
  const { deps, proposer, proposed } = startProposer();
  deps.fault = "the disk is full";
  await assert.rejects(proposer.request(put), rejectedWith("mvcc: database space exceeded"));
  assert.equal(proposed.length, 0);
});

test("a leader that is far behind in applying rejects requests", async () => {
  const { deps, proposer } = startProposer();
  deps.role = "leader";
  deps.committed = applyLagEntriesMax + 1;
  await assert.rejects(proposer.request(put), rejectedWith("too many requests"));
});

test("a stop fails waiting requests and rejects new ones", async () => {
  const { deps, proposer } = startProposer();
  deps.next = { kind: "accepted", index: 1, term: 1 };
  const response = assert.rejects(proposer.request(put), rejectedWith("server stopped"));
  proposer.stop();
  await response;
  await assert.rejects(proposer.request(put), rejectedWith("server stopped"));
});

test("a leader's own decisions only enter its own log", async () => {
  const { deps, clock, proposer, proposals, proposed } = startProposer();
  deps.next = { kind: "forwarded", to: 2n };
  await assert.rejects(proposer.requestAsLeader(put), rejectedWith("not leader"));
  assert.equal(proposed.length, 0);
  deps.role = "leader";
  deps.next = { kind: "accepted", index: 5, term: 1 };
  const response = assert.rejects(proposer.requestAsLeader(put), rejectedWith("not leader"));
  assert.equal(proposed.length, 1);
  deps.role = "follower";
  assert.equal(proposals.take({ index: 5, term: 2 }), undefined);
  await clock.yield();
  await response;
  assert.equal(proposed.length, 1);
});

test("a leader's decision is not postponed, and not carried over to its next term", async () => {
  const { deps, clock, proposer, proposals, proposed } = startProposer();
  deps.role = "leader";
  deps.next = { kind: "dropped", reason: "transferring" };
  await assert.rejects(proposer.requestAsLeader(put), rejectedWith("not leader"));
  deps.next = { kind: "accepted", index: 5, term: 1 };
  const response = assert.rejects(proposer.requestAsLeader(put), rejectedWith("not leader"));
  proposals.take({ index: 5, term: 3 });
  await clock.yield();
  await response;
  assert.equal(proposed.length, 2);
});

test("a follower that is behind in applying still accepts requests, as the leader may not be", async () => {
  const { deps, proposer, proposed } = startProposer();
  deps.committed = applyLagEntriesMax + 1;
  deps.next = { kind: "forwarded", to: 2n };
  const response = proposer.request(put);
  assert.equal(proposed.length, 1);
  proposer.stop();
  await assert.rejects(response, rejectedWith("server stopped"));
});

test("with PriorityRequest, revocations are accepted up to twice the apply lag of other requests", async () => {
  const revoke = { leaseRevoke: etcdserverpb.LeaseRevokeRequest.create({ id: 1n }) };
  const tooMany = rejectedWith("too many requests");
  for (const prioritizesRevocations of [false, true]) {
    const { deps, proposer, proposed } = startProposer({ prioritizesRevocations });
    deps.role = "leader";
    deps.committed = priorityApplyLagEntriesMax + 1;
    await assert.rejects(proposer.request(revoke), tooMany);
    deps.committed = priorityApplyLagEntriesMax;
    await assert.rejects(proposer.request(put), tooMany);
    proposer.request(revoke).catch(() => undefined);
    assert.equal(proposed.length, prioritizesRevocations ? 1 : 0);
  }
});

test("the time from a proposal to its result is recorded by type and success", async () => {
  const metrics = new Metrics().etcd;
  const { deps, clock, proposer, proposals } = startProposer({ metrics });
  deps.next = { kind: "accepted", index: 5, term: 1 };
  const response = proposer.request(put);
  await clock.advance(500);
  proposals.take({ index: 5, term: 1 })!.resolve("done");
  await response;
  const timedOut = assert.rejects(proposer.request(put));
  await clock.advance(timeoutMs);
  await timedOut;
  const seconds = (success: string) => metrics.etcd_server_request_duration_seconds.labels("Put", success).sum;
  assert.deepEqual([seconds("true"), seconds("false")], [0.5, timeoutMs / 1_000]);
});
