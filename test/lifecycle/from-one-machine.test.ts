// The commands that act on other machines, with TLS, users and a proxy. test/appliance/guide has a real sshd and units.
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { eventually } from "../support/cluster/eventually.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { startSsh } from "../support/hosts/ssh.ts";
import { awaitCurrentCertificates } from "./certificates.ts";
import { addresses, Site } from "./site.ts";

test("a cluster grows, changes a setting, and gets a proxy and a replacement, all from one machine", async (t) => {
  const site = await Site.create(t, { size: 1 });
  const m1 = site.members[0]!;
  const hosts = [await site.addHost("m2", addresses[1]!, m1.ports), await site.addHost("m3", addresses[2]!, m1.ports)];
  const [m2, m3] = hosts as [Host, Host];
  const reachable = new Map([["m2", m2]]);
  let failing: Host | undefined;
  const ssh = await startSsh(t, {
    find: (name) => reachable.get(name),
    async restart(host) {
      const isFailing = host === failing && readFileSync(host.at("etcd.conf"), "utf8").includes("\nETCD_MAX_TXN_OPS=5");
      await (isFailing ? host.stop() : host.restart());
    },
  });
  const flags = [...ssh, "--out", m1.at("out"), "--yes"];
  const findKeys = () => globSync(["out/*", "ca/members/*/pki", "ca/proxies/*/pki"], { cwd: m1.directory });
  const grow = ["cluster", "grow", `m2=${m2.address},m3=${m3.address}`, ...m1.portFlags, ...flags];

  await t.test("no machine is changed unless all can be reached", async () => {
    const { stderr } = await m1.tryCtl(grow);
    assert.match(stderr, /on m3 .*No route to host \(the connection has failed\)/);
    assert.doesNotMatch(readFileSync(m1.at("etcd.conf"), "utf8") + (await m1.ctl("member", "list")), /^[^#]*m2/m);
    assert.deepEqual(m2.readFiles(), {});
  });

  await t.test("the cluster grows, and no key stays behind", async () => {
    reachable.set("m3", m3);
    await m1.ctl(...grow);
    site.members.push(m2, m3);
    assert.match(await m1.ctl(...grow), /^Nothing to do/);
    assert.deepEqual(findKeys(), []);
  });

  const set = (...operands: string[]) => ["cluster", "set", ...operands, ...site.restartFlags, ...flags];
  const listValues = () =>
    site.members.map((host) => /^ETCD_MAX_TXN_OPS=(.*)/m.exec(readFileSync(host.at("etcd.conf"), "utf8"))?.[1]);

  await t.test("a setting is checked before any member gets it", async () => {
    await awaitCurrentCertificates(site);
    await m1.refuses(set("ETCD_QUOTA_BACKEND_BYTES=8GB"), /quota-backend-bytes/);
    await m1.refuses(set("ETCD_NO_SUCH_SETTING=1"), /sets no setting/);
    await m1.ctl(...set("ETCD_MAX_TXN_OPS=77"));
    assert.deepEqual(listValues(), ["77", "77", "77"]);
  });

  await t.test("all get their former value if one does not return", async () => {
    const id = /^(\w+), started, m3,/m.exec(await m1.ctl("member", "list"))![1]!;
    await m1.ctl("move-leader", id, "--endpoints", site.members.map(({ clientUrl }) => clientUrl).join());
    failing = m3;
    const { exit, stderr } = await m1.tryCtl([...set("ETCD_MAX_TXN_OPS=5"), "--wait", "15s"], {}, 240_000);
    assert.equal(exit, 1);
    assert.equal(stderr.match(/Rolled back: m\d has its former settings/g)?.length, 3, stderr);
    assert.deepEqual(listValues(), ["77", "77", "77"]);
    await site.waitUntilHealthy();
  });

  await t.test("a proxy is set up with its settings", async () => {
    const p2 = await site.addHost("p2", site.proxy.address);
    reachable.set("p2", p2);
    const place = [`p2=${p2.address}`, "--client-port", String(p2.ports.client), "ETCD_LOG_LEVEL=debug"];
    await m1.ctl("cluster", "add-proxy", ...place, ...flags);
    assert.match(readFileSync(p2.at("etcd.conf"), "utf8"), /^ETCD_LOG_LEVEL=debug$/m);
    assert.deepEqual(findKeys(), []);
    site.proxy = p2;
  });

  await t.test("a replacement gets the cluster's settings, and a live member is not replaced", async () => {
    const replace = (address: string) => ["cluster", "replace", `m3=${address}`, ...m1.portFlags, ...flags];
    await awaitCurrentCertificates(site);
    await m1.refuses(replace(addresses[3]!), /m3 .* is alive/);
    await m3.destroy();
    site.members[2] = await site.addHost("m3", m3.address, m1.ports);
    reachable.set("m3", site.members[2]);
    const isDead = async () => (await m1.ctl(...replace(m3.address), "--dry-run")).startsWith("Replace");
    await eventually("the leader has noticed the loss", isDead, hangTimeout);
    await m1.ctl(...replace(m3.address));
    assert.deepEqual(listValues(), ["77", "77", "77"]);
    assert.match(await m1.ctl("certs", "show"), /m3\/\w+ +member, revoked/);
    assert.deepEqual(findKeys(), []);
  });
});
