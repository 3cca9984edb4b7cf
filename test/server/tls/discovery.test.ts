import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { ClusterMember } from "../../support/cluster/member.ts";
import { requireUpstream } from "../../support/upstream.ts";

test("a new member finds its cluster through an upstream etcd that requires a certificate and a password", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const ca = await TestCa.create(t);
  const hosts = [loopbackHost, "localhost"];
  const tls = { caFile: ca.caFile, ...(await ca.issue("discovery", { hosts })) };
  await Cluster.with({ members: [{ kind: "upstream", tls }] }, async (cluster) => {
    const run = async (...args: string[]) => {
      const { exit, stderr } = await cluster.etcdctl(args);
      assert.equal(exit, 0, stderr);
    };
    await run("put", "/_etcd/registry/token/_config/size", "1");
    await run("user", "add", "root:secret");
    await run("user", "grant-role", "root", "root");
    await run("auth", "enable");
    const member = await ClusterMember.create({ kind: "appliance", name: "m1" });
    t.after(() => member.dispose());
    member.start([
      `--discovery-endpoints=${cluster.members[0]!.clientUrl}`,
      "--discovery-token=token",
      "--discovery-user=root:secret",
      "--discovery-insecure-transport=false",
      `--discovery-cacert=${tls.caFile}`,
      `--discovery-cert=${tls.cert}`,
      `--discovery-key=${tls.key}`,
    ]);
    await member.ready();
    assert.doesNotMatch(member.log, /secret/);
  });
});
