// @mixed-versions
import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Load } from "../../support/cluster/load.ts";
import { requireUpstream } from "../../support/upstream.ts";

const hosts = [loopbackHost, "127.0.0.1", "localhost"];

test("upstream members and the appliance are one cluster over TLS, with either as leader", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const ca = await TestCa.create(t);
  const tls = { caFile: ca.caFile, ...(await ca.issue("member", { hosts })) };
  const members = (["appliance", "upstream", "appliance"] as const).map((kind) => ({ kind, tls }));
  await Cluster.with({ members }, async (cluster) => {
    const load = await Load.start(cluster);
    for (const kind of ["upstream", "appliance"] as const) {
      await cluster.moveLeader(cluster.of(kind)[0]!);
      await load.goesOn();
    }
    const [member] = cluster.of("appliance");
    await member!.stop();
    await load.goesOn();
    member!.start();
    await cluster.ready();
    await load.finish();
    const { stdout, stderr } = await cluster.etcdctl(["endpoint", "health", "--cluster"]);
    assert.equal((stdout + stderr).match(/is healthy/g)?.length, 3);
  });
});
