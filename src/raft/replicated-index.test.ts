import assert from "node:assert/strict";
import { test } from "node:test";
import { LoneMember } from "./testing/small-cluster.ts";
import { MessageType } from "./types.ts";

const { appResp, heartbeat, voteResp } = MessageType;

/** Leader of three with the entries 1 to 3, which the second member has too. */
function leaderOfThree(options: object): LoneMember {
  const leader = new LoneMember(3, options);
  leader.node.campaign();
  leader.settle();
  leader.receive(2, 1, { type: voteResp });
  for (const text of ["a", "b"]) leader.node.propose(Buffer.from(text));
  leader.settle();
  leader.receive(2, 1, { type: appResp, index: 3 });
  return leader;
}

function heartbeatIndexes(leader: LoneMember): number[] {
  leader.node.tick();
  return leader.settle().flatMap(({ type, index }) => (type === heartbeat ? [index] : []));
}

test("heartbeats carry the index that the slowest member has stored", () => {
  const leader = leaderOfThree({ sendsReplicatedIndex: true });
  assert.deepEqual(heartbeatIndexes(leader), [0, 0]);
  leader.receive(3, 1, { type: appResp, index: 2 });
  assert.deepEqual(heartbeatIndexes(leader), [2, 2]);
  assert.equal(leader.node.replicatedIndex, 2);
});

test("by default heartbeats are those of etcd", () => {
  const leader = leaderOfThree({});
  leader.receive(3, 1, { type: appResp, index: 3 });
  assert.deepEqual(heartbeatIndexes(leader), [0, 0]);
});

test("a follower knows the index of the last heartbeat, also if it is lower", () => {
  const follower = new LoneMember(3);
  follower.receive(2, 1, { type: heartbeat, index: 7 });
  assert.equal(follower.node.replicatedIndex, 7);
  follower.receive(3, 2, { type: heartbeat });
  assert.equal(follower.node.replicatedIndex, 0);
});
