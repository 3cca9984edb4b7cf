// @mixed-versions
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Load } from "../../support/cluster/load.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";

test("members with self-signed certificates are one cluster with upstream ones", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const clientUrl = `https://${await freeAddress()}`;
  const socket = `unixs://${await temporaryDirectory(t)}/client`;
  const own = ["--auto-tls", `--listen-client-http-urls=${clientUrl},${socket}`];
  const members = [
    { kind: "appliance", args: ["--peer-auto-tls", ...own] },
    { kind: "upstream", args: ["--peer-auto-tls"] },
    { kind: "appliance", args: ["--peer-auto-tls"] },
  ] as const;
  await Cluster.with({ members: members.map((member) => ({ ...member, peerScheme: "https" })) }, async (cluster) => {
    const load = await Load.start(cluster, { clients: 2, watchers: 1 });
    for (const kind of ["upstream", "appliance"] as const) {
      await cluster.moveLeader(cluster.of(kind)[0]!);
      await load.goesOn();
    }
    await load.finish();
    const [member] = cluster.of("appliance");
    for (const side of ["client", "peer"]) {
      const directory = join(member!.dataDir, "fixtures", side);
      const { mode } = await stat(join(directory, "key.pem"));
      assert.equal(mode & 0o777, 0o600);
      const certificate = new X509Certificate(await readFile(join(directory, "cert.pem")));
      assert.equal(certificate.subject, "O=etcd");
    }
    const args = ["put", "a", "1", "--insecure-skip-tls-verify", "--insecure-transport=false"];
    for (const endpoint of [clientUrl, socket]) {
      const { stdout, stderr } = await cluster.etcdctl(args, [endpoint]);
      assert.equal(stdout, "OK\n", stderr);
    }
  });
});
