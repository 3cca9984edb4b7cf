import assert from "node:assert/strict";
import { test } from "node:test";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ClusterMember } from "../../support/cluster/member.ts";
import { runCommand } from "../../support/command.ts";
import { getText } from "../../support/get-text.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { OpensslCa } from "./openssl-ca.ts";

test("the flags of a kubeadm manifest start a member that etcdctl uses with kubeadm's certificates", async (t) => {
  if (requireUpstream(t, "openssl") === undefined) return;
  const etcdctl = requireUpstream(t, "etcdctl");
  if (etcdctl === undefined) return;
  const ca = await OpensslCa.create(t);
  const usage = "keyUsage=critical,digitalSignature,keyEncipherment";
  const extensions = [
    usage,
    "extendedKeyUsage=serverAuth,clientAuth",
    `subjectAltName=DNS:cp-1,DNS:localhost,IP:${loopbackHost},IP:127.0.0.1,IP:::1`,
  ];
  const server = await ca.issue("server", { subject: ["CN=cp-1"], extensions });
  const peer = await ca.issue("peer", { subject: ["CN=cp-1"], extensions });
  const healthcheck = await ca.issue("healthcheck-client", {
    subject: ["CN=kube-etcd-healthcheck-client"],
    extensions: [usage, "extendedKeyUsage=clientAuth"],
  });
  const metrics = `http://${await freeAddress()}`;
  const place = { client: await freeAddress(), peer: await freeAddress(), launcher: [] };
  const member = await ClusterMember.create({ kind: "appliance", name: "cp-1", place });
  t.after(() => member.dispose());
  const [client, peerUrl] = [`https://${place.client}`, `https://${place.peer}`];
  member.start([
    `--advertise-client-urls=${client}`,
    `--cert-file=${server.cert}`,
    "--client-cert-auth=true",
    "--feature-gates=InitialCorruptCheck=true",
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=cp-1=${peerUrl}`,
    `--key-file=${server.key}`,
    `--listen-client-urls=${client},https://${await freeAddress()}`,
    `--listen-metrics-urls=${metrics}`,
    `--listen-peer-urls=${peerUrl}`,
    `--peer-cert-file=${peer.cert}`,
    "--peer-client-cert-auth=true",
    `--peer-key-file=${peer.key}`,
    `--peer-trusted-ca-file=${ca.caFile}`,
    "--snapshot-count=10000",
    `--trusted-ca-file=${ca.caFile}`,
    "--watch-progress-notify-interval=5s",
  ]);
  await eventually("the kubelet's probe succeeds", async () => {
    if (!member.isRunning) throw new Error(member.logTail);
    return (await getText(`${metrics}/readyz`, { withinMs: 1_000 }))?.status === 200;
  });
  const flags = [`--endpoints=${client}`, `--cacert=${ca.caFile}`];
  const own = [`--cert=${healthcheck.cert}`, `--key=${healthcheck.key}`];
  const run = (...args: string[]) => runCommand(etcdctl, [...args, ...flags], { env: { ETCDCTL_API: "3" } });
  assert.equal((await run("put", "a", "1", ...own)).stdout, "OK\n");
  assert.equal((await run("get", "a", ...own)).stdout, "a\n1\n");
  const health = await run("endpoint", "health", ...own);
  assert.match(health.stdout + health.stderr, /is healthy/);
  assert.notEqual((await run("get", "a", "--command-timeout=1s")).exit, 0);
  for (const path of ["/livez", "/health", "/metrics"]) {
    assert.equal((await getText(metrics + path, { withinMs: 5_000 }))?.status, 200, path);
  }
});
