// @mixed-versions
import assert from "node:assert/strict";
import { test } from "node:test";
import { TestAuthority } from "../../../src/platform/tls/testing/test-authority.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Load } from "../../support/cluster/load.ts";
import { requireOfficial } from "../../support/official.ts";

const hosts = [loopbackHost, "127.0.0.1", "localhost"];

test("upstream members and the appliance are one cluster over TLS, with either as leader", async (t) => {
  if (requireOfficial(t, "etcd") === undefined) return;
  const authority = await TestAuthority.create(t);
  const tls = { caFile: authority.caFile, ...(await authority.issue("member", { hosts })) };
  const members = (["ours", "official", "ours"] as const).map((kind) => ({ kind, tls }));
  await Cluster.with({ members }, async (cluster) => {
    const load = await Load.start(cluster);
    for (const kind of ["official", "ours"] as const) {
      await cluster.moveLeader(cluster.of(kind)[0]!);
      await load.goesOn();
    }
    const [member] = cluster.of("ours");
    await member!.stop();
    await load.goesOn();
    member!.start();
    await cluster.ready();
    await load.finish();
    const { stdout, stderr } = await cluster.etcdctl(["endpoint", "health", "--cluster"]);
    assert.equal((stdout + stderr).match(/is healthy/g)?.length, 3);
  });
});
