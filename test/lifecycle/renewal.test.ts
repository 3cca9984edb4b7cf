// The shared CA and self-renewing certificates, on a cluster with TLS, users and a proxy.
import assert from "node:assert/strict";
import { appendFileSync, copyFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import type { CaState } from "../../src/admin/certs/ca-state.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { copyFiles } from "../support/copy-files.ts";
import { getText } from "../support/get-text.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { awaitCurrentCertificates } from "./certificates.ts";
import { addresses, appUser, dayMs, Site } from "./site.ts";

const login = ["--user", `${appUser.user}:${appUser.password}`];
const throughProxy = (proxy: Host) => ["--endpoints", `http://localhost:${proxy.ports.client}`];

/** With new connections everywhere, which old certificates would not get. */
async function restartAndWrite(site: Site, key: string): Promise<void> {
  await Promise.all([...site.members, site.proxy].map((host) => host.restart()));
  const put = () => site.proxy.ctl("put", key, "1", ...throughProxy(site.proxy), ...login);
  await eventually("the proxy serves", put, hangTimeout);
  await site.waitUntilHealthy();
}

test("a cluster with a proxy lives through five years without a command, and outlives its first machine", async (t) => {
  const site = await Site.create(t);
  const [m1, m2, m3] = site.members as [Host, Host, Host];
  const serials = new Set<string>();
  for (let days = 0; days < 5 * 365; days += 100) {
    site.advanceClock(100);
    await awaitCurrentCertificates(site);
    serials.add(site.proxy.certificate("p1-proxy.pem")!.serialNumber);
  }
  assert.equal(serials.size, 7, "the first certificate, and one for every 300 days");
  for (const host of [...site.members, site.proxy]) assert.doesNotMatch(host.log.text, /"level":"error"/);
  await restartAndWrite(site, "app/later");
  assert.match(await m3.ctl("certs", "show"), /^m2 +member .* renews itself.*\n.*\np1 +proxy .* renews itself/m);

  await t.test("the CA is rotated from any machine, with nothing to copy", async () => {
    for (const host of [m2, m3, m1]) assert.doesNotMatch(await host.ctl("certs", "rotate-ca"), /tar |copy /);
    await awaitCurrentCertificates(site);
    await restartAndWrite(site, "app/rotated");
  });

  await t.test("members that were all down until their certificates expired come back", async () => {
    await Promise.all(site.members.map((host) => host.kill()));
    site.advanceClock(400);
    // As after a crash between writing a certificate and its key.
    copyFileSync(m2.at("pki/m2-admin.pem"), m2.at("pki/m2.key"));
    rmSync(m3.at("pki/authority.json"));
    for (const host of [m1, m2]) host.start();
    await eventually("they have a quorum", () => m2.ctl("get", "app/rotated"), hangTimeout);
    // Without the CA and a valid certificate, a machine needs new files.
    await copyFiles(await m1.ctl("certs", "issue", "member", `m3=${m3.address}`), { from: m1, to: [m3] });
    m3.start();
    await site.proxy.destroy();
    site.proxy = await site.addProxy("p1");
    await awaitCurrentCertificates(site);
  });

  await t.test("revoked machines cannot connect or renew, even with the CA's key", async () => {
    assert.match((await m2.tryCtl(["certs", "revoke", "m1"])).stderr, /m1 is a current member/);
    await m1.kill();
    assert.match((await m2.tryCtl(["certs", "revoke", "--lost"])).stderr, /no response .* from m1/);
    const before = [m1.certificate("m1.crt")!, site.proxy.certificate("p1-proxy.pem")!];
    assert.match(await m2.ctl("certs", "revoke", "m1", "p1"), /The disk of m1 has the CA's key/);
    const isRejected = async () => (await m1.tryCtl(["get", "a", "--endpoints", m3.clientUrl])).exit !== 0;
    await eventually("m3 rejects the admin identity of m1", isRejected, hangTimeout);
    site.advanceClock(300);
    const from = m1.log.end;
    m1.start();
    assert.ok(await m1.log.shows(/cannot|failed/, { ...hangTimeout, from }));
    await eventually(
      "m2 has renewed",
      async () => m2.certificate("m2.crt")!.validToDate > before[0]!.validToDate,
      hangTimeout,
    );
    assert.equal(m1.certificate("m1.crt")!.serialNumber, before[0]!.serialNumber);
    assert.equal(site.proxy.certificate("p1-proxy.pem")!.serialNumber, before[1]!.serialNumber);
    // Once its certificates have expired it issues new ones, whose serial numbers no other member knows.
    site.advanceClock(100);
    const hasIssued = async () => m1.certificate("m1.crt")!.serialNumber !== before[0]!.serialNumber;
    await eventually("m1 has issued itself certificates", hasIssued, hangTimeout);
    assert.ok(m1.certificate("m1-admin.pem")!.validToDate.getTime() > site.nowMs);
    assert.ok(await isRejected(), "m3 rejects the new admin identity of m1");
  });
});

test("everything works again after all clocks were wrong, and doctor announces the end of the CA", async (t) => {
  const site = await Site.create(t, { size: 1 });
  const [[m1], { proxy }] = [site.members as [Host], site];
  const readStartMs = () => proxy.certificate("p1-proxy.pem")!.validFromDate.getTime();
  for (let jump = 0; jump < 2; jump++) {
    site.advanceClock(260);
    await eventually("the proxy has renewed", async () => readStartMs() > site.nowMs - dayMs, hangTimeout);
  }
  site.advanceClock(-520);
  await eventually("the proxy has a valid certificate", async () => readStartMs() < site.nowMs, hangTimeout);
  await restartAndWrite(site, "app/corrected");
  site.advanceClock(3_500);
  const warning = /m1.*-ca-file expires in 1[45]\d days.*\n.*etcdctl certs rotate-ca/;
  await eventually("doctor warns", async () => warning.test((await m1.tryCtl(["doctor"])).stdout), hangTimeout);
});

test("a proxy whose clock is ahead renews once, and is revoked by a CA that does not know that certificate", async (t) => {
  const site = await Site.create(t, { size: 1 });
  const [[m1], { proxy }] = [site.members as [Host], site];
  await awaitCurrentCertificates(site);
  await proxy.stop();
  const backup = readFileSync(m1.at("pki/authority.json"));
  writeFileSync(proxy.at("clock"), String(300 * dayMs));
  const from = proxy.log.end;
  proxy.start({ TEST_CLOCK_FILE: proxy.at("clock") });
  assert.ok(await proxy.log.shows(/already due for renewal/, { ...hangTimeout, from }), proxy.log.tail);
  // The request that confirms the new certificate would also be the next renewal.
  await awaitCurrentCertificates(site);
  await Promise.all([proxy.stop(), m1.stop()]);
  const { issued } = JSON.parse(readFileSync(m1.at("pki/authority.json"), "utf8")) as CaState;
  assert.equal(issued.filter(({ name }) => name === "p1").length, 2);

  writeFileSync(m1.at("pki/authority.json"), backup);
  assert.match((await m1.tryCtl(["certs", "revoke", "p1"])).stderr, /not in effect yet: m1 is not running/);
  m1.start();
  await site.waitUntilHealthy();
  proxy.start();
  assert.ok(await m1.log.shows(/the machine p1\/\w+ is revoked/, { ...hangTimeout, from: 0 }), site.logTails);
  assert.notEqual((await proxy.tryCtl(["get", "app/a", ...throughProxy(proxy), ...login])).exit, 0);
});

test("a move without flags continues when this machine's settings are ahead of its member", async (t) => {
  const site = await Site.create(t, { size: 2 });
  const [m1] = site.members as [Host];
  const settings = readFileSync(m1.at("etcd.conf"), "utf8");
  writeFileSync(m1.at("etcd.conf"), settings.replaceAll(`//${m1.address}:`, `//${addresses[2]}:`));
  m1.address = addresses[2]!;
  assert.match(await m1.ctl("cluster", "move", `m1=${m1.address}`, ...site.restartFlags, "--yes"), /Done\n$/);
  assert.ok((await m1.ctl("member", "list")).includes(m1.clientUrl));
});

test("a proxy from a join file serves gRPC, JSON, v2 and other machines, and lends its clients no identity", async (t) => {
  const site = await Site.create(t, { size: 1 });
  const [m1] = site.members as [Host];
  appendFileSync(m1.at("etcd.conf"), "ETCD_ENABLE_V2=true\n");
  await m1.restart();
  await site.waitUntilHealthy();
  const exposed = await site.addProxy("p2", "--expose");
  assert.doesNotMatch(readFileSync(exposed.at("p2.join"), "utf8"), /authority/);
  await m1.ctl("certs", "issue", "client", "app");
  const [caFile, cert, key] = ["ca.crt", "app.crt", "app.key"].map((name) => m1.at("ca/clients/app", name)) as [
    string,
    string,
    string,
  ];
  const remote = ["--endpoints", exposed.clientUrl, "--cacert", caFile];
  await m1.ctl("put", "app/a", "1", ...remote, "--cert", cert, "--key", key, ...login);
  assert.notEqual((await m1.tryCtl(["get", "app/a", ...remote, ...login])).exit, 0);
  assert.match((await site.proxy.tryCtl(["get", "app/a", ...throughProxy(site.proxy)])).stderr, /user name is empty/);

  const post = (path: string, body: unknown, headers = {}) =>
    fetch(`http://localhost:${site.proxy.ports.client}${path}`, {
      method: "POST",
      body: JSON.stringify(body),
      headers,
    });
  const loggedIn = await post("/v3/auth/authenticate", { name: "app", password: appUser.password });
  const { token } = JSON.parse(await loggedIn.text());
  const range = JSON.parse(await (await post("/v3/kv/range", { key: btoa("app/a") }, { authorization: token })).text());
  assert.equal(atob(range.kvs[0].value), "1");
  const v2 = (method: string, path: string, init: RequestInit = {}) =>
    fetch(`http://localhost:${site.proxy.ports.client}/v2/${path}`, { method, ...init });
  const asRoot = { authorization: `Basic ${btoa("root:pw")}` };
  assert.equal((await v2("PUT", "auth/users/root", { body: '{"user":"root","password":"pw"}' })).status, 201);
  assert.equal((await v2("PUT", "auth/enable")).status, 200);
  assert.equal((await v2("DELETE", "auth/roles/guest", { headers: asRoot })).status, 200);
  assert.equal((await v2("PUT", "keys/a?value=1")).status, 401);
  assert.equal((await v2("PUT", "keys/a?value=1", { headers: asRoot })).status, 201);
  // A client knows the proxy's certificate, but not its key.
  const request = JSON.stringify({ certificate: site.proxy.certificate("p1-proxy.pem")!.toString(), trusted: "" });
  assert.equal((await post("/appliance/certificate", { request, signature: "" })).status, 400);
  const asProxy = { caFile, cert: exposed.at("pki/p2-proxy.pem"), key: exposed.at("pki/p2-proxy.pem") };
  assert.equal(await getText(`https://${m1.address}:${m1.ports.peer}/appliance/ca`, { tls: asProxy }), undefined);
});

test("an offline CA stays on its machine, renews nothing, and issues only for the cluster that trusts it", async (t) => {
  const site = await Site.create(t, { size: 2, initFlags: ["--offline-ca"] });
  const [m1, m2] = site.members as [Host, Host];
  for (const host of [m1, m2, site.proxy]) {
    assert.doesNotMatch(readFileSync(host.at("etcd.conf"), "utf8"), /^ETCD_AUTO_RENEW_CERTS/m);
    assert.ok(!existsSync(host.at("pki/authority.json")));
  }
  await m2.ctl("certs", "init", "--offline-ca");
  assert.match(
    (await m2.tryCtl(["certs", "issue", "client", "a"])).stderr,
    /the cluster at .* does not trust the CA in/,
  );
  site.advanceClock(340);
  assert.match(await m1.ctl("certs", "show"), /p1: the certificate expires in \d+ days.*\n.*etcdctl certs renew p1/);
  await copyFiles(await m1.ctl("certs", "renew"), { from: m1, to: [m2, site.proxy] });
  site.advanceClock(100);
  await restartAndWrite(site, "app/later");

  await t.test("it is shared as the manual describes", async () => {
    renameSync(m1.at("ca/authority.json"), m1.at("pki/authority.json"));
    for (const host of [m1, m2]) {
      appendFileSync(host.at("etcd.conf"), "ETCD_AUTO_RENEW_CERTS=true\n");
      await host.restart();
      await site.waitUntilHealthy();
    }
    await site.proxy.destroy();
    site.proxy = await site.addProxy("p1");
    site.advanceClock(250);
    await awaitCurrentCertificates(site);
  });
});
