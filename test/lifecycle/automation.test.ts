// The commands as configuration management runs them: as a dry run, for real, and once more. The cluster has TLS, users
// and a proxy. test/appliance/ansible covers what needs systemd.
import assert from "node:assert/strict";
import { appendFileSync, copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { applianceVersion } from "../../src/platform/base/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { addresses, Site } from "./site.ts";

const json = async (host: Host, ...args: string[]) => JSON.parse(await host.ctl(...args, "-w", "json"));

async function assertUnchanged(host: Host, ...args: string[]) {
  const result = await json(host, ...args);
  assert.equal(result.changed, false, `${args.join(" ")}: ${JSON.stringify(result)}`);
}

/** The real run still finds something to do, so the dry run has not done it. */
async function converge(host: Host, ...args: string[]) {
  const dry = await json(host, ...args, "--dry-run");
  const real = await json(host, ...args);
  assert.deepEqual([dry.changed, dry.dryRun, real.changed], [true, true, true], args.join(" "));
  assert.deepEqual([dry.steps, dry.written], [real.steps, real.written]);
  await assertUnchanged(host, ...args);
  return real;
}

async function assertFails(host: Host, args: string[], expected: RegExp) {
  const { exit, stderr } = await host.tryCtl(args);
  assert.notEqual(exit, 0);
  assert.match(stderr, expected);
}

test("commands converge, and report whether they have changed anything", async (t) => {
  const site = await Site.create(t);
  const [m1, m2, m3] = site.members as [Host, Host, Host];
  const { proxy } = site;
  const list = site.members.map(({ name, address }) => `${name}=${address}`).join();

  await t.test("a new cluster is written once", async () => {
    const host = await site.addHost("n1", addresses[3]!);
    const place = ["--name", "n1", "--data-dir", host.at("data"), ...host.portFlags];
    const init = ["init", "--tls", "--cluster", `n1=${host.address}`, ...place, "ETCD_MAX_TXN_OPS=200"];
    assert.match(await host.ctl(...init, "--recommended=false", "--dry-run"), /history grows/);
    assert.doesNotMatch(await host.ctl(...init, "--dry-run"), /history grows/);
    await host.ctl("certs", "init", "--dry-run");
    assert.deepEqual(readdirSync(host.directory), []);
    assert.equal((await json(host, "cluster", "host")).role, "none");
    await converge(host, ...init);
    await assertUnchanged(host, ...init, "--force");
    appendFileSync(host.at("etcd.conf"), "ETCD_LOG_LEVEL=warn\n");
    await assertUnchanged(host, ...init);
    await assertFails(host, [...init, "--token", "other"], /is left as it is/);
    assert.deepEqual((await json(host, ...init, "--force")).notes, ["these settings are dropped: ETCD_LOG_LEVEL"]);
  });

  await t.test("a cluster that is right is left alone", async () => {
    await assertUnchanged(m1, "cluster", "grow", list, ...m1.portFlags);
    await assertUnchanged(m1, "cluster", "move", list);
    await assertUnchanged(m1, "cluster", "move", "--offline", list);
    await assertUnchanged(m1, "cluster", "recover");
    await assertUnchanged(m1, "cluster", "remove", "--all-except", "m1,m2,m3,p1");
    await assertUnchanged(m1, "cluster", "remove", "--dead-only", "m2,p1");
  });

  await t.test("a rolling restart reaches the other machines through --ssh-command", async () => {
    const plan = await m1.ctl("cluster", "restart", "--when-safe", "--ssh-command", "true {name}", "--dry-run");
    assert.match(plan, /true m2 systemctl restart etcd/);
    await assertFails(m1, ["cluster", "restart", "--ssh-command", "test {name} != m3 && true", "--yes"], /on m3/);
  });

  await t.test("overriding settings are checked together with those of the running member", async () => {
    writeFileSync(m1.at("more"), "ETCD_MAX_TXN_OPS=200\n");
    await assertUnchanged(m1, "cluster", "check-settings", m1.at("more"));
    writeFileSync(m1.at("more"), "ETCD_LIMITS_FILE=/missing\n");
    await assertFails(m1, ["cluster", "check-settings", m1.at("more")], /could not start.*\/missing/s);
  });

  await t.test("certificates are issued and revoked once, and an old join file undoes no revocation", async () => {
    const readCrl = () => readFileSync(proxy.at("pki/revoked.crl"), "base64");
    const before = readCrl();
    await converge(m2, "certs", "issue", "client", "ann");
    await converge(m2, "certs", "revoke", "ann");
    await eventually("the proxy has the CRL", async () => readCrl() !== before || undefined, hangTimeout);
    appendFileSync(proxy.at("etcd.conf"), "ETCD_MAX_CONCURRENT_STREAMS=500\n");
    await assertUnchanged(proxy, "init", "--from", proxy.at("p1.join"));
    const place = ["--out", proxy.directory, "--client-port", `${proxy.ports.client}`, "--data-dir", proxy.at("data")];
    await assertUnchanged(m1, "cluster", "add-proxy", `p1=${proxy.address}`, ...place);
  });

  await t.test("users and roles follow a file", async () => {
    const apply = (text: string) => {
      writeFileSync(m2.at("auth.yml"), text);
      return converge(m2, "auth", "apply", m2.at("auth.yml"), "--yes");
    };
    const put = (user: string, key: string) => [
      "--endpoints",
      `localhost:${proxy.ports.client}`,
      "--user",
      user,
      "put",
      key,
      "1",
    ];
    await apply(`
      roles: { web: [{ access: read, prefix: web/ }, { access: write, key: k }], old: [] }
      users: { bob: { password: one, roles: [web, old, app] }, eve: {} }`);
    await proxy.ctl(...put("bob:one", "k"));
    await apply(`
      roles: { web: [{ access: readwrite, prefix: web/ }], old: absent }
      users: { bob: { password: two, roles: [web] }, eve: absent }`);
    await proxy.ctl(...put("bob:two", "web/a"));
    for (const key of ["k", "app/a"]) await assertFails(proxy, put("bob:two", key), /permission denied/);
    assert.equal(await m2.ctl("user", "list"), "app\nbob\nroot\n");
    await assert.rejects(apply("users: { bob: { roles: [none] } }"), /the role none, which does not exist/);
    await assert.rejects(apply("users: { root: { password: x } }"), /created without a password/);
  });

  const m4 = await site.addHost("m4", addresses[3]!, m1.ports);
  await t.test("a member is added without a waiting command, and gets the settings of the cluster", async () => {
    appendFileSync(m1.at("etcd.conf"), "ETCD_MAX_TXN_OPS=200\nETCD_LOG_LEVEL=error\n");
    const grow = ["cluster", "grow", `m4=${m4.address}`, "--out", m4.at("new"), ...m4.portFlags, "--yes"];
    const init = ["init", "--from", m4.at("m4.join"), "--data-dir", m4.at("data"), "--yes"];
    await converge(m1, ...grow, "--no-wait");
    copyFileSync(m4.at("new/m4.join"), m4.at("m4.join"));
    await m4.ctl(...init, "ETCD_LOG_LEVEL=");
    m4.start();
    assert.deepEqual((await json(m1, ...grow)).added, ["m4"]);
    assert.deepEqual(readdirSync(m4.at("new")), [], "the join file has keys, and is deleted");
    await assertUnchanged(m1, ...grow);
    await assertUnchanged(m4, ...init);
    const settings = readFileSync(m4.at("etcd.conf"), "utf8");
    assert.deepEqual(settings.match(/^ETCD_(MAX_TXN_OPS|LOG_LEVEL)=.*/gm), ["ETCD_MAX_TXN_OPS=200"]);
  });

  await t.test("the member keeps no copy of a proxy's key", () => {
    assert.deepEqual(readdirSync(m1.at("ca/proxies/p1")), []);
  });

  await t.test("a proxy is listed until it is removed", async () => {
    const [listed] = (await json(m2, "cluster", "proxies")).proxies;
    const certificateEnd = proxy.certificate("p1-proxy.pem")!.validToDate.toISOString();
    assert.partialDeepStrictEqual(listed, { name: "p1", version: applianceVersion, certificateEnd, isConnected: true });
    assert.match(await m2.ctl("cluster", "proxies"), /p1 .* connected/);
    await converge(m2, "cluster", "remove", "p1", "--yes");
    assert.deepEqual((await json(m1, "cluster", "proxies")).proxies, []);
    const isCutOff = async () => !(await fetch(`http://localhost:${proxy.ports.client}/health`)).ok || undefined;
    await eventually("the proxy is cut off", isCutOff, hangTimeout);
  });

  await t.test("a join file brings the recommended settings, and those of the host win", async () => {
    const host = await site.addHost("p2", proxy.address);
    const place = ["--out", host.directory, "--client-port", `${host.ports.client}`, "--data-dir", host.at("data")];
    const add = ["cluster", "add-proxy", `p2=${host.address}`, ...place, "--yes"];
    const init = ["init", "--from", host.at("p2.join"), "--yes"];
    await m1.ctl(...add, "--recommended=false");
    await host.ctl(...init, "ETCD_READABLE_JOURNAL=false");
    await converge(m1, ...add);
    await host.ctl(...init);
    assert.deepEqual(readFileSync(host.at("etcd.conf"), "utf8").match(/^ETCD_(ADVERTISE|READABLE|AUTO_COMP).*/gm), [
      `ETCD_ADVERTISE_CLIENT_URLS=http://localhost:${host.ports.client}`,
      "ETCD_READABLE_JOURNAL=false",
    ]);
    await m1.ctl("cluster", "remove", "p2", "--yes");
  });

  await t.test("members are removed and revoked, unless that is unsafe", async () => {
    const remove = (names: string) => ["cluster", "remove", names, "--yes"];
    const findId = async (name: string) =>
      new RegExp(`^(\\w+), started, ${name}`, "m").exec(await m1.ctl("member", "list"))![1]!;
    await assertFails(m1, remove("m1"), /on the machine of a member that stays/);
    await assertFails(m1, remove("m1,m2,m3,m4"), /cannot remove all its voting members/);
    const endpoints = [m1, m2, m3, m4].map(({ clientUrl }) => clientUrl).join();
    await m1.ctl("--endpoints", endpoints, "move-leader", await findId("m2"));
    await m4.kill();
    await assertFails(m1, remove("m3"), /needs m3 while m4 .* is down/);
    assert.deepEqual((await converge(m1, ...remove("m2,m4"))).removed, ["m4", "m2"]);
    // This is what a command leaves behind that is interrupted before the revocation.
    await m1.ctl("member", "remove", await findId("m3"));
    await site.waitUntilHealthy();
    await converge(m1, ...remove("m3"));
    const { machines }: { machines: Record<string, string>[] } = JSON.parse(
      (await m1.tryCtl(["certs", "show", "-w", "json"])).stdout,
    );
    const valid = machines.filter(({ kind, state }) => kind !== "client" && state !== "revoked");
    assert.deepEqual(
      valid.map(({ name }) => name),
      ["m1"],
    );
  });
});
