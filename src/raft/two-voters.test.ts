// A leader of two voters syncs the commit index of a configuration change before any member can learn of it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeConfChange, parseConfChange } from "./testing/conf-change-text.ts";
import { LoneMember } from "./testing/small-cluster.ts";
import { testMessage } from "./testing/test-message.ts";
import { MessageType } from "./types.ts";

const { appResp, voteResp } = MessageType;

/** A leader in term 1, whose first, empty entry is committed. */
function leaderOf(voters: number): LoneMember {
  const leader = new LoneMember(voters);
  leader.node.campaign();
  leader.settle();
  leader.receive(2, 1, { type: voteResp });
  leader.receive(2, 1, { type: appResp, index: 1 });
  return leader;
}

function proposeRemoval(leader: LoneMember): void {
  leader.node.proposeConfChange(parseConfChange("v1 remove 2"), encodeConfChange("v1 remove 2"));
  leader.settle();
}

/** Member 2 acknowledges the last entry. Returns the next Ready, whose write stays in flight. */
function acknowledge({ node, member }: LoneMember) {
  node.step(testMessage({ type: appResp, from: 2n, to: 1n, term: node.status().term, index: node.lastIndex }));
  return member.takeReady();
}

test("a removal is neither sent nor applied until its commit index is synced", () => {
  const leader = leaderOf(2);
  proposeRemoval(leader);
  const ready = acknowledge(leader);
  assert.deepEqual([ready.hardState?.commit, ready.mustSync], [2, true]);
  leader.node.tick();
  const meanwhile = leader.member.takeReady();
  assert.deepEqual(
    [...ready.messagesBeforeSync, ...meanwhile.messagesBeforeSync].map(({ type, commit }) => [type, commit]),
    [[MessageType.heartbeat, 1]],
  );
  assert.deepEqual([...ready.committed, ...meanwhile.committed], []);
  assert.equal(leader.settle().at(-1)?.commit, 2);
  assert.deepEqual(leader.node.confState().voters, [1n]);
});

test("after a crash that follows the sync, the remaining member leads alone", () => {
  const leader = leaderOf(2);
  proposeRemoval(leader);
  acknowledge(leader);
  leader.member.finishWrite();
  leader.member.restart();
  leader.settle();
  leader.node.campaign();
  assert.equal(leader.node.status().role, "leader");
});

test("a new leader syncs the commit index of a removal from an earlier term", () => {
  const leader = leaderOf(2);
  proposeRemoval(leader);
  leader.member.restart();
  leader.node.campaign();
  leader.settle();
  leader.receive(2, 2, { type: voteResp });
  const ready = acknowledge(leader);
  assert.deepEqual([ready.hardState?.commit, ready.mustSync, leader.node.committedIndex], [3, true, 1]);
  leader.settle();
  assert.deepEqual(leader.node.confState().voters, [1n]);
});

test("a write, and a removal from three voters, are committed without a sync", () => {
  const [ofTwo, ofThree] = [leaderOf(2), leaderOf(3)];
  ofTwo.node.propose(Buffer.from("a"));
  ofTwo.settle();
  proposeRemoval(ofThree);
  for (const leader of [ofTwo, ofThree]) {
    const { committed, mustSync } = acknowledge(leader);
    assert.deepEqual([committed.map(({ index }) => index), mustSync], [[2], false]);
  }
});
