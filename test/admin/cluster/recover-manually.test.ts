// The manual procedure of docs/how-to/members-by-hand.md, after two of four members are lost.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster, stableElections } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { get, put } from "../../support/cluster/requests.ts";
import { getText } from "../../support/get-text.ts";

function readLogEnd(member: ClusterMember) {
  return eventually(`${member.name} reports that it has no leader`, async () => {
    const { leader, lastTerm, lastIndex } = JSON.parse((await getText(`${member.peerUrl}/appliance/state`))!.body);
    return leader === "0" ? { member, lastTerm, lastIndex } : undefined;
  });
}

test("the survivor with the highest log position continues with the last acknowledged write", async () => {
  await Cluster.with({ members: Array(4).fill({ kind: "appliance" }) }, async (cluster) => {
    const leader = await cluster.leader();
    const [behind, ahead] = (await cluster.followers()) as [ClusterMember, ClusterMember];
    await behind.kill();
    // The quorum now needs all three running members, so `ahead` has this write.
    await put(leader, ["last", "acknowledged"]);
    await Promise.all(cluster.running.map((member) => member.kill()));

    const survivors = [behind, ahead];
    for (const member of survivors) member.start();
    const logEnds = await Promise.all(survivors.map(readLogEnd));
    const chosen = logEnds.toSorted((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex)[0]!.member;
    assert.equal(chosen.name, ahead.name);

    await Promise.all(survivors.map((member) => member.stop()));
    chosen.start(["--force-new-cluster", ...stableElections]);
    await chosen.ready();
    assert.equal(await get(chosen, "last"), "acknowledged");
  });
});
