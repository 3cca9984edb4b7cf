import assert from "node:assert/strict";
import { test } from "node:test";
import { type Entry, EntryType } from "../../../raft/index.ts";
import { type ClusterMember, type ConfigurationChange, encodeConfChange } from "../../../store/membership/index.ts";
import { raftpb } from "../../../wire/protobuf/index.ts";
import { applyChanges, formatVoters } from "./known-members.ts";

function member(id: bigint, isLearner = false): ClusterMember {
  return { id, isLearner, name: "", peerUrls: [`http://m${id}:2380`], clientUrls: [] };
}

/** The change has index 5, in a cluster of voters 1 and 2 and learner 3. */
function votersAfter(change: ConfigurationChange, commit: number): [voters: string, isChanging: boolean] {
  const data = raftpb.ConfChange.encode(encodeConfChange(change, 1n));
  const entries: Entry[] = [{ term: 1, index: 5, type: EntryType.confChange, data }];
  const { members, isChanging } = applyChanges([member(2n), member(1n), member(3n, true)], { entries, commit });
  return [formatVoters(members), isChanging];
}

test("a removal or a promotion counts only once it is committed", () => {
  assert.deepEqual(votersAfter({ kind: "remove", id: 2n }, 4), ["1,2", true]);
  assert.deepEqual(votersAfter({ kind: "remove", id: 2n }, 5), ["1", false]);
  assert.deepEqual(votersAfter({ kind: "promote", id: 3n }, 4), ["1,2", true]);
  assert.deepEqual(votersAfter({ kind: "promote", id: 3n }, 5), ["1,2,3", false]);
});

test("an addition counts before it is committed, but does not replace a known member", () => {
  assert.deepEqual(votersAfter({ kind: "add", member: member(4n) }, 4), ["1,2,4", true]);
  assert.deepEqual(votersAfter({ kind: "add", member: member(3n) }, 5), ["1,2", false]);
});
