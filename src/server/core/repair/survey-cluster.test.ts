import assert from "node:assert/strict";
import { test } from "node:test";
import { emptyConfState } from "../../../raft/index.ts";
import { encodeSnapshot } from "../../../store/wal/index.ts";
import type { DataPosition, DataResponse } from "../../peer/index.ts";
import { reportOf, votersUpTo } from "../testing/data-reports.ts";
import { surveyCluster } from "./survey-cluster.ts";

const members = votersUpTo(5);

function leaderOf(term: number, list = members): DataResponse {
  const confState = { ...emptyConfState, voters: list.map(({ id }) => id) };
  const snapshot = encodeSnapshot({ data: Buffer.from("members"), metadata: { index: 40, term, confState } });
  return reportOf(list, 2, { term, snapshot: snapshot.toString("base64") });
}

/** The view of member 1 of five, which knows `others`. Every address reports the position of member 2. */
function survey(responses: DataResponse[], others = members.slice(1)) {
  const position = { memberId: "1", clusterId: "9" } as DataPosition;
  const log = { kind: "damaged", cause: "", loss: "entries", opens: true } as const;
  const inspect = async ([url]: readonly string[]) => responses[Number(/m(\d)/.exec(url!)![1]) - 2]!;
  const sources = { inspect, locate: async () => ({ ...position, memberId: "2" }) };
  return surveyCluster(
    { position, log, others },
    { sources, isLearner: false, needsHashes: () => false, configured: members.slice(1) },
  );
}

test("a leader's term counts only once no voter can be a candidate in a later one", async () => {
  const leaderWith = async (last: DataResponse) =>
    (await survey([leaderOf(5), reportOf(members, 3), reportOf(members, 4), last])).quorum!.leader;
  assert.equal(await leaderWith("silent"), undefined);
  assert.equal(await leaderWith(reportOf(members, 5, { term: 6 })), undefined);
  assert.deepEqual(await leaderWith("repairing"), { index: 40, term: 5 });
});

test("a member learns that it was removed meanwhile", async () => {
  const rest = members.slice(1);
  assert.ok((await survey([leaderOf(7, rest), ...[3, 4, 5].map((id) => reportOf(rest, id))])).quorum!.isRemoved);
});

test("another member's response at an address counts as none", async () => {
  const { peers, voters } = await survey(["silent", "silent", "silent", "silent"]);
  assert.deepEqual([voters, ...peers.map(({ position }) => position === "silent")], [5, false, true, true, true]);
});

test("a member that knows only a removed one finds the cluster through its settings", async () => {
  const rest = members.slice(0, 4);
  const responses = [leaderOf(7, rest), reportOf(rest, 3), reportOf(rest, 4), "silent" as const];
  const { peers, quorum } = await survey(responses, members.slice(4));
  assert.deepEqual([peers.map(({ member }) => member.name), quorum?.leader?.term], [["m2", "m3", "m4"], 7]);
});

test("another cluster or upstream at an address from the settings changes nothing", async () => {
  const strangers = members.slice(1, 3);
  const known = members.slice(4);
  assert.deepEqual(
    await survey([leaderOf(7, strangers), reportOf(members, 3, { clusterId: "8" }), "unsupported", "silent"], known),
    await survey(["silent", "silent", "silent", "silent"], known),
  );
});
