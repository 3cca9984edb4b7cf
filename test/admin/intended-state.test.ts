// Machines that run, but are not what their settings describe, or that have certificates from another CA.
// @weight core
import assert from "node:assert/strict";
import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import type { Finding } from "../../src/platform/base/index.ts";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { examineConfig } from "../../src/server/check-config/check-config.ts";
import { loopbackHost, spareLoopbackHost } from "../support/addresses.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { getText } from "../support/get-text.ts";
import { Host, hangTimeout } from "../support/hosts/host.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

async function createHost(t: TestContext, name: string): Promise<Host> {
  t.after(() => host.kill());
  const ports = { client: await reservePort(), peer: await reservePort() };
  const host = new Host({ name, address: loopbackHost, ports, directory: await temporaryDirectory(t) });
  return host;
}

async function restart(host: Host): Promise<void> {
  await host.stop();
  const ready = host.log.shows(/ready to (serve|forward) client requests/, hangTimeout);
  host.start();
  assert.ok(await ready, host.log.tail);
}

async function startMember(t: TestContext, name: string, ...flags: string[]): Promise<Host> {
  const host = await createHost(t, name);
  const place = ["--name", name, "--address", host.address, "--data-dir", host.at("data"), ...host.portFlags];
  await host.ctl("init", "--single", "--skip-check", ...place, ...flags);
  await restart(host);
  return host;
}

async function diagnose(host: Host, ...flags: string[]): Promise<Map<string | undefined, Finding>> {
  const findings: Finding[] = JSON.parse((await host.tryCtl(["doctor", "-w", "json", ...flags])).stdout);
  return new Map(findings.map((finding) => [finding.code, finding]));
}

test("a member that was started before it was configured still starts, and says so everywhere", async (t) => {
  const m1 = await startMember(t, "m1");
  const [file, own] = [m1.at("etcd.conf"), `m1=http://${m1.address}:${m1.ports.peer}`];
  const original = readFileSync(file, "utf8");
  const other = `http://${spareLoopbackHost}:${await reservePort()}`;
  const changes = {
    "role-differs": `ETCD_PROXY=on\nETCD_PROXY_ENDPOINTS=${other}\n`,
    "cluster-differs": `ETCD_INITIAL_CLUSTER=${own},m2=${other}\n`,
  };
  assert.ok(![...(await diagnose(m1)).keys()].some((code) => code! in changes));
  for (const [code, lines] of Object.entries(changes)) {
    await m1.stop();
    writeFileSync(file, original + lines);
    const { text, exitCode } = await examineConfig("json", { argv: ["--config-file", file], env: {}, readFile });
    assert.ok(exitCode === 0 && text.includes(code), text);
    await restart(m1);
    assert.equal((await diagnose(m1)).get(code)?.severity, "warning");
    const proxy = [`${code}=${spareLoopbackHost}`, "--out", m1.directory];
    const { exit, stdout, stderr } = await m1.tryCtl(["cluster", "add-proxy", ...proxy, "--yes", ...m1.plainFlags]);
    assert.match(stderr, /this machine is not as intended/);
    assert.ok(exit === 1 && !stdout.includes("Done"));
  }
});

test("a member reports that no administrator can log in", async (t) => {
  const m1 = await startMember(t, "m1", "ETCD_BCRYPT_COST=4");
  const ctl = (command: string) => m1.ctl(...m1.plainFlags, ...command.split(" "));
  for (const command of ["user add root --no-password", "user add ops:pw", "user grant-role ops root", "auth enable"]) {
    await ctl(command);
  }
  assert.ok(!(await diagnose(m1)).has("admin-locked-out"));
  await ctl("--user ops:pw user delete ops");
  assert.ok((await diagnose(m1)).has("admin-locked-out"));
});

test("a proxy reports settings that name another cluster, and switches only for a join file", async (t) => {
  const members = await Promise.all([startMember(t, "a"), startMember(t, "b")]);
  const [[a, b], web] = [members, await createHost(t, "web")];
  const url = `http://127.0.0.1:${web.ports.client}`;
  for (const member of members) {
    const place = ["--out", member.directory, "--client-port", `${web.ports.client}`, "--data-dir", web.at("data")];
    await member.ctl("cluster", "add-proxy", `web=${spareLoopbackHost}`, "--yes", ...place);
    await member.ctl(...member.plainFlags, "put", "cluster", member.name);
  }
  const join = (member: Host) => web.ctl("init", "--from", member.at("web.join"), "--yes");
  const served = async () => (await web.ctl("--endpoints", url, "get", "cluster", "--print-value-only")).trim();
  await join(a);
  await restart(web);
  assert.match(await join(a), /Nothing to do/);

  appendFileSync(web.at("etcd.conf"), `ETCD_PROXY_ENDPOINTS=${b.plainFlags[1]}\n`);
  await restart(web);
  const isReported = async () => (await getText(`${url}/appliance/conditions`))?.body.includes("proxy-cluster-differs");
  await eventually("the condition", isReported, hangTimeout);
  assert.equal(await served(), "a");

  await web.stop();
  assert.match(await join(b), /leave the former cluster/);
  await restart(web);
  assert.deepEqual([await served(), await isReported()], ["b", false]);
  await b.stop();
  assert.match(await join(b), /Nothing to do/, "a cluster that is down is not forgotten");
});

test("without an identity, the added commands use the member's certificate, and name TLS errors", async (t) => {
  const m1 = await startMember(t, "m1", "--tls", "--offline-ca");
  await m1.ctl("put", "a/b", "c");
  for (const kind of ["admin", "backup"]) rmSync(m1.at("pki", `m1-${kind}.pem`), { force: true });
  const backup = ["backup", "--member-file", m1.at("etcd.conf"), "--directory", m1.at("backups")];
  assert.ok((await diagnose(m1)).has("quorum-ok"));
  assert.match(await m1.ctl("ls", "a/"), /a\/b/);
  assert.match(await m1.ctl("cluster", "restart", "--when-safe", "--dry-run"), /Restart 1 of 1/);
  await m1.ctl(...backup);

  const plain = await diagnose(m1, "--endpoints", m1.clientUrl.replace("https", "http"));
  assert.match(plain.get("server-unreachable")!.text, /if this port needs TLS/);
  rmSync(m1.at("pki", "m1.key"));
  assert.match((await diagnose(m1)).get("server-unreachable")!.text, /unknown authority.*TLS is the likely cause/);
  const { stderr } = await m1.tryCtl([...backup, "--metrics-file", m1.at("backup.prom")]);
  assert.match(stderr, /^Error: backup failed: .*cannot read \S+m1\.key.*ETCDCTL_CERT.*\n$/);
  assert.match(readFileSync(m1.at("backup.prom"), "utf8"), /^etcd_backup_last_run_success\S+ 0$/m);
});
