// Goal: doctor's remedies for members, their addresses and proxies work as printed.
import assert from "node:assert/strict";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { applianceVersion } from "../../src/platform/base/index.ts";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { Machine } from "../faults/machine.ts";
import { addresses, appUser } from "../lifecycle/site.ts";
import { freeAddress } from "../support/addresses.ts";
import type { Host } from "../support/hosts/host.ts";
import { findMemberId, install } from "./installation.ts";
import { type Diagnosis, findCommand, type Terminal } from "./terminal.ts";

const cluster = { flags: ["--cluster"] };

/** The copy differs only in its directory and its ports. */
function cloneHost(from: Host, to: Host): void {
  for (const name of ["pki", "data"]) cpSync(from.at(name), to.at(name), { recursive: true });
  const settings = readFileSync(from.at("etcd.conf"), "utf8")
    .replaceAll(from.directory, to.directory)
    .replaceAll(`:${from.ports.client}`, `:${to.ports.client}`)
    .replaceAll(`${from.address}:${from.ports.peer}`, `${to.address}:${to.ports.peer}`);
  writeFileSync(to.at("etcd.conf"), settings);
}

test("remedies that change the membership", async (t) => {
  const { site, m1, open, row } = await install(t, { size: 1 });
  const { host } = m1;

  await row("member-unstarted", async () => {
    await host.ctl("member", "add", "m2", "--learner", `--peer-urls=https://${addresses[1]}:${host.ports.peer}`);
    const found = await m1.awaitFinding("member-unstarted");
    await found.run("etcdctl");
    await found.awaitGone();
  });

  await row("member-unstarted, as a voter that has cost the quorum", async () => {
    await host.ctl("member", "add", "m2", `--peer-urls=https://${addresses[1]}:${host.ports.peer}`);
    const found = await m1.awaitFinding("member-unstarted", { says: /needs a quorum/ });
    const lost = await m1.awaitFinding("quorum-lost");
    await lost.run("etcdctl cluster recover", { flags: [...site.restartFlags, "--yes"] });
    await found.awaitGone();
  });

  await row("voters-single", async () => {
    const added = [
      await site.addHost("m2", addresses[1]!, host.ports),
      await site.addHost("m3", addresses[2]!, host.ports),
    ];
    const found = await m1.awaitFinding("voters-single");
    await found.run("etcdctl", {
      fill: { "NAME=ADDRESS,NAME=ADDRESS": added.map(({ name, address }) => `${name}=${address}`).join() },
      flags: [...host.portFlags, "--yes"],
      reactions: added.map((other) => ({
        says: new RegExp(`etcdctl init --from ${other.name}\\.join`),
        run: () =>
          open(other).type(
            `etcdctl init --from ${host.at(`${other.name}.join`)} --data-dir ${other.at("data")} --yes && systemctl start etcd`,
          ),
      })),
    });
    await found.awaitGone();
  });
});

test("remedies for the members of a cluster", async (t) => {
  const { site, m1, m2, m3, open, row } = await install(t);
  const peerUrl = `https://${m3.host.address}:${m3.host.ports.peer}`;
  const id = await findMemberId(m1, "m3");
  const listWrongUrl = async () =>
    m1.host.ctl("member", "update", id, `--peer-urls=${peerUrl},https://${m3.host.address}:${await reservePort()}`);

  await row("settings-peer-urls-differ", async () => {
    await listWrongUrl();
    const found = await m3.awaitFinding("settings-peer-urls-differ");
    await found.run("etcdctl member update", { fill: { ID: id, URLS: peerUrl } });
    await found.awaitGone();
  });

  await row("peer-urls-dead", async () => {
    await listWrongUrl();
    const found = await m1.awaitFinding("peer-urls-dead", cluster);
    assert.ok((await found.run("etcdctl member list")).includes(id));
    await found.run("etcdctl member update", { fill: { ID: id, URLS: peerUrl } });
    await found.awaitGone();
  });

  await row("backup-unverified", async () => {
    await m1.type("systemctl start etcd-backup");
    await Promise.all([m2.host.stop(), m3.host.stop()]);
    await m1.host.tryCtl(["backup"], m1.backupSettings);
    const found = await m1.awaitFinding("backup-unverified", { flags: ["--backup", m1.host.at("backups")] });
    for (const { host } of [m2, m3]) host.start();
    await site.waitUntilHealthy();
    await found.run("systemctl");
    await found.awaitGone();
  });

  await row("member-cloned", async () => {
    const clone = open(await site.addHost("m3", m3.host.address));
    await m3.host.stop();
    cloneHost(m3.host, clone.host);
    m3.host.start();
    await site.waitUntilHealthy();
    clone.host.start();
    const found = await m1.awaitFinding("member-cloned", cluster);
    await found.run("systemctl", { on: clone });
    await found.awaitGone();
  });

  await row("release-differs", async () => {
    await m3.host.stop();
    const machine = new Machine(m3.host, await freeAddress());
    try {
      machine.install("0.9.9");
      machine.start();
      const found = await m1.awaitFinding("release-differs", cluster);
      machine.install(applianceVersion);
      await machine.run(findCommand(found.finding, "systemctl"));
      await found.awaitGone();
    } finally {
      await m3.host.kill();
      machine.close();
    }
  });
});

test("remedies for proxies", async (t) => {
  const { site, m1, open, row } = await install(t, { size: 1 });
  const login = { flags: ["--user", `${appUser.user}:${appUser.password}`] };
  const p1 = open(site.proxy, `http://localhost:${site.proxy.ports.client}`);

  async function addProxy(found: Diagnosis, { host }: Terminal): Promise<string> {
    const place = ["--client-port", `${host.ports.client}`, "--data-dir", host.at("data")];
    await found.run("etcdctl cluster add-proxy", {
      on: m1,
      fill: { "NAME=ADDRESS": `${host.name}=${host.address}` },
      flags: [...place, "--yes"],
    });
    return m1.host.at(`${host.name}.join`);
  }

  /** Without systemd, `init --from` asks for the restart. */
  async function rejoin(found: Diagnosis): Promise<void> {
    await found.run("etcdctl init --from", { fill: { "NAME.join": await addProxy(found, p1) }, flags: ["--yes"] });
    await p1.host.restart();
    await found.awaitGone();
  }

  await row("proxies-cloned", async () => {
    const host = await site.addHost("p2", p1.host.address);
    const p2 = open(host, `http://localhost:${host.ports.client}`);
    cloneHost(p1.host, host);
    host.start();
    const found = await m1.awaitFinding("proxies-cloned");
    assert.match(await found.run("etcdctl cluster proxies"), /p1/);
    await p2.type(`etcdctl init --from ${await addProxy(found, p2)} --yes && systemctl restart etcd`);
    await p2.awaitFinding("quorum-ok", login);
    await found.awaitGone();
    await host.stop();
  });

  await row("proxy-no-members, with a revoked certificate", async () => {
    await m1.host.ctl("cluster", "remove", "p1", "--yes");
    await rejoin(await p1.awaitFinding("proxy-no-members", { ...login, says: /join file/ }));
  });

  await row("proxy-no-members, with an expired certificate", async () => {
    await Promise.all([p1.host.stop(), m1.host.stop()]);
    site.advanceClock(400);
    for (const { host } of [m1, p1]) host.start();
    await site.waitUntilHealthy();
    await rejoin(await p1.awaitFinding("proxy-no-members", { ...login, says: /join file/ }));
  });
});
