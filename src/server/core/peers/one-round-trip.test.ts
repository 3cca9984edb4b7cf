// The conditions of decision 0045, on real raft nodes whose messages the test delivers one by one.
import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { ConfChangeType, type Message, MessageType, messageFrom } from "../../../raft/index.ts";
import { SmallCluster } from "../../../raft/testing/small-cluster.ts";
import { StreamedRenewals } from "./streamed-renewals.ts";

function startCluster(voters: number): SmallCluster {
  const cluster = new SmallCluster(voters);
  cluster.campaign(1);
  return cluster;
}

function depose(cluster: SmallCluster): void {
  cluster.cutOff(1);
  cluster.campaign(3);
  cluster.propose(3, "newer");
}

/** No heartbeat is delivered, so only the shortcut can confirm a renewal. */
function connect(cluster: SmallCluster, id: number, seed = id) {
  const sent: Message[] = [];
  const renewals = new StreamedRenewals({
    raft: cluster.node(id),
    random: new SeededRandom(seed),
    renewHere: async (ids, index) => (index === undefined ? Promise.reject() : [...ids]),
    send: (message) => void sent.push(message),
  });
  const serve = async (request: Message): Promise<Message> => {
    renewals.receive(request);
    while (sent.length === 0) await Promise.resolve();
    return sent.pop()!;
  };
  return { renewals, sent, serve };
}

/** Whether a read and a renewal of member 2 succeed, if they reach member 1 after `meanwhile`. */
async function request(
  cluster: SmallCluster,
  meanwhile: (cluster: SmallCluster) => void = () => {},
): Promise<boolean[]> {
  const [leader, follower] = [connect(cluster, 1), connect(cluster, 2)];
  const renewed = follower.renewals.renew(1n, [7n])!;
  cluster.node(2).readIndex(Buffer.from("r"));
  const [read] = cluster.node(2).ready().messagesBeforeSync;
  meanwhile(cluster);
  assert.equal(cluster.node(1).role, "leader");
  cluster.node(1).step(read!);
  for (const message of cluster.node(1).hasReady() ? cluster.node(1).ready().messagesBeforeSync : []) {
    if (message.type === MessageType.readIndexResp) cluster.node(2).step(message);
  }
  follower.renewals.receive(await leader.serve(follower.sent[0]!));
  return [
    cluster.node(2).hasReady() && cluster.node(2).ready().readStates.length > 0,
    await renewed.then(Boolean, () => false),
  ];
}

test("the leader and the requester suffice among two or three voters only", async () => {
  for (const voters of [2, 3, 4, 5]) assert.deepEqual(await request(startCluster(voters)), [voters <= 3, voters <= 3]);
});

test("a learner, a removed member and a removed leader do not count, and a new voter does", async () => {
  const { addLearnerNode, addNode, removeNode } = ConfChangeType;
  const changes = [
    [addLearnerNode, 2n],
    [removeNode, 2n],
    [removeNode, 1n],
    [addNode, 4n],
  ] as const;
  for (const [type, nodeId] of changes) {
    const change = (cluster: SmallCluster) =>
      cluster.node(1).applyConfChange({ id: 0n, type, nodeId, context: Buffer.alloc(0) });
    assert.deepEqual(await request(startCluster(3), change), [false, false]);
  }
});

test("the response of a deposed leader confirms nothing", async () => {
  assert.deepEqual(await request(startCluster(3), depose), [false, false]);
});

test("a leader confirms nothing before the first commit of its term", async () => {
  const reelect = (cluster: SmallCluster): void => {
    cluster.campaign(3);
    const node = cluster.node(1);
    node.campaign();
    cluster.members[0]!.settle();
    node.step(messageFrom({ type: MessageType.voteResp, to: 1n }, 3n, node.term));
    cluster.members[0]!.settle();
  };
  assert.deepEqual(await request(startCluster(3), reelect), [false, false]);
});

test("a follower's read confirms no other one, and a leader's own request that returns to it needs heartbeats", () => {
  const node = startCluster(3).node(1);
  const entries = [{ term: 0, index: 0, type: 0, data: Buffer.from("r") }] as const;
  node.readIndex(Buffer.from("own"));
  for (const from of [1n, 2n, 2n]) node.step(messageFrom({ type: MessageType.readIndex, to: 1n, entries }, from, 0));
  assert.deepEqual(node.ready().readStates, []);
});

test("a renewal's response has the term of the renewal", async () => {
  const cluster = startCluster(3);
  const [leader, follower] = [connect(cluster, 1), connect(cluster, 2)];
  const renewed = follower.renewals.renew(1n, [7n])!;
  depose(cluster);
  const response = leader.serve(follower.sent[0]!);
  cluster.cutOff();
  cluster.tick(3);
  assert.equal(cluster.node(1).term, cluster.node(2).term);
  follower.renewals.receive(await response);
  await assert.rejects(renewed, /not leader/);
});

test("an old response settles no later renewal, also after a restart, and silence leads to HTTP for a while", async () => {
  const cluster = startCluster(3);
  const [leader, follower, restarted] = [connect(cluster, 1), connect(cluster, 2), connect(cluster, 2, 9)];
  const first = follower.renewals.renew(1n, [7n]);
  const response = await leader.serve(follower.sent[0]!);
  follower.renewals.receive(response);
  assert.deepEqual(await first, [7n]);
  for (const { renewals } of [follower, restarted]) {
    const later = renewals.renew(1n, [7n]);
    renewals.receive(response);
    for (let n = 0; n < 4; n++) renewals.tick();
    assert.deepEqual([await later, renewals.renew(1n, [7n])], [undefined, undefined]);
    for (let n = 0; n < 100; n++) renewals.tick();
    assert.ok(renewals.renew(1n, [7n]) instanceof Promise);
  }
});
