// Certificates from widely copied recipes, which Go accepts and OpenSSL rejects.
// @mixed-versions
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { Conversation, runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { OpensslCa } from "./openssl-ca.ts";

test("members with the certificates of three recipes form a cluster with upstream, and can be backed up", async (t) => {
  if (requireUpstream(t, "openssl") === undefined) return;
  if (requireUpstream(t, "etcd") === undefined) return;
  // The only trusted CA is an intermediate one.
  const ca = await (await OpensslCa.create(t)).intermediate("cluster");
  const names = `subjectAltName=IP:${loopbackHost},IP:127.0.0.1,DNS:localhost`;
  const usages = ["keyUsage=keyEncipherment,dataEncipherment", "extendedKeyUsage=serverAuth,clientAuth"];
  const kubernetes = { caFile: ca.caFile, ...(await ca.issue("kubernetes", { extensions: [names, ...usages] })) };
  const extensions = [names, "authorityKeyIdentifier=none", "subjectKeyIdentifier=none"];
  const cfssl = { caFile: ca.caFile, ...(await ca.issue("cfssl", { subject: ["CN=cluster"], extensions })) };
  const ordinary = await ca.issue("ordinary", { extensions: [names] });
  const peerArgs = ({ cert, key }: typeof cfssl) => [`--peer-cert-file=${cert}`, `--peer-key-file=${key}`];
  // The test's own client uses OpenSSL's verification, so the client ports have an ordinary certificate.
  const tls = { caFile: await ca.withRoot(), ...ordinary };
  const members = [
    { kind: "appliance", tls, args: peerArgs(kubernetes) },
    { kind: "appliance", tls, args: peerArgs(cfssl) },
    { kind: "upstream", tls, args: peerArgs(cfssl) },
  ] as const;
  await Cluster.with({ members }, async (cluster) => {
    const [program, ...start] = ownCommand("etcdctl");
    for (const [at, { cert, key }] of [kubernetes, cfssl].entries()) {
      const member = cluster.members[at]!;
      await cluster.moveLeader(member);
      const args = [
        ...start,
        `--endpoints=${member.clientUrl}`,
        `--cacert=${ca.caFile}`,
        `--cert=${cert}`,
        `--key=${key}`,
      ];
      for (const command of [
        ["put", "k", `v${at}`],
        ["snapshot", "save", join(ca.directory, `${at}.db`)],
      ]) {
        const { exit, stderr } = await runCommand(program, [...args, ...command]);
        assert.equal(exit, 0, stderr);
      }
      const watch = new Conversation(program, [...args, "watch", "--rev=1", "k"]);
      await watch.until(new RegExp(`v${at}`));
      watch.kill("SIGKILL");
    }
    for (const { log } of cluster.of("appliance")) assert.doesNotMatch(log, /rejected connection|tls: /);

    // Node cannot send an alert, so etcdctl points to the log.
    const { cert, key } = await ca.issue("server-only", { extensions: ["extendedKeyUsage=serverAuth"] });
    const [member] = cluster.members;
    const files = [`--cacert=${ca.caFile}`, `--cert=${cert}`, `--key=${key}`];
    const { stderr } = await runCommand(program, [...start, `--endpoints=${member!.clientUrl}`, ...files, "get", "k"]);
    assert.match(stderr, /if the server has rejected the client certificate, its log has the reason/);
    await eventually("the reason is logged", async () => /lacks clientAuth/.test(member!.log) || undefined);
  });
});
