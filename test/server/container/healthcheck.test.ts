// The image's script at the path of Bitnami's health check, outside a container.
import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

async function installScript(t: TestContext): Promise<string> {
  const text = await readFile(join(import.meta.dirname, "../../../packaging/container/healthcheck.sh"), "utf8");
  const script = join(await temporaryDirectory(t), "healthcheck.sh");
  await writeFile(script, text.replace("/usr/local/bin/etcdctl", ownCommand("etcdctl").join(" ")));
  return script;
}

test("the check uses the first advertised URL, the member's certificate and the root password", async (t) => {
  const script = await installScript(t);
  const ca = await TestCa.create(t);
  const tls = { caFile: ca.caFile, ...(await ca.issue("member", { hosts: [loopbackHost, "localhost"] })) };
  await Cluster.with({ members: [{ kind: "appliance", tls }] }, async ({ members: [member] }) => {
    const [etcdctl, ...start] = ownCommand("etcdctl");
    const own = [`--endpoints=${member!.clientUrl}`, `--cacert=${ca.caFile}`, `--cert=${tls.cert}`, `--key=${tls.key}`];
    for (const command of ["user add root:se:cret", "user grant-role root root", "auth enable"]) {
      assert.equal((await runCommand(etcdctl, [...start, ...own, ...command.split(" ")])).exit, 0);
    }
    const env = {
      ETCD_ADVERTISE_CLIENT_URLS: `${member!.clientUrl},https://other.test:2379`,
      ETCD_CERT_FILE: tls.cert,
      ETCD_KEY_FILE: tls.key,
    };
    const check = (more: Record<string, string>) => runCommand("sh", [script], { env: { ...env, ...more } });
    const passwordFile = join(ca.directory, "password");
    await writeFile(passwordFile, "\ufeffse:cret\r\n");
    const healthy = [
      { ETCD_ROOT_PASSWORD: "se:cret", ETCD_TRUSTED_CA_FILE: ca.caFile },
      { ETCD_ROOT_PASSWORD_FILE: passwordFile },
      { ETCD_ROOT_PASSWORD: "outdated", ETCDCTL_USER: "root:se:cret" },
    ];
    for (const more of healthy) {
      const { exit, stderr } = await check(more);
      assert.equal(exit, 0, stderr);
    }
    assert.match((await check({ ETCD_ROOT_PASSWORD: "wrong" })).stderr, /authentication failed/);
  });
});
