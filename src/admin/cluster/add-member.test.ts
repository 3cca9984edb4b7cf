import assert from "node:assert/strict";
import { test } from "node:test";
import { promoteLearner, removeUnstarted } from "./add-member.ts";
import type { ClusterAccess } from "./cluster-access.ts";

const peerUrl = "http://10.0.0.3:2380";
const learner = { id: 3n, peerUrls: [peerUrl], clientUrls: [] as string[], isLearner: true };

/** A cluster whose member lists show these states of the learner in turn. `calls` records the lists and the changes. */
function clusterWith(...states: object[]) {
  const calls: string[] = [];
  const call = async ({ path }: { path: string }) => void calls.push(path.split("/").at(-1)!);
  const members = async () => {
    calls.push("MemberList");
    return [{ ...learner, ...states.shift() }];
  };
  return { calls, access: { members, call, change: call } as unknown as ClusterAccess };
}

test("a learner is promoted only when the cluster lists it as started", async () => {
  const { access, calls } = clusterWith({ status: {} }, { clientUrls: ["http://10.0.0.3:2379"] });
  await promoteLearner(access, learner.id, { timeoutMs: 60_000 });
  assert.deepEqual(calls, ["MemberList", "MemberList", "MemberPromote"]);
});

test("a learner that never starts is not promoted", async () => {
  const { access, calls } = clusterWith();
  await assert.rejects(promoteLearner(access, learner.id, { timeoutMs: 0 }), /for the new member to start/);
  assert.ok(!calls.includes("MemberPromote"));
});

test("a learner is removed as unstarted only if it neither responds nor has client URLs", async () => {
  const running = clusterWith({ status: {} });
  assert.equal(await removeUnstarted(running.access, peerUrl, "m3"), undefined);
  assert.deepEqual(running.calls, ["MemberList"]);
  const unstarted = clusterWith();
  await removeUnstarted(unstarted.access, peerUrl, "m3");
  assert.deepEqual(unstarted.calls, ["MemberList", "MemberRemove"]);
});
