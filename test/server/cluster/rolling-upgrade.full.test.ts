// Goal: beside members of the previous release, no member is taken for a clone or for a member with another history.
// Method: snapshots go in each direction, and then the members are upgraded and killed in turn.
import assert from "node:assert/strict";
import { test } from "node:test";
import { buildRelease, previousReleaseCommit } from "../../../scripts/upstream/build-release.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { put } from "../../support/cluster/requests.ts";
import { awayUntilSnapshot, catchUpArgs, mixedArgs } from "./mixed-scenarios.ts";

test("a rolling upgrade with snapshots and quick restarts finds no clone and no conflict", async () => {
  const current = { kind: "appliance", args: catchUpArgs("appliance") } as const;
  const earlier = { ...current, program: await buildRelease(previousReleaseCommit) };
  await Cluster.with({ members: [current, earlier, earlier], args: mixedArgs }, async (cluster) => {
    const [m1, m2, m3] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    const sendSnapshot = async (from: ClusterMember, to: ClusterMember) => {
      await cluster.moveLeader(from);
      await awayUntilSnapshot(cluster, to);
    };
    await sendSnapshot(m1, m2);
    await sendSnapshot(m2, m1);
    for (const member of [m2, m3, m1, m2, m3]) {
      await member.kill();
      member.install(undefined);
      member.start();
      await put(await cluster.ready(), ["restarted", member.name]);
    }
    await sendSnapshot(m1, m2);
    await cluster.hasCaughtUp(await cluster.add(current, { learner: true }));
    for (const { log } of cluster.members) assert.doesNotMatch(log, /second process|leader does not have/);
  });
});
