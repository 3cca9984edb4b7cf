// Goal: an earlier release of the appliance, this one and upstream members form one cluster, as while a cluster is
// migrated. Method: each leads in turn, each is written through, and all must have the same data.

import { type TestContext, test } from "node:test";
import { buildRelease, releases } from "../../../scripts/upstream/build-release.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { waitForClusterVersion } from "../../support/cluster/versions.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import { leasesThroughEveryMember, writesThroughEveryMember } from "./mixed-scenarios.ts";

type Kind = "earlier" | "appliance" | "upstream";

/**
 * As the leader, these releases respond to a renewal with TTL 0 until they have applied the lease's grant. A follower
 * acknowledges the grant earlier if the leader's WAL write is slow.
 */
const releasesMissingNewLeases: readonly string[] = ["64ca7fa", "fc7e11d0"];

async function inTurn(t: TestContext, release: (typeof releases)[number], kinds: readonly Kind[]) {
  if (requireUpstream(t, "etcd") === undefined) return;
  const earlier = await buildRelease(release.commit);
  const members = kinds.map((kind) =>
    kind === "earlier" ? ({ kind: "appliance", program: earlier } as const) : { kind },
  );
  const minors = kinds.includes("upstream") ? [release.minor, upstreamMinor()] : [release.minor];
  await Cluster.with({ members }, async (cluster) => {
    for (const [place, member] of cluster.members.entries()) {
      await cluster.moveLeader(member);
      await writesThroughEveryMember(cluster);
      const missesNewLeases = kinds[place] === "earlier" && releasesMissingNewLeases.includes(release.commit);
      await leasesThroughEveryMember(cluster, missesNewLeases ? member : undefined);
    }
    await waitForClusterVersion(cluster, `3.${Math.min(...minors)}.0`);
    for (const member of [...cluster.members]) {
      await member.stop();
      member.start();
      await cluster.ready();
    }
    await agreement(cluster.members);
  });
}

for (const release of releases) {
  test(`release ${release.commit}, this one and an upstream member are one cluster, whoever leads`, (t) =>
    inTurn(t, release, ["earlier", "appliance", "upstream"]));

  test(`release ${release.commit} and this one are one cluster, whoever leads`, (t) =>
    inTurn(t, release, ["earlier", "appliance", "appliance"]));
}
