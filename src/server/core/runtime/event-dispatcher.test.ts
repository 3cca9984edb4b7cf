import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { type Entry, EntryType, type RaftNode } from "../../../raft/index.ts";
import type { LoadedState } from "../state-machine/load-state.ts";
import { EventDispatcher } from "./event-dispatcher.ts";

/** Member 1 of a cluster that records all notifications in order. */
function follow({ voters = [1n, 2n, 3n] as readonly bigint[] } = {}) {
  const events: string[] = [];
  const raft = {
    id: 1n,
    term: 4,
    role: "follower",
    leader: 2n,
    firstIndex: 5,
    committedIndex: 9,
    voters,
    votersOutgoing: [] as readonly bigint[],
    confState: () => ({ voters: raft.voters, learners: [8n], votersOutgoing: raft.votersOutgoing }),
    applied: (index: number) => void events.push(`raft applied ${index}`),
    applyConfChange() {
      events.push("raft changes its configuration");
      return raft.confState();
    },
    campaign: () => void events.push("campaign"),
  };
  const applier = { applied: 0, appliedTerm: 3 };
  const removed = new Set<bigint>();
  const leadership = {
    successor: undefined as bigint | undefined,
    applied: (index: number) => void events.push(`leadership applied ${index}`),
    changed: ({ role }: { readonly role: string }) => void events.push(`leadership ${role}`),
    gone: (id: bigint) => void events.push(`leadership: ${id} is gone`),
    transferLeadership: (to: bigint) => void events.push(`hand over to ${to}`),
  };
  const dispatcher = new EventDispatcher();
  dispatcher.connect({
    ownId: 1n,
    raft: raft as unknown as RaftNode,
    loop: { poke: () => void events.push("poke") },
    state: { notifyGap: () => undefined, replace: () => void events.push("state replaced") },
    cluster: {
      applyConfChange(_entry, { isNew, learners, apply }) {
        events.push(`cluster changes: ${isNew ? "new" : "known"}, learners ${learners}`);
        apply({ id: 0n, type: 0, nodeId: 3n, context: Buffer.alloc(0) });
        return [];
      },
      isRemoved: (id) => removed.has(id),
      replaceMembership: () => void events.push("membership replaced"),
    },
    applier,
    barrier: {
      applied: (index) => void events.push(`barrier applied ${index}`),
      leaderChanged: () => void events.push("barrier: another leader"),
    },
    proposals: { leaderGone: (term) => void events.push(`proposals: leader of ${term} gone`) },
    proposer: {
      retryLeaderless: () => void events.push("propose again"),
    },
    snapshots: {
      cut: () => undefined,
      applied: ({ index, term, confState }) =>
        void events.push(`snapshots applied ${index}@${term} by ${confState.voters}`),
      replaced: (index) => void events.push(`snapshots replaced ${index}`),
    },
    maintenance: {
      applied: (index) => void events.push(`upkeep applied ${index}`),
      compact: () => void events.push("compact"),
    },
    leadership,
    appliedWait: { applied: (index) => void events.push(`waiters applied ${index}`) },
    peers: {
      membersChanged: () => void events.push("peers changed"),
      retryHeld: () => void events.push("held again"),
      stats: { leaderChanged: () => undefined },
    },
    monitor: { lead: () => void events.push("care leads") },
    removal: { begin: () => void events.push("removal") },
    v2Expiry: { applied: () => void events.push("v2 keys expire") },
  });
  const heard = (): string[] => events.splice(0);
  return { dispatcher, raft, applier, leadership, removed, heard };
}

const change: Entry = { index: 7, term: 3, type: EntryType.confChange, data: Buffer.alloc(0) };

async function isResolved(promise: Promise<void>): Promise<boolean> {
  let isDone = false;
  void promise.then(() => {
    isDone = true;
  });
  await setImmediate();
  return isDone;
}

test("applied entries are reported to all components, the raft node first and the loop last", () => {
  const { dispatcher, heard } = follow();
  dispatcher.applied(6);
  assert.deepEqual(heard(), [
    "raft applied 6",
    "barrier applied 6",
    "waiters applied 6",
    "leadership applied 6",
    "upkeep applied 6",
    "v2 keys expire",
    "snapshots applied 6@3 by 1,2,3",
    "poke",
  ]);
});

