// Goal: doctor finds certificates and keys that nobody should have any more, and its remedies work as printed.
import assert from "node:assert/strict";
import { appendFileSync, cpSync, existsSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { Ca } from "../../src/admin/certs/ca.ts";
import { FileWriter } from "../../src/admin/certs/file-writer.ts";
import { loadMachineId } from "../../src/admin/certs/machine-id.ts";
import { dayMs } from "../../src/admin/certs/signing.ts";
import { awaitCurrentCertificates } from "../lifecycle/certificates.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import { findMemberId, install } from "./installation.ts";

test("the remedies for leftover access", async (t) => {
  const { site, m1, m2, m3, open, row } = await install(t);
  const listCodes = async (terminal = m1) => (await terminal.runDoctor([])).map(({ code }) => code).join(" ");
  await awaitCurrentCertificates(site);

  await row("keys-left", async () => {
    const [staged, settings] = [m1.host.at("ca/members/m2/pki"), m1.host.at("ca/members/m2/etcd.conf")];
    await m1.host.ctl("certs", "issue", "member", "m4=127.0.0.9");
    assert.ok(existsSync(m1.host.at("ca/members/m4/pki/m4.key")));
    assert.doesNotMatch(await listCodes(), /keys-left/, "m4 has not received its only copy");
    cpSync(m2.host.at("pki"), staged, { recursive: true });
    writeFileSync(settings, `ETCD_KEY_FILE=${staged}/m2.key\n`);
    assert.doesNotMatch(await listCodes(), /keys-left/, "a member may run from these files");
    rmSync(settings);
    const found = await m1.awaitFinding("keys-left");
    await found.run("rm -r");
    await found.awaitGone();
  });

  await row("root-certificate-left", async () => {
    await m1.host.ctl("certs", "issue", "client", "root");
    assert.doesNotMatch(await listCodes(), /root-certificate-left/, "the operator has asked for this one");
    // This is the record of a renewed certificate. The package tests have the original, from the real release 1.4.
    const place = { directory: m1.host.at("pki"), isShared: true, writer: FileWriter.forUser() };
    const issuedOn = (await loadMachineId(m1.host.at("pki/m1.crt")))!;
    const ca = await Ca.open(place, { now: new Date(), ifMissing: "create" });
    await ca.issue({ name: "root", kind: "client", hosts: [], issuedOn, isFromInit: true }, dayMs);
    ca.close();
    const found = await m1.awaitFinding("root-certificate-left");
    assert.match(found.finding.text, /left on m1 /);
    await found.run("etcdctl certs revoke root");
    await found.awaitGone();
    await found.run("etcdctl certs issue client root");
    assert.doesNotMatch(await listCodes(), /root-certificate-left/);
  });

  await row("a proxy that serves other machines without TLS", async () => {
    const proxy = open(site.proxy);
    assert.doesNotMatch(await listCodes(proxy), /connection-unencrypted/);
    const { finding: unqueried } = await proxy.awaitFinding("members-not-queried", { flags: ["--user", "app:secret"] });
    assert.match(`${unqueried.text}: ${unqueried.remedy}`, /^3 of 3 members .* on a member's machine$/);
    const url = `http://0.0.0.0:${site.proxy.ports.client}`;
    appendFileSync(site.proxy.at("etcd.conf"), `ETCD_LISTEN_CLIENT_URLS=${url}\n`);
    assert.equal((await proxy.awaitFinding("connection-unencrypted")).finding.about, url);
  });

  await row("machine-lost", async () => {
    await m3.host.stop();
    assert.doesNotMatch((await m1.host.tryCtl(["doctor", "-w", "json"])).stdout, /machine-lost/);
    const id = await findMemberId(m1, "m3");
    await eventually("m3 is removed", () => m1.host.ctl("member", "remove", id), hangTimeout);
    const found = await m1.awaitFinding("machine-lost");
    assert.match(await found.run("etcdctl certs revoke"), /Revoked all certificates of m3\//);
    await found.awaitGone();
  });
});
