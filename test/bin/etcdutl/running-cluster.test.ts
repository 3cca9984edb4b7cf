// What a restore prints about the cluster that it is to replace, which may require certificates and a user.
import assert from "node:assert/strict";
import { mkdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { startMachines } from "../../admin/backup/start-machines.ts";
import { runCommand } from "../../support/command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { requireUpstream, upstreamEtcdctl } from "../../support/upstream.ts";
import { etcdctlOf } from "../etcdctl/session.ts";
import { etcdutl, etcdutlOutput } from "./etcdutl.ts";

test("a running cluster with TLS and users is queried for the revisions that would be lost", async (t) => {
  if (requireUpstream(t, "etcd") === undefined || requireUpstream(t, "etcdctl") === undefined) return;
  const directory = await temporaryDirectory(t);
  const tls = join(directory, "tls");
  await mkdir(tls);
  const ca = new RsaCa(tls);
  await ca.writeCa();
  const server = await ca.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
  const client = await ca.issue("client", {});
  const running = await startTlsServer("upstream", { ca, server, client, directory });
  t.after(() => running.stop());
  const secure = ["--cacert", ca.caFile, "--cert", client.cert, "--key", client.key];
  const ctl = async (...args: readonly string[]): Promise<void> => {
    const words = ["--endpoints", `https://${running.endpoint}`, ...secure, ...args];
    const { exit, stderr } = await runCommand(upstreamEtcdctl, words, { env: { ETCDCTL_API: "3" } });
    assert.equal(exit, 0, stderr);
  };
  await ctl("put", "a", "1");
  const path = join(directory, "saved.db");
  await ctl("snapshot", "save", path);
  for (const value of ["2", "3", "4"]) await ctl("put", "a", value);
  const cluster = ["--initial-cluster", "default=http://localhost:2380"];
  const endpoint = ["--running-endpoints", `https://${running.endpoint}`];
  const whileOpen = await etcdutl("cluster", "restore", path, ...cluster, ...endpoint, ...secure);
  assert.equal(whileOpen.exit, 0, whileOpen.stderr);
  await ctl("user", "add", "root:secret");
  await ctl("user", "grant-role", "root", "root");
  await ctl("auth", "enable");

  const output = async (...flags: readonly string[]): Promise<string> => {
    const args = ["cluster", "restore", path, ...cluster, ...endpoint, "--disable-auth", ...flags];
    const { exit, stderr } = await etcdutl(...args);
    assert.equal(exit, stderr.includes("cannot query") ? 1 : 0, stderr);
    return stderr.split("\n").find((line) => line.includes("the running cluster")) ?? stderr;
  };
  const lost = /^the running cluster is at revision 5: the 3 revisions written since the snapshot/;
  assert.match(await output(...secure, "--user", "root:secret"), lost);
  assert.match(await output(...secure, "--user", "root", "--password", "secret"), lost);
  const unsure = ["--insecure-skip-tls-verify", "--cert", client.cert, "--key", client.key];
  assert.match(await output(...unsure, "--user", "root:secret"), lost);
  const refused = /^Error: cannot query the running cluster: /;
  assert.match(await output(...secure, "--user", "root:wrong"), refused);
  assert.match(await output(...secure, "--user", "root:wrong"), /authentication failed/);
  assert.match(await output("--cacert", ca.caFile), refused);
  assert.match(await output("--cacert", join(tls, "none.pem")), /none\.pem/);

  const target = join(directory, "restored");
  for (const command of [
    ["cluster", "restore", path, ...cluster],
    ["snapshot", "restore", path],
  ]) {
    const rejected = await etcdutl(...command, "--data-dir", target, ...endpoint, ...secure);
    assert.notEqual(rejected.exit, 0);
    assert.match(rejected.stderr, /authentication is enabled now.*--disable-auth/);
  }
  await assert.rejects(stat(target), { code: "ENOENT" });
  const restore = ["snapshot", "restore", path, "--data-dir", target, ...endpoint, "--disable-auth"];
  const restored = await etcdutl(...restore, ...secure, "--user", "root:secret");
  assert.equal(restored.exit, 0, restored.stderr);
  assert.match(restored.stderr, /^the running cluster is at revision 5: /m);
  const byCtl = await etcdctlOf.appliance(
    [...restore, ...secure, "--user", "root:secret", "--data-dir", `${target}-2`],
    {
      env: { ETCDCTL_API: "3" },
    },
  );
  assert.equal(byCtl.exit, 0, byCtl.stderr);
  assert.match(byCtl.stderr, /^the running cluster is at revision 5: /m);
});

test("only a running cluster tells that a snapshot was restored before", async (t) => {
  const { machines, place } = await startMachines(t, "m1");
  const m1 = machines[0]!;
  await m1.put("a", "1");
  const path = await place.backUp(m1.client);
  const plan = async (...flags: readonly string[]): Promise<{ token: string; raisedTo: number }> => {
    const words = ["cluster", "restore", path, `--initial-cluster=m1=http://${m1.peer}`, "-w", "json", ...flags];
    return JSON.parse(await etcdutlOutput(...words));
  };
  const first = await plan();
  assert.equal((await m1.restore(path)).exit, 0);
  assert.deepEqual(await plan(), first);
  const second = await plan("--running-endpoints", m1.client);
  assert.deepEqual([first.raisedTo, second.raisedTo, second.token === first.token], [1e9, 2e9, false]);
});

test("a cluster without a quorum cannot tell whether it has authentication", async (t) => {
  const { machines, place, services } = await startMachines(t, "m1", "m2");
  const m1 = machines[0]!;
  await m1.put("a", "1");
  const path = await place.backUp(m1.client);
  const words = [
    "cluster",
    "restore",
    path,
    `--initial-cluster=m1=http://${m1.peer}`,
    "--running-endpoints",
    m1.client,
  ];
  await services.run("stop", "m2");
  const { exit, stderr } = await etcdutl(...words);
  assert.equal(exit, 1, stderr);
  assert.match(stderr, /cannot tell whether the running cluster has authentication: .*add --disable-auth/);
  await etcdutlOutput(...words, "--disable-auth");
});