test("the initial log is replayed once everything committed is applied", async () => {
  const { dispatcher } = follow();
  dispatcher.started();
  dispatcher.checkReplayed();
  dispatcher.applied(8);
  assert.equal(await isResolved(dispatcher.replayed), false);
  dispatcher.applied(9);
  assert.equal(await isResolved(dispatcher.replayed), true);
});

test("a log that is already applied counts as replayed from the start", async () => {
  const { dispatcher, applier } = follow();
  applier.applied = 9;
  dispatcher.checkReplayed();
  assert.equal(await isResolved(dispatcher.replayed), true);
});

test("a lone voter campaigns as soon as it has caught up, once", () => {
  const { dispatcher, raft, heard } = follow({ voters: [1n] });
  dispatcher.started();
  assert.equal(dispatcher.isLoneVoter, true);
  dispatcher.applied(9);
  assert.equal(heard().filter((word) => word === "campaign").length, 1);
  raft.role = "leader";
  dispatcher.applied(10);
  assert.equal(heard().includes("campaign"), false);
});

test("a voter with other voters waits for an election, also in a joint configuration", () => {
  for (const { voters, votersOutgoing } of [
    { voters: [1n, 2n], votersOutgoing: [] },
    { voters: [1n], votersOutgoing: [1n, 2n] },
    { voters: [2n], votersOutgoing: [] },
  ]) {
    const { dispatcher, raft, heard } = follow({ voters });
    raft.votersOutgoing = votersOutgoing;
    dispatcher.started();
    assert.equal(dispatcher.isLoneVoter, false);
    dispatcher.applied(9);
    assert.equal(heard().includes("campaign"), false);
  }
});

test("a configuration change is applied to the membership and the raft node, then the peers are updated", () => {
  const { dispatcher, raft, heard } = follow();
  dispatcher.started();
  heard();
  raft.voters = [1n];
  assert.deepEqual(dispatcher.confChange(change, true), []);
  assert.deepEqual(heard(), ["cluster changes: new, learners 8", "raft changes its configuration", "peers changed"]);
  assert.equal(dispatcher.isLoneVoter, true);
});

test("a change included in a snapshot does not change the raft node", () => {
  const { dispatcher, raft, heard } = follow();
  raft.firstIndex = change.index + 1;
  dispatcher.confChange(change, false);
  assert.deepEqual(heard(), ["cluster changes: known, learners 8", "peers changed"]);
});

test("a removed member stops; a leader transfers leadership before", () => {
  const { dispatcher, raft, leadership, removed, heard } = follow();
  removed.add(1n);
  leadership.successor = 3n;
  dispatcher.confChange(change, true);
  assert.deepEqual(heard().slice(2), ["peers changed", "removal"]);
  raft.role = "leader";
  dispatcher.confChange(change, true);
  assert.deepEqual(heard().slice(2), ["peers changed", "hand over to 3", "removal"]);
  leadership.successor = undefined;
  dispatcher.confChange(change, true);
  assert.deepEqual(heard().slice(2), ["peers changed", "removal"]);
});

test("a replacement state is complete before any component uses it", () => {
  const { dispatcher, heard } = follow();
  dispatcher.stateReplaced({ backend: { consistentIndex: { index: 30, term: 4 } } } as unknown as LoadedState);
  assert.deepEqual(heard(), [
    "membership replaced",
    "state replaced",
    "leadership applied 30",
    "peers changed",
    "snapshots replaced 30",
    "compact",
  ]);
});

test("a new leader monitors the others, and proposes what waited for a leader", () => {
  const { dispatcher, heard } = follow();
  dispatcher.roleChanged({ role: "leader", leader: 1n });
  assert.deepEqual(heard(), [
    "leadership leader",
    "care leads",
    "barrier: another leader",
    "propose again",
    "held again",
  ]);
});

test("proposals that wait for a leader keep waiting while there is none", () => {
  const { dispatcher, heard } = follow();
  dispatcher.roleChanged({ role: "candidate", leader: 0n });
  assert.deepEqual(heard(), ["leadership candidate"]);
  dispatcher.roleChanged({ role: "follower", leader: 3n });
  assert.deepEqual(heard(), ["leadership follower", "barrier: another leader", "propose again", "held again"]);
});

test("proposals fail when the leader's process exits, not another member's", () => {
  const { dispatcher, heard } = follow();
  dispatcher.memberGone(3n);
  assert.deepEqual(heard(), ["leadership: 3 is gone"]);
  dispatcher.memberGone(2n);
  assert.deepEqual(heard(), ["proposals: leader of 4 gone", "leadership: 2 is gone"]);
});
