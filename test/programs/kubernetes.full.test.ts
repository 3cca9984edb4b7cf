// The real kube-apiserver on three members.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../support/cluster/eventually.ts";
import type { ClusterMember } from "../support/cluster/member.ts";
import { agreement } from "../support/cluster/observe.ts";
import { skipOutsideCi } from "../support/skip.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import type { ApiClient } from "./kubernetes/api-client.ts";
import { ControlPlane, kubernetesPackages } from "./kubernetes/control-plane.ts";
import { ResourceWatch } from "./kubernetes/resource-watch.ts";
import { digestOf, pathOf, resources, Workload } from "./kubernetes/workload.ts";
import { routes } from "./support/etcd-setup.ts";
import { install, missingMicromamba } from "./support/install.ts";
import { slowPolls } from "./support/run-to-success.ts";

const pageLimit = 100;
const revisionBump = 1_000_000_000;

async function assertListed(api: ApiClient, expected: Workload["objects"]): Promise<void> {
  for (const resource of resources) {
    const whole = await api.list(pathOf(resource));
    const paged = await api.list(pathOf(resource), pageLimit);
    assert.deepEqual(new Map(whole.items.map((item) => [item.metadata.name, digestOf(item)])), expected[resource]);
    assert.deepEqual(paged.items, whole.items);
    assert.equal(paged.pages, Math.ceil(expected[resource].size / pageLimit));
  }
}

/** Each "no leader" error ends a watch, and the API server then reads that resource from etcd again. */
function assertLeaderNeverMissed({ log }: ControlPlane): void {
  const lines = log.text.match(/^.*no leader.*$/gm) ?? [];
  assert.equal(lines.length, 0, `the API server has logged "no leader" ${lines.length} times, first: ${lines[0]}`);
}

/** Checks that watches see each change of `work` exactly once. */
async function watching(api: ApiClient, workload: Workload, work: () => Promise<void>): Promise<void> {
  const watches = await Promise.all(
    resources.map(async (resource) => {
      const { resourceVersion } = await api.list(pathOf(resource));
      const watch = new ResourceWatch(api, { resource, resourceVersion });
      return { resource, watch, before: workload.changes[resource].length };
    }),
  );
  try {
    await work();
    for (const { resource, watch, before } of watches) {
      const expected = workload.changes[resource].slice(before);
      const isOver = async () => watch.failure !== undefined || watch.changes.length >= expected.length;
      await eventually(`the watch of ${resource} has all events`, isOver, slowPolls);
      assert.ifError(watch.failure);
      assert.deepEqual(watch.changes.toSorted(), expected.toSorted());
    }
  } finally {
    for (const { watch } of watches) watch.stop();
  }
}

async function countWatchers(member: ClusterMember): Promise<number> {
  const metrics = await member.get("/metrics");
  return Number(/^etcd_debugging_mvcc_watcher_total (\d+)$/m.exec(metrics!.body)![1]);
}

async function killLeaderUnderWrites({ etcd }: ControlPlane, workload: Workload): Promise<void> {
  const moreWrites = async (): Promise<void> => {
    const target = workload.changes.configmaps.length + 100;
    await eventually("writes go on", async () => workload.changes.configmaps.length >= target, slowPolls);
  };
  let isOver = false;
  const crash = async (): Promise<void> => {
    await moreWrites();
    // A proxy sends its clients to one member, which need not be the leader.
    const { cluster } = etcd;
    const watchers = await Promise.all(cluster.members.map(countWatchers));
    await cluster.moveLeader(cluster.members[watchers.indexOf(Math.max(...watchers))]!);
    await moreWrites();
    assert.ok(
      (await countWatchers(await cluster.leader())) > 0,
      "the leader has no watch that its death could disturb",
    );
    await etcd.withoutLeader(moreWrites);
    await moreWrites();
  };
  // Both must have ended before a failure stops the cluster, or the leader could be started after that.
  const outcomes = await Promise.allSettled([workload.runWhile(() => !isOver), crash().finally(() => (isOver = true))]);
  for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
}

async function compactAndDefragment({ api, etcd }: ControlPlane): Promise<void> {
  const { resourceVersion } = await api.list(pathOf("events"));
  // Only revisions before the compacted one are gone.
  const path = `${pathOf("events")}?limit=1&resourceVersionMatch=Exact&resourceVersion=${resourceVersion - 1}`;
  const isCompacted = async () => (await api.send({ method: "GET", path })).status === 410;
  await eventually("the API server has compacted the history", isCompacted, slowPolls);
  await etcd.etcdctl(["defrag"]);
  await agreement(etcd.cluster.members);
}

for (const route of routes) {
  test(`kube-apiserver, connected ${route}, survives the leader's death, maintenance and a restore`, async (t) => {
    const bin = await install(kubernetesPackages);
    if (bin === undefined) return skipOutsideCi(t, missingMicromamba);
    const directory = await temporaryDirectory(t);
    await ControlPlane.with({ kind: "appliance", route, bin, directory }, async (plane) => {
      const { api, etcd } = plane;
      const workload = await Workload.start(api);
      const fills = await plane.cacheFills();
      assert.notDeepEqual(fills, []);
      await watching(api, workload, async () => {
        await workload.run(500);
        await assertListed(api, workload.objects);
        await killLeaderUnderWrites(plane, workload);
        assertLeaderNeverMissed(plane);
        await compactAndDefragment(plane);
        await workload.run(20);
      });
      await assertListed(api, workload.objects);
      assertLeaderNeverMissed(plane);
      assert.deepEqual(await plane.cacheFills(), fills, "the API server has read resources again");

      const snapshot = join(directory, "snapshot.db");
      await etcd.etcdctl(["snapshot", "save", snapshot], etcd.urls.slice(0, 1));
      const saved = structuredClone(workload.objects);
      await workload.run(20);
      await plane.killApiServer();
      await etcd.restore(snapshot, revisionBump);
      await plane.startApiServer();
      // With empty caches, the API server reads these from etcd.
      await assertListed(api, saved);
      assert.ok((await api.list(pathOf("configmaps"))).resourceVersion > revisionBump);
      await watching(api, workload, () => workload.run(20));
      await agreement(etcd.cluster.members);
    });
  });
}
