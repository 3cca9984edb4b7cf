// A member that cannot renew its certificates is reported, and one that missed a rotation takes the cluster's CA.
import assert from "node:assert/strict";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import type { Finding } from "../../src/platform/base/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { copyFiles } from "../support/copy-files.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { awaitCurrentCertificates } from "./certificates.ts";
import { Site } from "./site.ts";

test("a member that missed a rotation renews again, and doctor reports one that cannot", async (t) => {
  const site = await Site.create(t);
  const [m1, m2, m3] = site.members as [Host, Host, Host];
  const listBlocked = async () => {
    const findings = JSON.parse((await m1.tryCtl(["doctor", "--cluster", "-w", "json"])).stdout) as Finding[];
    return findings.filter(({ code }) => code === "renewal-blocked").map(({ member, params }) => [member, params]);
  };
  await awaitCurrentCertificates(site);
  await m3.stop();
  for (let step = 0; step < 3; step++) {
    await m1.ctl("certs", "rotate-ca", "--force");
    const trusts = (host: Host) => readFileSync(host.at("pki/ca.crt"), "utf8");
    const follows = (host: Host, file: string) =>
      trusts(host) === trusts(m1) && host.certificate(file)!.verify(m1.certificate("ca.crt")!.publicKey);
    const haveFollowed = async () => follows(m2, "m2.crt") && follows(site.proxy, "p1-proxy.pem");
    await eventually("the others have followed", haveFollowed, hangTimeout);
  }
  await copyFiles(await m1.ctl("certs", "issue", "member", `m3=${m3.address}`), { from: m1, to: [m3] });
  m3.start();
  await awaitCurrentCertificates(site);
  assert.equal(globSync(m3.at("pki/authority.json.before-*")).length, 1);
  site.advanceClock(300);
  await awaitCurrentCertificates(site);
  assert.deepEqual(await listBlocked(), []);

  writeFileSync(m3.at("pki/authority.json"), "damaged");
  await eventually("doctor reports m3", async () => (await listBlocked()).length > 0, hangTimeout);
  assert.deepEqual(await listBlocked(), [["m3", { reason: "failing" }]]);
  assert.match(m3.log.text, /cannot renew the certificates.*it is damaged; delete it/);
  rmSync(m3.at("pki/authority.json"));
  await m3.restart();
  await site.waitUntilHealthy();
  await awaitCurrentCertificates(site);
  // The CA can take a minute to arrive, which m3 reports. The finding ends at its next check after that.
  await eventually("doctor no longer reports m3", async () => (await listBlocked()).length === 0, hangTimeout);
});
