// Goal: doctor's remedies for certificates work as printed.
import assert from "node:assert/strict";
import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { awaitCurrentCertificates } from "../lifecycle/certificates.ts";
import { dayMs } from "../lifecycle/site.ts";
import { copyFiles } from "../support/copy-files.ts";
import { addSettings, install } from "./installation.ts";

test("remedies for certificates that do not renew themselves", async (t) => {
  const { site, m1, row } = await install(t, { size: 1 });
  addSettings(m1, "ETCD_AUTO_RENEW_CERTS=false");
  await m1.host.restart();
  await site.waitUntilHealthy();

  await row("certificate-expired", async () => {
    // Doctor hears of it from the member only with an identity that is still valid, and without verification.
    const identity = m1.host.at("valid.pem");
    copyFileSync(m1.host.at("pki/m1-admin.pem"), identity);
    await m1.host.ctl("certs", "renew", "m1", "--days", "1");
    site.advanceClock(2);
    const flags = [
      "--endpoints",
      m1.host.clientUrl,
      "--cert",
      identity,
      "--key",
      identity,
      "--insecure-skip-tls-verify",
    ];
    const found = await m1.awaitFinding("certificate-expired", { flags, says: /etcdctl/ });
    await found.run("etcdctl certs");
    await found.awaitGone([]);
  });

  await row("certificate-expired, with the identity", async () => {
    await m1.host.ctl("certs", "renew", "m1", "--days", "1");
    site.advanceClock(2);
    const found = await m1.awaitFinding("certificate-expired");
    await found.run("etcdctl certs", { fill: { NAME: "m1" } });
    await found.awaitGone();
  });
});

test("remedies for the settings of a member with TLS", async (t) => {
  const { m1, row } = await install(t, { size: 1 });
  const { host } = m1;
  const original = readFileSync(host.at("etcd.conf"), "utf8");
  const restartWith = async (...lines: string[]) => {
    writeFileSync(host.at("etcd.conf"), original);
    addSettings(m1, ...lines);
    await host.restart();
  };

  await row("role-differs", async () => {
    await restartWith("ETCD_PROXY=on", `ETCD_PROXY_ENDPOINTS=${host.clientUrl}`);
    const found = await m1.awaitFinding("role-differs");
    await restartWith();
    await found.awaitGone();
  });

  await row("renewal-blocked, without the CA", async () => {
    await host.stop();
    renameSync(host.at("pki/authority.json"), host.at("authority.json"));
    host.start();
    const found = await m1.awaitFinding("renewal-blocked", { says: /restore that file/ });
    renameSync(host.at("authority.json"), host.at("pki/authority.json"));
    await found.awaitGone();
  });

  await row("renewal-blocked, by files that it cannot replace", async () => {
    // A test cannot have files in /run/credentials. A member without --cert-file has the same obstacle.
    const plain = original
      .replace(/^ETCD_(CERT|KEY)_FILE/gm, "ETCD_CLIENT_$1_FILE")
      .replace(/^ETCD_\w+_CLIENT_URLS=.*/gm, (line) => line.replaceAll("https:", "http:"));
    writeFileSync(host.at("etcd.conf"), plain);
    await host.restart();
    const found = await m1.awaitFinding("renewal-blocked", { says: /^unset ETCD_AUTO_RENEW_CERTS/ });
    writeFileSync(host.at("etcd.conf"), plain.replace(/^ETCD_AUTO_RENEW_CERTS=.*/m, ""));
    await host.restart();
    await found.run("etcdctl certs renew");
    await found.awaitGone();
  });
});

test("remedies for a cluster that shares its CA", async (t) => {
  const { site, m1, m3, row } = await install(t);
  const cluster = { flags: ["--cluster"] };

  await row("renewal-blocked, by a damaged file", async () => {
    await awaitCurrentCertificates(site);
    writeFileSync(m3.host.at("pki/authority.json"), "damaged");
    const found = await m1.awaitFinding("renewal-blocked", { ...cluster, says: /fix the error/ });
    assert.match(m3.host.log.text, /cannot renew the certificates.*delete it/);
    rmSync(m3.host.at("pki/authority.json"));
    await found.run("systemctl", { on: m3 });
    await awaitCurrentCertificates(site);
    await found.awaitGone();
  });

  await row("renewal-blocked, by a revocation", async () => {
    await m3.host.ctl("certs", "revoke", "m3", "--force");
    const found = await m1.awaitFinding("renewal-blocked", { ...cluster, says: /certs issue/ });
    const printed = await found.run("etcdctl", { fill: { "NAME=ADDRESS": `m3=${m3.host.address}` } });
    await copyFiles(printed, { from: m1.host, to: [m3.host] });
    await found.awaitGone();
    await awaitCurrentCertificates(site);
  });

  await row("certificate-expiring", async () => {
    const end = m1.host.certificate("ca.crt")!.validToDate.getTime();
    const hosts = [...site.members, site.proxy];
    await Promise.all(hosts.map((host) => host.stop()));
    site.advanceClock(Math.floor((end - site.nowMs) / dayMs) - 100);
    for (const host of site.members) host.start();
    await site.waitUntilHealthy();
    await m1.host.ctl("cluster", "remove", "p1", "--yes");
    const found = await m1.awaitFinding("certificate-expiring", { ...cluster, says: /rotate-ca/ });
    let printed = await found.run("etcdctl certs");
    for (const step of [2, 3]) {
      printed = await m1.type(/^Next:\n +(.*)/m.exec(printed)![1]!);
      assert.match(printed, new RegExp(`Step ${step} of 3`));
    }
    await found.awaitGone();
  });
});
