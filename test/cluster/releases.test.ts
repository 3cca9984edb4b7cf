// Goal: an earlier release of the appliance, this one and upstream members form one cluster, as while a cluster is migrated. Method: each
// leads in turn, each is written through, and all must have the same data. CLUSTER_TEST_EARLIER names the earlier release's program: `npm
// run build` in a checkout of it creates dist/bin/etcd.
import { type TestContext, test } from "node:test";
import { officialMinor, requireOfficial } from "../official.ts";
import { leasesThroughEveryMember, writesThroughEveryMember } from "./mixed-scenarios.ts";
import { Cluster } from "./support/cluster.ts";
import { agreement } from "./support/observe.ts";
import { allSay } from "./support/versions.ts";

const earlier = process.env.CLUSTER_TEST_EARLIER;
/** Of the previous release. */
const earlierMinor = 5;

async function inTurn(t: TestContext, kinds: readonly ("earlier" | "ours" | "official")[]) {
  if (requireOfficial(t, "etcd") === undefined) return;
  if (earlier === undefined) {
    t.skip("CLUSTER_TEST_EARLIER names no program of an earlier release");
    return;
  }
  const members = kinds.map((kind) =>
    kind === "earlier" ? ({ kind: "ours", program: earlier } as const) : { kind },
  );
  const minors = kinds.includes("official") ? [earlierMinor, officialMinor()] : [earlierMinor];
  await Cluster.with({ members }, async (cluster) => {
    for (const member of cluster.members) {
      await cluster.moveLeader(member);
      await writesThroughEveryMember(cluster);
      await leasesThroughEveryMember(cluster);
    }
    await allSay(cluster, `3.${Math.min(...minors)}.0`);
    for (const member of [...cluster.members]) {
      await member.stop();
      member.start();
      await cluster.ready();
    }
    await agreement(cluster.members);
  });
}

test("an earlier release, this one and an upstream member are one cluster, whoever leads", async (t) => {
  await inTurn(t, ["earlier", "ours", "official"]);
});

test("an earlier release and this one are one cluster, whoever leads", async (t) => {
  await inTurn(t, ["earlier", "ours", "ours"]);
});
