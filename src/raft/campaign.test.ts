import assert from "node:assert/strict";
import { test } from "node:test";
import { lowerIdFirst } from "./campaign.ts";
import { LoneMember, SmallCluster } from "./testing/small-cluster.ts";
import { MessageType } from "./types.ts";

const options = { preVote: true, checkQuorum: true };
const { preVote, preVoteResp } = MessageType;

/** Member 1 of three, in the middle of a pre-vote; its log has one entry. */
function preCandidate() {
  const member = new LoneMember(3, options, 1);
  member.node.campaign();
  member.settle();
  assert.equal(member.node.role, "preCandidate");
  const { term } = member.node;
  const send = (from: number, { context, index = 1 }: { context?: Buffer; index?: number } = {}) =>
    member.receive(from, term + 1, { type: preVote, index, logTerm: index, context });
  return { member, term, send };
}

test("of two simultaneous pre-candidates, the one with the lower id is elected in that term", () => {
  for (const order of [
    [2, 3],
    [3, 2],
  ]) {
    const cluster = new SmallCluster(3, options);
    const { term } = cluster.node(1);
    cluster.cutOff(1);
    for (const id of order) cluster.node(id).campaign();
    cluster.exchange();
    assert.deepEqual([cluster.node(2).role, cluster.node(3).role], ["leader", "follower"]);
    assert.equal(cluster.node(2).term, term + 1);
  }
});

test("when all survivors of five campaign at once, one of them is elected in that term", () => {
  const cluster = new SmallCluster(5, options);
  const { term } = cluster.node(1);
  cluster.cutOff(1);
  for (const id of [5, 3, 4, 2]) cluster.node(id).campaign();
  cluster.exchange();
  assert.equal(cluster.node(2).role, "leader");
  assert.equal(cluster.node(2).term, term + 1);
});

test("a pre-candidate keeps campaigning if the other has a higher id and will withdraw", () => {
  const { member, send } = preCandidate();
  const [response] = send(2, { context: lowerIdFirst });
  assert.equal(response?.reject, false);
  assert.equal(member.node.role, "preCandidate");
});

test("a pre-candidate withdraws for a member that does not know the rule, and leaves no trace", () => {
  const { member, term, send } = preCandidate();
  const [response] = send(2);
  assert.deepEqual([response?.type, response?.reject], [preVoteResp, false]);
  assert.deepEqual([member.node.role, member.node.leader], ["follower", 0n]);
  assert.equal(member.node.term, term);
});

test("a vote that arrives after the withdrawal does not count", () => {
  const { member, term, send } = preCandidate();
  send(2);
  assert.deepEqual(member.receive(3, term + 1, { type: preVoteResp }), []);
  assert.deepEqual([member.node.role, member.node.term], ["follower", term]);
});

test("a pre-candidate does not withdraw for a member whose pre-vote it rejects", () => {
  const { member, send } = preCandidate();
  const [response] = send(2, { index: 0 });
  assert.equal(response?.reject, true);
  assert.equal(member.node.role, "preCandidate");
});

test("after withdrawing, a member campaigns again at the next election timeout", () => {
  const { member, send } = preCandidate();
  send(2);
  const sent = member.tick(20);
  assert.equal(member.node.role, "preCandidate");
  assert.ok(sent.every(({ context }) => context?.equals(lowerIdFirst)));
});
