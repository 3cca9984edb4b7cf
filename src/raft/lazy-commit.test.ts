// With `lazyCommit` a leader does not send a new commit index to every follower at once. These tests cover which
// followers receive it, and when.

import assert from "node:assert/strict";
import { test } from "node:test";
import { LoneMember } from "./testing/small-cluster.ts";
import { ConfChangeType, type Entry, type Message, MessageType } from "./types.ts";

const { app, appResp, prop, readIndex, voteResp } = MessageType;

function entry(text: string): Entry {
  return { term: 0, index: 0, type: 0, data: Buffer.from(text) };
}

/** The messages that carry only a commit index, as (receiver, commit index). */
function commitOnlyMessages(messages: readonly Message[]): [bigint, number][] {
  return messages
    .filter(({ type, entries }) => type === app && entries.length === 0)
    .map(({ to, commit }) => [to, commit]);
}

function commitsSent(messages: readonly Message[], type: MessageType): [bigint, number][] {
  return messages.filter((m) => m.type === type).map(({ to, commit }) => [to, commit]);
}

/** Leader of three in term 1. Its first, empty entry is committed, and the followers know that. */
function leaderOfThree(options = {}): LoneMember {
  const leader = new LoneMember(3, { lazyCommit: true, ...options });
  leader.node.campaign();
  leader.settle();
  leader.receive(2, 1, { type: voteResp });
  acknowledge(leader, 1);
  leader.node.sendCommit();
  leader.settle();
  return leader;
}

/** Both followers have stored the log up to `index`. Returns what the leader sends in response. */
function acknowledge(leader: LoneMember, index: number): Message[] {
  const messages = [2, 3].flatMap((id) => leader.receive(id, 1, { type: appResp, index }));
  assert.equal(leader.node.committedIndex, index);
  return messages;
}

function propose(leader: LoneMember, text: string): Message[] {
  leader.node.propose(Buffer.from(text));
  return leader.settle();
}

test("a commit index that nobody waits for is piggybacked on the next append", () => {
  const leader = leaderOfThree();
  propose(leader, "a");
  assert.deepEqual(acknowledge(leader, 2), []);
  assert.equal(leader.node.owesCommit, true);
  assert.deepEqual(commitsSent(propose(leader, "b"), app), [
    [2n, 2],
    [3n, 2],
  ]);
  assert.equal(leader.node.owesCommit, false);
});

test("sendCommit sends the commit index on its own, once", () => {
  const leader = leaderOfThree();
  propose(leader, "a");
  acknowledge(leader, 2);
  leader.node.sendCommit();
  assert.deepEqual(commitOnlyMessages(leader.settle()), [
    [2n, 2],
    [3n, 2],
  ]);
  assert.equal(leader.node.owesCommit, false);
  leader.node.sendCommit();
  assert.deepEqual(leader.settle(), []);
});

test("a heartbeat still carries the commit index", () => {
  const leader = leaderOfThree();
  propose(leader, "a");
  acknowledge(leader, 2);
  assert.deepEqual(commitsSent(leader.tick(1), MessageType.heartbeat), [
    [2n, 2],
    [3n, 2],
  ]);
  leader.node.sendCommit();
  assert.deepEqual(leader.settle(), []);
});

test("a follower learns at once that its own proposal is committed, and no other follower does", () => {
  const leader = leaderOfThree();
  leader.receive(3, 0, { type: prop, entries: [entry("a")] });
  assert.deepEqual(commitOnlyMessages(acknowledge(leader, 2)), [[3n, 2]]);
  assert.equal(leader.node.owesCommit, true, "the other one has not been told yet");
  propose(leader, "b");
  assert.deepEqual(acknowledge(leader, 3), [], "it no longer waits");
});

test("a follower with two proposals learns of the first commit before the second", () => {
  const leader = leaderOfThree();
  leader.receive(3, 0, { type: prop, entries: [entry("a")] });
  leader.receive(3, 0, { type: prop, entries: [entry("b")] });
  assert.deepEqual(commitOnlyMessages(acknowledge(leader, 2)), [[3n, 2]]);
  assert.deepEqual(commitOnlyMessages(acknowledge(leader, 3)), [[3n, 3]]);
});

test("a follower that gets a read index learns at once that it is committed", () => {
  const leader = leaderOfThree();
  propose(leader, "a");
  // Member 2, whose read it is, has not stored the entry yet.
  leader.receive(3, 1, { type: appResp, index: 2 });
  const answered = leader.receive(2, 0, { type: readIndex, entries: [entry("r")] });
  assert.deepEqual(
    answered.filter(({ type }) => type === MessageType.readIndexResp).map(({ to, index }) => [to, index]),
    [[2n, 2]],
  );
  assert.deepEqual(commitOnlyMessages(answered), [[2n, 2]]);
});

test("all followers learn at once that a configuration change is committed", () => {
  const leader = leaderOfThree();
  const change = { type: ConfChangeType.removeNode, nodeId: 3n, id: 1n, context: undefined };
  leader.node.proposeConfChange(change, Buffer.from("v1 remove 3"));
  leader.settle();
  const messages = leader.receive(2, 1, { type: appResp, index: 2 });
  assert.deepEqual(commitOnlyMessages(messages), [
    [2n, 2],
    [3n, 2],
  ]);
});

test("a paused follower is owed no commit index until it can be sent one", () => {
  const leader = leaderOfThree({ inflightMessagesMax: 1 });
  propose(leader, "a");
  propose(leader, "b");
  leader.receive(2, 1, { type: appResp, index: 2 });
  leader.receive(2, 1, { type: appResp, index: 3 });
  assert.equal(leader.node.committedIndex, 3);
  leader.node.sendCommit();
  assert.deepEqual(commitOnlyMessages(leader.settle()), [[2n, 3]], "member 3 has an append to answer first");
  assert.equal(leader.node.owesCommit, false);
  assert.deepEqual(commitsSent(leader.receive(3, 1, { type: appResp, index: 2 }), app), [[3n, 3]]);
});

test("a deposed leader owes no commit index", () => {
  const leader = leaderOfThree();
  propose(leader, "a");
  acknowledge(leader, 2);
  assert.equal(leader.node.owesCommit, true);
  leader.receive(2, 2, { type: MessageType.heartbeat });
  assert.equal(leader.node.owesCommit, false);
  leader.node.sendCommit();
  assert.deepEqual(leader.settle(), []);
});

test("without the option all followers learn a commit index at once", () => {
  const leader = leaderOfThree({ lazyCommit: false });
  propose(leader, "a");
  assert.deepEqual(commitOnlyMessages(acknowledge(leader, 2)), [
    [2n, 2],
    [3n, 2],
  ]);
  assert.equal(leader.node.owesCommit, false);
});
