import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { MessageType, RaftError, type RaftNode, type ReceivedMessage } from "../../../raft/index.ts";
import { testMessage } from "../../../raft/testing/test-message.ts";
import type { PeerHandler, PeerTransport } from "../../peer/index.ts";
import type { RaftLoop } from "../consensus/raft-loop.ts";
import type { Cluster } from "../membership/cluster.ts";
import { noPeers } from "./no-peers.ts";
import type { PeerServices } from "./peers.ts";
import { Peers } from "./peers.ts";

/** Member 1, with a record of the calls to its raft node and its transport. */
function startPeers() {
  const events: string[] = [];
  const raft = {
    canPropose: true,
    lostEntries: false,
    step({ type }: ReceivedMessage) {
      if (raft.lostEntries) throw new RaftError("corruptState", "entries were lost");
      events.push(`step ${type}`);
    },
    reportUnreachable: (id: bigint) => void events.push(`unreachable ${id}`),
    reportSnapshot: (id: bigint, ok: boolean) => void events.push(`snapshot ${id} ${ok}`),
  };
  const members = [
    { id: 1n, peerUrls: ["http://a"] },
    { id: 2n, peerUrls: ["http://b"] },
  ];
  const transport: PeerTransport = {
    ...noPeers(),
    send: (messages) => void events.push(`send ${messages.length}`),
    sendSnapshot: (message) => void events.push(`send snapshot to ${message.to}`),
    setMember: (id, urls) => void events.push(`set ${id} ${urls.join()}`),
    activeSinceMs: (id) => (id === 2n ? 17 : undefined),
    stop: async () => void events.push("transport stopped"),
  };
  let handler: PeerHandler | undefined;
  const peers = new Peers({
    identity: { memberId: 1n, clusterId: 9n },
    raft: raft as unknown as RaftNode,
    loop: {
      poke: () => void events.push("poke"),
      run: () => void events.push("run"),
      writeUnderWay: undefined,
    } as unknown as RaftLoop,
    cluster: { latestMembers: () => members, isRemoved: () => false } as unknown as Cluster,
    clock: new ManualClock(),
    electionTimeoutMs: 1_000,
    leaderVanished() {},
    leaderDeposed() {},
    random: new SeededRandom(1),
    ownDelayMs: () => 0,
    onReport() {},
    services: { clusterVersion: () => "3.5.0" } as PeerServices,
    connect(own, given) {
      assert.deepEqual(own, { memberId: 1n, clusterId: 9n });
      handler = given;
      return transport;
    },
    receiveSnapshot: async () => void events.push("snapshot received"),
    interrupted() {},
    gone: (id) => void events.push(`gone ${id}`),
    removed: () => void events.push("removed"),
    failed: () => void events.push("failed"),
  });
  assert.ok(handler !== undefined);
  const takeEvents = (): string[] => events.splice(0);
  return { peers, handler, transport, raft, takeEvents };
}

const append = testMessage({ type: MessageType.app, from: 2n, to: 1n });

test("messages of other members are passed to the raft node, and the loop runs", () => {
  const { peers, handler, takeEvents } = startPeers();
  handler.receive(append);
  assert.deepEqual(takeEvents(), [`step ${MessageType.app}`, "run"]);
  peers.deliver(append);
  assert.deepEqual(takeEvents(), [`step ${MessageType.app}`, "run"]);
});

test("unreachable members and results of snapshots are reported to the raft node, and the loop runs", () => {
  const { handler, takeEvents } = startPeers();
  handler.unreachable(2n);
  assert.deepEqual(takeEvents(), ["unreachable 2", "poke"]);
  handler.snapshotSent(2n, false);
  assert.deepEqual(takeEvents(), ["snapshot 2 false", "poke"]);
});

test("other requests are passed to the responsible components", async () => {
  const { handler, takeEvents } = startPeers();
  await handler.receiveSnapshot(append, { format: "bolt", chunks: (async function* () {})() });
  handler.gone(2n);
  handler.removed();
  assert.deepEqual(takeEvents(), ["snapshot received", "gone 2", "removed"]);
  assert.equal(handler.clusterVersion(), "3.5.0");
});

test("this member's messages are passed to the transport, which knows the other members", () => {
  const { peers, transport, takeEvents } = startPeers();
  peers.membersChanged();
  peers.send([append, append]);
  const body = { format: "bolt" as const, sizeBytes: 0, chunks: async function* () {}, close() {} };
  peers.sendSnapshot(testMessage({ type: MessageType.snap, to: 2n }), body);
  assert.deepEqual(takeEvents(), ["set 2 http://b", "send 2", "send snapshot to 2"]);
  assert.deepEqual([peers.activeSinceMs(2n), peers.activeSinceMs(3n)], [17, undefined]);
  assert.equal(peers.queries.version, transport.queries.version);
});

test("a proposal waits for a leader", () => {
  const { peers, handler, raft, takeEvents } = startPeers();
  raft.canPropose = false;
  const entries = [{ term: 0, index: 0, type: 0, data: Buffer.from("x") }] as const;
  handler.receive(testMessage({ type: MessageType.prop, from: 2n, to: 1n, term: 0, entries }));
  peers.retryHeld();
  assert.deepEqual(takeEvents(), []);
  raft.canPropose = true;
  peers.retryHeld();
  assert.deepEqual(takeEvents(), [`step ${MessageType.prop}`, "poke"]);
});

test("a member that has lost committed entries fails, and a stopped one ignores messages", async () => {
  const broken = startPeers();
  broken.raft.lostEntries = true;
  broken.handler.receive(append);
  assert.deepEqual(broken.takeEvents(), ["failed"]);
  const { peers, handler, takeEvents } = startPeers();
  await peers.stop();
  assert.deepEqual(takeEvents(), ["transport stopped"]);
  handler.receive(append);
  assert.deepEqual(takeEvents(), []);
});
