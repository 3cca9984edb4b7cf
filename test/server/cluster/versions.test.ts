// Goal: a cluster's version is that of its oldest member, and there is a way back. Method: members of both kinds are
// added and removed; their responses at /version are compared, and the data at the end.
// @mixed-versions
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember, MemberKind } from "../../support/cluster/member.ts";
import { agreement, statusOf } from "../../support/cluster/observe.ts";
import { applianceMinor, downgradeFor, waitForClusterVersion } from "../../support/cluster/versions.ts";
import { requireUpstream, requireUpstreamMinor, upstreamMinor } from "../../support/upstream.ts";

const { DowngradeAction, DowngradeRequest, PutRequest } = etcdserverpb;
const { Downgrade } = services["etcdserverpb.Maintenance"];
const { Put } = services["etcdserverpb.KV"];
type Action = keyof typeof DowngradeAction;

async function downgrade({ client }: ClusterMember, action: Action, version = ""): Promise<string> {
  const request = DowngradeRequest.create({ action: DowngradeAction[action], version });
  try {
    return (await client.request(Downgrade, request)).version;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

async function put({ client }: ClusterMember, key: string): Promise<void> {
  await client.request(Put, PutRequest.create({ key: Buffer.from(key), value: Buffer.from("value") }));
}

async function withUpstream(t: TestContext, work: () => Promise<void>): Promise<void> {
  if (requireUpstream(t, "etcd") !== undefined) await work();
}

const minor = upstreamMinor();
const ourVersion = `3.${applianceMinor}.0`;
const upstreamCluster = `3.${minor}.0`;
const appliance = { kind: "appliance" } as const;
const upstream = { kind: "upstream" } as const;

test("the cluster's version is that of its oldest member, whoever leads", async (t) => {
  await withUpstream(t, () =>
    Cluster.with({ members: [appliance, appliance, upstream] }, async (cluster) => {
      const oldest = `3.${Math.min(minor, applianceMinor)}.0`;
      await waitForClusterVersion(cluster, oldest);
      for (const member of cluster.members) await cluster.moveLeader(member);
      await waitForClusterVersion(cluster, oldest);
      const [one] = cluster.members;
      assert.match(await downgrade(one!, "VALIDATE", "3.12"), /invalid downgrade target version/);
      assert.match(await downgrade(one!, "ENABLE", "3.3"), /not capable|invalid downgrade target/);
      await cluster.replace(cluster.of("upstream")[0]!, "appliance");
      await waitForClusterVersion(cluster, ourVersion);
      await agreement(cluster.running);
    }),
  );
});

/** Members of another kind replace all members of a cluster that was downgraded for them. */
async function replaceAllMembers(cluster: Cluster, kind: MemberKind): Promise<void> {
  const places = [...cluster.members];
  for (const member of places) {
    await put(cluster.running.at(-1)!, `before ${member.name}`);
    await cluster.replace(member, kind);
  }
  await put(cluster.running.at(-1)!, "after");
  await agreement(cluster.running);
}

/** A cluster of the appliance is downgraded, cancels that, is downgraded again, and is replaced. */
async function downgradeAndReplace(): Promise<void> {
  await Cluster.with({ members: [appliance, appliance, appliance] }, async (cluster) => {
    await waitForClusterVersion(cluster, ourVersion);
    const [one, two] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    await put(one, "before");
    assert.match(await downgrade(two, "CANCEL"), /no inflight downgrade job/);
    assert.match(await downgrade(two, "VALIDATE", "x"), /wrong downgrade target/);
    assert.match(await downgrade(two, "VALIDATE", `3.${applianceMinor - 2}`), /invalid downgrade target/);
    assert.equal(await downgrade(two, "VALIDATE", `3.${applianceMinor - 1}`), `3.${applianceMinor}`);
    await downgradeFor(cluster, minor);
    await put(two, "between");
    await downgrade(one, "CANCEL");
    await waitForClusterVersion(cluster, ourVersion);
    await downgradeFor(cluster, minor);
    const { storageVersion, downgradeInfo } = await statusOf(two);
    assert.equal(storageVersion, `3.${Math.max(minor, 5)}.0`);
    assert.deepEqual([downgradeInfo?.enabled, downgradeInfo?.targetVersion], [true, upstreamCluster]);
    await two.stop();
    two.start();
    await cluster.ready();
    await replaceAllMembers(cluster, "upstream");
    await waitForClusterVersion(cluster, upstreamCluster);
    if (minor > 4) return;
    // 3.4 cannot end a downgrade, and 3.5 would not start on data that has one.
    for (const { dataDir } of cluster.running) {
      const store = await readFile(join(dataDir, "member/snap/db"));
      assert.deepEqual([store.includes("clusterVersion"), store.includes("target-version")], [true, false]);
    }
  });
}

/** Upstream members are replaced by the appliance directly, and the appliance by upstream members after a downgrade. */
async function upgradeAndRevert(): Promise<void> {
  await Cluster.with({ members: [upstream, upstream, upstream] }, async (cluster) => {
    await waitForClusterVersion(cluster, upstreamCluster);
    await put(cluster.members[0]!, "before");
    await replaceAllMembers(cluster, "appliance");
    await waitForClusterVersion(cluster, ourVersion);
    await downgradeFor(cluster, minor);
    await replaceAllMembers(cluster, "upstream");
    await waitForClusterVersion(cluster, upstreamCluster);
  });
}

test("a cluster of upstream members accepts the appliance, is upgraded by it, and becomes upstream again", async (t) => {
  await withUpstream(t, upgradeAndRevert);
});

test("a cluster of the appliance with a downgrade enabled accepts older members, and can cancel it", async (t) => {
  if (!requireUpstreamMinor(t, { max: applianceMinor - 1 })) return;
  await withUpstream(t, downgradeAndReplace);
});
