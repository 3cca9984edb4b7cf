import assert from "node:assert/strict";
import { test } from "node:test";
import { messageFrom } from "./outbox.ts";
import { emptyHardState } from "./persisted-state.ts";
import { RaftNode } from "./raft-node.ts";
import { EntryType, emptyConfState, emptyData, MessageType } from "./types.ts";

/** One of three voters, in term 5. Its only entry is of `lastTerm`. */
function create(id: bigint, { lastTerm, lossTerm }: { lastTerm: number; lossTerm: number }): RaftNode {
  return new RaftNode(
    { id, random: { below: () => 0 }, preVote: false, lossTerm, dataAfterLoss: Buffer.from("raise") },
    {
      hardState: { ...emptyHardState, term: 5 },
      confState: { ...emptyConfState, voters: [1n, 2n, 3n] },
      snapshot: undefined,
      entries: [{ term: lastTerm, index: 1, type: EntryType.normal, data: emptyData }],
      applied: 0,
    },
  );
}

/** Returns the data of the new leader's first entry. */
function elect(candidate: RaftNode, voter: RaftNode): string {
  candidate.campaign();
  for (const [from, to] of [
    [candidate, voter],
    [voter, candidate],
  ] as const) {
    while (from.hasReady()) {
      const ready = from.ready();
      from.persisted(ready);
      for (const message of [...ready.messages, ...ready.messagesBeforeSync])
        if (message.to === to.id) to.step(message);
    }
  }
  assert.equal(candidate.role, "leader");
  return `${candidate.entries(2, 3, 100)[0]!.data}`;
}

const intact = { lastTerm: 4, lossTerm: 0 };
const lossy = { lastTerm: 4, lossTerm: 5 };

test("the first leader after a loss marks it, whether the leader or one of its voters has accepted it", () => {
  assert.equal(elect(create(1n, lossy), create(2n, intact)), "raise");
  assert.equal(elect(create(1n, intact), create(2n, lossy)), "raise");
});

test("no other leader does", () => {
  assert.equal(elect(create(1n, intact), create(2n, intact)), "");
  assert.equal(elect(create(1n, { lastTerm: 5, lossTerm: 5 }), create(2n, lossy)), "");
});

test("a vote of upstream etcd reports no loss", () => {
  const candidate = create(1n, intact);
  candidate.campaign();
  candidate.step(messageFrom({ type: MessageType.voteResp, to: 1n }, 2n, 6));
  assert.equal(candidate.entries(2, 3, 100)[0]!.data.length, 0);
});
