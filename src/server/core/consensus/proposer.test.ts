import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { ProposeResult, RaftNode, Role } from "../../../raft/index.ts";
import { etcdserverpb, raftpb } from "../../../wire/protobuf/index.ts";
import { applyLagEntriesMax } from "../options/limits.ts";
import { Proposals } from "./proposals.ts";
import { Proposer } from "./proposer.ts";
import type { RaftLoop } from "./raft-loop.ts";
import { RequestIds } from "./request-id.ts";

const timeoutMs = 7_000;
const put = { put: etcdserverpb.PutRequest.create({ key: Buffer.from("k") }) };
const noLeader: ProposeResult = { kind: "dropped", reason: "noLeader" };

function startProposer() {
  const clock = new ManualClock();
  const proposals = new Proposals({
    clock,
    timeoutError: () => etcdError("Timeout"),
    lost: (proposal) => proposer.lost(proposal),
  });
  const world = {
    clock,
    proposals,
    next: noLeader as ProposeResult,
    committed: 0,
    trouble: undefined as string | undefined,
    proposed: [] as Buffer[],
    failures: [] as unknown[],
    role: "follower" as Role,
  };
  const raft = {
    get role() {
      return world.role;
    },
    get committedIndex() {
      return world.committed;
    },
    propose(data: Buffer) {
      world.proposed.push(data);
      return world.next;
    },
    proposeConfChange(_change: unknown, data: Buffer) {
      world.proposed.push(data);
      return world.next;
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
    isKnownToAll: () => true,
    diskTrouble: () => world.trouble,
    applied: () => 0,
    failed: (error) => world.failures.push(error),
  });
  return { ...world, world, raft, proposer };
}

const refusedWith = (text: string) => ({ message: `etcdserver: ${text}` });

test("a request in the log is answered by the entry at its index", async () => {
  const { world, proposer, proposals } = startProposer();
  world.next = { kind: "accepted", index: 5, term: 1 };
  const answer = proposer.request(put);
  proposals.take({ index: 5, term: 1 })!.resolve("done");
  assert.equal(await answer, "done");
});

test("an exception in the consensus core stops the member, not only the request", async () => {
  const { raft, proposer, failures } = startProposer();
  const broken = new Error("broken");
  raft.propose = () => {
    throw broken;
  };
  await assert.rejects(proposer.request(put), broken);
  assert.deepEqual(failures, [broken]);
});

test("a request larger than the limit is refused and not proposed", async () => {
  const { proposer, proposed } = startProposer();
  const request = etcdserverpb.PutRequest.create({ value: Buffer.alloc(1_001) });
  await assert.rejects(proposer.request({ put: request }), refusedWith("request is too large"));
  assert.equal(proposed.length, 0);
});

test("a request waits for a leader, and is proposed again when there is one", async () => {
  const { world, proposer, proposals, proposed } = startProposer();
  const answer = proposer.request(put);
  world.next = { kind: "accepted", index: 1, term: 1 };
  proposer.retryLeaderless();
  assert.equal(proposed.length, 2);
  proposals.take({ index: 1, term: 1 })!.resolve("done");
  assert.equal(await answer, "done");
  assert.equal(proposals.failed, 0);
});

test("a change of configuration waits for the one before it", async () => {
  const { world, proposer, proposals, proposed } = startProposer();
  world.next = { kind: "dropped", reason: "confChangePending" };
  const answer = proposer.confChange((id) => raftpb.ConfChange.create({ id, nodeId: 7n }));
  world.next = { kind: "accepted", index: 1, term: 1 };
  proposer.retryLeaderless();
  assert.equal(proposed.length, 2);
  proposals.take({ index: 1, term: 1 })!.resolve("done");
  assert.equal(await answer, "done");
});

test("a request that finds no leader in time fails and is counted", async () => {
  const { clock, proposer, proposals } = startProposer();
  const answer = assert.rejects(proposer.request(put), { message: "context deadline exceeded" });
  await clock.advance(timeoutMs);
  await answer;
  assert.equal(proposals.failed, 1);
});

