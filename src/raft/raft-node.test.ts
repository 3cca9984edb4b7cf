import assert from "node:assert/strict";
import { test } from "node:test";
import { RaftError } from "./errors.ts";
import { messageFrom } from "./outbox.ts";
import { emptyHardState, type PersistedState } from "./persisted-state.ts";
import { RaftNode } from "./raft-node.ts";
import { LoneMember } from "./testing/small-cluster.ts";
import { type Entry, emptyConfState, MessageType, type MessageType as Type } from "./types.ts";

const options = { id: 1n, random: { below: () => 0 } };
const nothing: PersistedState = {
  hardState: emptyHardState,
  confState: { ...emptyConfState, voters: [1n] },
  snapshot: undefined,
  entries: [],
  applied: 0,
};

function entry(term: number, index: number, text = ""): Entry {
  return { term, index, type: 0, data: Buffer.from(text) };
}

/** Carries out a Ready at once. */
function drain(node: RaftNode): void {
  while (node.hasReady()) {
    const ready = node.ready();
    if (ready.hardState || ready.snapshot || ready.entries.length > 0) node.persisted(ready);
    const last = ready.committed.at(-1);
    if (last !== undefined) node.applied(last.index);
  }
}

function soleLeader(): RaftNode {
  const node = new RaftNode(options, nothing);
  node.campaign();
  drain(node);
  return node;
}

test("proposals made during a write share the next one", () => {
  const node = soleLeader();
  node.propose(Buffer.from("a"));
  const first = node.ready();
  node.propose(Buffer.from("b"));
  node.propose(Buffer.from("c"));
  assert.equal(node.hasReady(), false, "there is nothing to do before the write is durable");
  node.persisted(first);
  const second = node.ready();
  assert.deepEqual(
    second.committed.map(({ index }) => index),
    [2],
  );
  assert.deepEqual(
    second.entries.map(({ index }) => index),
    [3, 4],
  );
  assert.equal(second.mustSync, true);
});

test("only the write in flight can be reported as durable", () => {
  const node = soleLeader();
  node.propose(Buffer.from("a"));
  const ready = node.ready();
  const idle = node.ready();
  assert.throws(() => node.persisted(idle), { name: "InvariantError" });
  node.persisted(ready);
  assert.throws(() => node.persisted(ready), { name: "InvariantError" });
});

test("a new commit index alone is written at the next tick, without a sync", () => {
  const node = soleLeader();
  node.propose(Buffer.from("a"));
  drain(node);
  assert.equal(node.hasReady(), false);
  node.tick();
  const ready = node.ready();
  assert.deepEqual([ready.hardState?.commit, ready.mustSync], [2, false]);
});

test("a restart applies only entries after the state machine's own index", () => {
  const node = new RaftNode(options, {
    ...nothing,
    hardState: { term: 1, vote: 1n, commit: 3 },
    entries: [entry(1, 1), entry(1, 2), entry(1, 3), entry(1, 4)],
    applied: 2,
  });
  assert.deepEqual(
    node.ready().committed.map(({ index }) => index),
    [3],
  );
});

test("inconsistent persisted state is rejected", () => {
  for (const wrong of [
    { hardState: { term: 1, vote: 0n, commit: 3 }, entries: [entry(1, 1)] },
    { hardState: { term: 1, vote: 0n, commit: 0 }, entries: [entry(1, 2)] },
    { hardState: { term: 1, vote: 0n, commit: 0 }, entries: [entry(2, 1)] },
    { hardState: { term: 2, vote: 0n, commit: 0 }, entries: [entry(2, 1), entry(1, 2)] },
    { applied: 1 },
  ]) {
    assert.throws(
      () => new RaftNode(options, { ...nothing, ...wrong }),
      (error) => error instanceof RaftError && error.code === "corruptState",
    );
  }
});

test("malformed and local messages of a peer are dropped", () => {
  const lone = new LoneMember(3);
  const { hup, beat, checkQuorum, unreachable, snapStatus, snap, app, vote } = MessageType;
  for (const type of [hup, beat, checkQuorum, unreachable, snapStatus, snap, 99 as Type]) {
    assert.deepEqual(lone.receive(2, 5, { type }), []);
  }
  assert.deepEqual(lone.receive(2, 0, { type: vote }), [], "a vote request without a term");
  for (const entries of [[entry(1, 2)], [entry(1, 1), entry(1, 3)], [entry(9, 1)]]) {
    assert.deepEqual(lone.receive(2, 5, { type: app, entries }), []);
  }
  assert.deepEqual([lone.node.term, lone.node.lastIndex], [0, 0]);
});

test("absent data in a received message is empty data", () => {
  const lone = new LoneMember(3);
  const received = messageFrom({ type: MessageType.app, to: 1n }, 2n, 1);
  lone.node.step({ ...received, entries: [{ term: 1, index: 1, type: 0, data: undefined }] });
  assert.equal(lone.node.entries(1, 2, 100)[0]?.data.length, 0);
});

const isConflict = (error: unknown): boolean => error instanceof RaftError && error.code === "committedConflict";

test("no message of a leader can replace committed entries", () => {
  const lone = new LoneMember(3);
  const entries = [entry(1, 1, "a"), entry(1, 2, "b")];
  lone.receive(2, 1, { type: MessageType.app, entries, commit: 2 });
  for (const [index, logTerm] of [
    [0, 0],
    [1, 1],
  ] as const) {
    const other = [entry(3, index + 1, "x"), entry(3, index + 2, "y")];
    lone.receive(3, 3, { type: MessageType.app, index, logTerm, entries: other });
  }
  const conflicting = { type: MessageType.app, index: 2, logTerm: 2, entries: [entry(3, 3, "x")] };
  assert.throws(() => lone.receive(3, 3, conflicting), isConflict);
  assert.deepEqual([lone.node.termOf(1), lone.node.termOf(2), lone.node.lastIndex], [1, 1, 2]);
});

