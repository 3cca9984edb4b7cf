// @mixed-versions

import { type TestContext, test } from "node:test";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { Cluster, quickElections } from "../../support/cluster/cluster.ts";
import { killLeader } from "../../support/cluster/kill-leader.ts";
import { Load } from "../../support/cluster/load.ts";
import type { ClusterMember, MemberKind } from "../../support/cluster/member.ts";
import { requireUpstream } from "../../support/upstream.ts";

/** Ways to lose a leader; each returns how it comes back. */
type Loss = (leader: ClusterMember) => Promise<() => void>;

const killed: Loss = async (leader) => {
  await leader.kill();
  return () => leader.start();
};

/** It resumes and still considers itself the leader. */
const hung: Loss = async (leader) => {
  leader.suspend();
  return () => leader.resume();
};

/** Leaders of each kind are lost in turn under load; each comes back and rejoins. */
async function loseLeaders(t: TestContext, kinds: readonly MemberKind[]): Promise<void> {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = kinds.map((kind) => ({ kind }));
  await Cluster.with({ members, args: quickElections }, async (cluster) => {
    const load = await Load.start(cluster);
    await load.goesOn();
    for (const kind of new Set(kinds)) {
      for (const lose of [killed, hung]) {
        const leader = await cluster.leader();
        if (leader.kind !== kind) await cluster.moveLeader(cluster.of(kind)[0]!);
        const bringBack = await lose(await cluster.leader());
        await load.goesOn();
        bringBack();
        await cluster.ready();
      }
    }
    const { writes, unknown, stalls } = await load.finish();
    t.diagnostic(
      `${writes} writes, ${unknown} unknown; ${stalls.count} stalls, the longest ${Math.round(stalls.longestMs)} ms`,
    );
  });
}

const clusters = byTier<readonly (readonly MemberKind[])[]>({
  gate: [["upstream", "appliance", "appliance"]],
  full: [
    // A cluster of only upstream members validates the test itself.
    ["upstream", "upstream", "upstream"],
    ["upstream", "upstream", "appliance"],
    ["upstream", "appliance", "appliance"],
    ["appliance", "appliance", "appliance"],
  ],
});

for (const kinds of clusters) {
  test(`no write is lost when leaders are killed or hang: ${kinds.join(", ")}`, (t) => loseLeaders(t, kinds));
}

/** The maximum. It is longer than `killLeader` waits, so it cannot cause an election there. */
const longestElections = ["--election-timeout", "50000"];

test("a killed leader is replaced although no election timeout expires", async () => {
  // The default timeout of the first member causes the first election.
  const slow = { kind: "appliance", args: longestElections } as const;
  await Cluster.with({ members: [{ kind: "appliance" }, slow, slow] }, async (cluster) => {
    await cluster.moveLeader(cluster.members[0]!);
    for (let kill = 1; kill <= 3; kill++) {
      await killLeader(cluster);
      cluster.members.find(({ isRunning }) => !isRunning)!.start(longestElections);
      await cluster.ready();
    }
  });
});