test("a request sent to the leader is only answered by the entry with its id", async () => {
  const { world, proposer, proposals, proposed } = startProposer();
  world.next = { kind: "forwarded", to: 2n };
  const answer = proposer.request(put);
  const { header } = etcdserverpb.InternalRaftRequest.decode(proposed[0]!);
  assert.equal(proposals.takeForwarded(header!.id + 1n), undefined);
  proposals.takeForwarded(header!.id)!.resolve("done");
  assert.equal(await answer, "done");
});

test("a request with an unknown outcome is never proposed again", async () => {
  const { world, clock, proposer, proposed } = startProposer();
  world.next = { kind: "forwarded", to: 2n };
  const answer = assert.rejects(proposer.request(put), refusedWith("request timed out"));
  proposer.retryLeaderless();
  await clock.advance(timeoutMs + 250);
  await answer;
  assert.equal(proposed.length, 1);
});

test("a request is proposed again once another entry is committed in its place", async () => {
  const { world, clock, proposer, proposals, proposed } = startProposer();
  world.next = { kind: "accepted", index: 5, term: 1 };
  const answer = proposer.request(put);
  world.next = { kind: "accepted", index: 6, term: 3 };
  assert.equal(proposals.take({ index: 5, term: 2 }), undefined);
  await clock.yield();
  assert.equal(proposed.length, 2);
  assert.equal(proposed[0], proposed[1]);
  proposals.take({ index: 6, term: 3 })!.resolve("done");
  assert.equal(await answer, "done");
});

test("while the disk is full nothing is proposed", async () => {
  const { world, proposer, proposed } = startProposer();
  world.trouble = "the disk is full";
  await assert.rejects(proposer.request(put), refusedWith("mvcc: database space exceeded"));
  assert.equal(proposed.length, 0);
});

test("a leader that is far behind in applying refuses requests", async () => {
  const { world, proposer } = startProposer();
  world.role = "leader";
  world.committed = applyLagEntriesMax + 1;
  await assert.rejects(proposer.request(put), refusedWith("too many requests"));
});

test("a stop fails waiting requests and refuses new ones", async () => {
  const { world, proposer } = startProposer();
  world.next = { kind: "accepted", index: 1, term: 1 };
  const answer = assert.rejects(proposer.request(put), refusedWith("server stopped"));
  proposer.stop();
  await answer;
  await assert.rejects(proposer.request(put), refusedWith("server stopped"));
});

test("a leader's own decisions only enter its own log", async () => {
  const { world, clock, proposer, proposals, proposed } = startProposer();
  world.next = { kind: "forwarded", to: 2n };
  await assert.rejects(proposer.requestAsLeader(put), refusedWith("not leader"));
  assert.equal(proposed.length, 0);
  world.role = "leader";
  world.next = { kind: "accepted", index: 5, term: 1 };
  const answer = assert.rejects(proposer.requestAsLeader(put), refusedWith("not leader"));
  assert.equal(proposed.length, 1);
  world.role = "follower";
  assert.equal(proposals.take({ index: 5, term: 2 }), undefined);
  await clock.yield();
  await answer;
  assert.equal(proposed.length, 1);
});

test("a leader's decision is not postponed, and not carried over to its next term", async () => {
  const { world, clock, proposer, proposals, proposed } = startProposer();
  world.role = "leader";
  world.next = { kind: "dropped", reason: "transferring" };
  await assert.rejects(proposer.requestAsLeader(put), refusedWith("not leader"));
  world.next = { kind: "accepted", index: 5, term: 1 };
  const answer = assert.rejects(proposer.requestAsLeader(put), refusedWith("not leader"));
  proposals.take({ index: 5, term: 3 });
  await clock.yield();
  await answer;
  assert.equal(proposed.length, 2);
});

test("a follower that is behind in applying still accepts requests, as the leader may not be", async () => {
  const { world, proposer, proposed } = startProposer();
  world.committed = applyLagEntriesMax + 1;
  world.next = { kind: "forwarded", to: 2n };
  const answer = proposer.request(put);
  assert.equal(proposed.length, 1);
  proposer.stop();
  await assert.rejects(answer, refusedWith("server stopped"));
});