test("a member that has lost acknowledged entries stops", () => {
  const lone = new LoneMember(3);
  assert.throws(
    () => lone.receive(2, 1, { type: MessageType.heartbeat, commit: 4 }),
    (error) => error instanceof RaftError && error.code === "commitBeyondLog",
  );
});

/** A follower that has committed the entries 1 to 3 of term 1, and has an uncommitted fourth. */
function followerWithCommit(): LoneMember {
  const lone = new LoneMember(3);
  const entries = [1, 2, 3, 4].map((index) => entry(1, index, "a"));
  lone.receive(2, 1, { type: MessageType.app, entries, commit: 3 });
  return lone;
}

test("a leader with another entry at the commit index is fatal, but not one that differs only after it", () => {
  const lone = followerWithCommit();
  assert.equal(lone.receive(3, 2, { type: MessageType.app, index: 4, logTerm: 2 })[0]!.reject, true);
  assert.equal(lone.receive(3, 2, { type: MessageType.app, index: 1, logTerm: 1 })[0]!.index, 3);
  assert.equal(lone.receive(3, 2, { type: MessageType.app, index: 3, logTerm: 1 })[0]!.reject, false);
  assert.throws(() => lone.receive(3, 3, { type: MessageType.app, index: 3, logTerm: 3 }), isConflict);
});

test("a leader tells a follower once that it has acknowledged an index beyond the leader's log, which is fatal", () => {
  const leader = new LoneMember(3);
  leader.node.campaign();
  leader.receive(2, 1, { type: MessageType.voteResp });
  leader.receive(2, 1, { type: MessageType.appResp, index: 1 });
  leader.receive(3, 1, { type: MessageType.appResp, index: 3 });
  const listTold = () =>
    leader.tick(1).flatMap(({ type, reject, to }) => (type === MessageType.heartbeat && reject ? to : []));
  assert.deepEqual([listTold(), listTold()], [[3n], []]);
  assert.throws(() => followerWithCommit().receive(2, 1, { type: MessageType.heartbeat, reject: true }), isConflict);
});

test("a snapshot is fatal only if the leader had a later term at or before the commit index", () => {
  const metadata = { index: 9, term: 3, confState: followerWithCommit().node.confState() };
  const receive = (lone: LoneMember, ...entries: ReturnType<typeof entry>[]) =>
    lone.node.step({
      ...messageFrom({ type: MessageType.snap, to: 1n, entries }, 3n, 3),
      snapshot: { data: Buffer.alloc(0), metadata },
    });
  for (const index of [1, 3]) {
    const lone = followerWithCommit();
    assert.throws(() => receive(lone, entry(2, index, ""), entry(3, 8, "")), isConflict);
    assert.deepEqual([lone.node.firstIndex, lone.node.lastIndex], [1, 4]);
  }
  // The fourth entry is not committed, so the leader may have another.
  for (const entries of [[], [entry(1, 1, ""), entry(2, 4, "")], [entry(1, 3, ""), entry(3, 8, "")]]) {
    for (const lone of [followerWithCommit(), new LoneMember(3)]) {
      receive(lone, ...entries);
      assert.equal(lone.node.firstIndex, 10);
    }
  }
});

test("the log is compacted only up to the recorded snapshot", () => {
  const node = soleLeader();
  node.propose(Buffer.from("a"));
  drain(node);
  assert.throws(() => node.compact(2), { name: "InvariantError" });
  const metadata = { index: 2, term: 1, confState: node.confState() };
  node.recordSnapshot({ data: Buffer.from("state"), metadata });
  node.compact(2);
  assert.deepEqual([node.firstIndex, node.lastIndex, node.termOf(2)], [3, 2, 1]);
});

test("the cost of a proposal does not depend on the length of the log", () => {
  const node = soleLeader();
  for (let i = 0; i < 50_000; i++) node.propose(Buffer.alloc(0));
  const ready = node.ready();
  assert.equal(ready.entries.length, 50_000);
  node.persisted(ready);
  assert.equal(node.committedIndex, 50_001);
});

test("reads of a sole voter are served at once, after its first commit", () => {
  const node = new RaftNode(options, nothing);
  assert.equal(node.readIndex(Buffer.from("early")), "dropped");
  node.campaign();
  assert.equal(node.readIndex(Buffer.from("first")), "queued");
  const ready = node.ready();
  assert.deepEqual(ready.readStates, []);
  node.persisted(ready);
  const [first] = node.ready().readStates;
  assert.deepEqual([first?.index, first?.context.toString()], [1, "first"]);
  node.readIndex(Buffer.from("second"));
  assert.equal(node.ready().readStates.length, 1);
});

test("a learner forgets a leader that is silent for an election timeout, and no other", () => {
  const confState = { ...nothing.confState, voters: [2n], learners: [1n] };
  const node = new RaftNode({ ...options, electionTicks: 10, random: { below: () => 0 } }, { ...nothing, confState });
  for (let round = 0; round < 3; round++) {
    node.step(messageFrom({ type: MessageType.heartbeat, to: 1n }, 2n, 1));
    for (let ticks = 0; ticks < 9; ticks++) node.tick();
    assert.equal(node.leader, 2n);
  }
  node.tick();
  assert.deepEqual([node.leader, node.role, node.term], [0n, "follower", 1]);
});
