// What a restore prints about the cluster that it is to replace, which may require certificates and a user.
import assert from "node:assert/strict";
import { mkdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { runCommand } from "../../support/command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startTlsServer } from "../../support/tls-server.ts";
import { requireUpstream, upstreamEtcdctl } from "../../support/upstream.ts";
import { etcdctlOf } from "../etcdctl/session.ts";
import { etcdutl } from "./etcdutl.ts";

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
    assert.equal(exit, 0, stderr);
    return stderr.split("\n").find((line) => /^(cannot query )?the running cluster/.test(line)) ?? stderr;
  };
  const lost = /^the running cluster is at revision 5: the 3 revisions written since the snapshot/;
  assert.match(await output(...secure, "--user", "root:secret"), lost);
  assert.match(await output(...secure, "--user", "root", "--password", "secret"), lost);
  const unsure = ["--insecure-skip-tls-verify", "--cert", client.cert, "--key", client.key];
  assert.match(await output(...unsure, "--user", "root:secret"), lost);
  const refused = /^cannot query the running cluster: /;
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
