// Goal: doctor's remedies for certificates work as printed.
import assert from "node:assert/strict";
import { copyFileSync } from "node:fs";
import { test } from "node:test";
import { dayMs } from "../lifecycle/site.ts";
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
});

test("the remedy for a CA that expires", async (t) => {
  const { site, m1, row } = await install(t);

  await row("certificate-expiring", async () => {
    const end = m1.host.certificate("ca.crt")!.validToDate.getTime();
    const hosts = [...site.members, site.proxy];
    await Promise.all(hosts.map((host) => host.stop()));
    site.advanceClock(Math.floor((end - site.nowMs) / dayMs) - 100);
    for (const host of site.members) host.start();
    await site.waitUntilHealthy();
    await m1.host.ctl("cluster", "remove", "p1", "--yes");
    const found = await m1.awaitFinding("certificate-expiring", { flags: ["--cluster"], says: /rotate-ca/ });
    let printed = await found.run("etcdctl certs");
    for (const step of [2, 3]) {
      printed = await m1.type(/^Next:\n +(.*)/m.exec(printed)![1]!);
      assert.match(printed, new RegExp(`Step ${step} of 3`));
    }
    await found.awaitGone();
  });
});
