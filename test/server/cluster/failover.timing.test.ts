import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { killLeader } from "../../support/cluster/kill-leader.ts";
import { requireUpstream } from "../../support/upstream.ts";

/** Long enough to distinguish an election that waited for it from one that did not, on a busy machine. */
const electionTimeoutMs = 4_000;
const slowElections = [
  "--heartbeat-interval",
  `${electionTimeoutMs / 10}`,
  "--election-timeout",
  `${electionTimeoutMs}`,
] as const;

async function comesBack(cluster: Cluster): Promise<void> {
  for (const member of cluster.members) if (!member.isRunning) member.start();
  await cluster.ready();
}

test("three members of the appliance do not wait for the election timeout when the leader's process is killed", async (t) => {
  const members = [{ kind: "appliance" }, { kind: "appliance" }, { kind: "appliance" }] as const;
  await Cluster.with({ members, args: slowElections }, async (cluster) => {
    for (let kill = 1; kill <= 3; kill++) {
      const tookMs = await killLeader(cluster);
      t.diagnostic(`${Math.round(tookMs)} ms`);
      assert.ok(tookMs < electionTimeoutMs / 2, `kill ${kill}: ${tookMs} ms`);
      await comesBack(cluster);
    }
  });
});

test("with an upstream member that remembers its leader, an election takes no longer than usual", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = [{ kind: "upstream" }, { kind: "appliance" }, { kind: "appliance" }] as const;
  await Cluster.with({ members, args: slowElections }, async (cluster) => {
    await cluster.moveLeader(cluster.of("upstream")[0]!);
    const betweenAppliancesMs = await killLeader(cluster);
    await comesBack(cluster);
    await cluster.moveLeader(cluster.of("appliance")[0]!);
    const withUpstreamMs = await killLeader(cluster);
    t.diagnostic(`${Math.round(betweenAppliancesMs)} ms, ${Math.round(withUpstreamMs)} ms`);
    assert.ok(betweenAppliancesMs < electionTimeoutMs / 2, `${betweenAppliancesMs} ms`);
    // At most twice the timeout for the first campaign, and as long again if votes are split.
    assert.ok(withUpstreamMs < 4 * electionTimeoutMs, `${withUpstreamMs} ms`);
  });
});
