// Goal: clients of a proxy do not notice that members are killed, cut off and replaced. Method: the load of the cluster
// tests runs through the proxy until none of the first members is left; one watch and one lease stay on the same stream
// all the time.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Load } from "../../support/cluster/load.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { ProxyProcess } from "./support/proxy-process.ts";
import { SteadyLease, SteadyWatch } from "./support/steady-watch.ts";

const members = [{ kind: "appliance" }, { kind: "upstream" }, { kind: "appliance" }] as const;

test("clients of a proxy survive the replacement of all members, and so does the proxy", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await Cluster.with({ members }, async (cluster) => {
    const initialCluster = cluster.members.map(({ initialEntry }) => initialEntry).join(",");
    const proxy = await ProxyProcess.start({ args: ["--initial-cluster", initialCluster, "--proxy-failure-wait=500"] });
    cluster.beforeEnd(() => void proxy.dispose());
    const watch = new SteadyWatch(proxy.client, 1);
    const { lease, id } = await SteadyLease.grant(proxy.client);
    const load = await Load.start(cluster, { targets: () => [proxy], responseWithinMs: 10_000 });
    await load.goesOn();
    for (const member of [...cluster.members]) {
      // The proxy chooses the member for its streams: it was one of these.
      await member.kill();
      await load.goesOn();
      await lease.renew(id);
      member.start();
      await cluster.ready();
      await cluster.replace(member, "appliance");
      await load.goesOn();
      await lease.renew(id);
    }
    const { writes, reads, unknown, lastRevision } = await load.finish();
    t.diagnostic(`${writes} writes, ${reads} reads, ${unknown} unknown`);
    await watch.reached(lastRevision);
    const first = watch.revisions[0]!;
    const expected = Array.from({ length: lastRevision - first + 1 }, (_, n) => first + n);
    assert.deepEqual(watch.revisions, expected, "each revision arrived once, and in order");
    watch.stop();
    lease.stop();

    // Its settings name none of the members that are left, but its data directory does.
    assert.notEqual(await proxy.stop(), undefined);
    proxy.run();
    await proxy.ready();
    const { stdout } = await cluster.etcdctl(["endpoint", "status"], [proxy.url]);
    assert.match(stdout, /, (true|false), /);
    await proxy.dispose();
  });
});
