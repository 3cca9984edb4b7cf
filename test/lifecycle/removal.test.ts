// Access ends with a removal, or the command fails and completes when it is repeated.
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { eventually } from "../support/cluster/eventually.ts";
import { copyFiles } from "../support/copy-files.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { awaitCurrentCertificates } from "./certificates.ts";
import { addresses, Site } from "./site.ts";

const identity = (host: Host, cert: string, key = cert): string[] => [
  ...["--cacert", host.at("pki/ca.crt")],
  ...["--cert", host.at(cert), "--key", host.at(key)],
];

/** The member cannot change its copy of the CA until the result is called. */
function blockCa(host: Host): () => void {
  rmSync(host.at("pki/.lock"), { force: true });
  mkdirSync(host.at("pki/.lock"));
  return () => rmSync(host.at("pki/.lock"), { recursive: true });
}

test("a machine that leaves loses its access", async (t) => {
  const site = await Site.create(t, { size: 4 });
  const [m1, m2, m3, m4] = site.members as [Host, Host, Host, Host];
  assert.ok(!existsSync(m1.at("ca/clients")), "init issues no client certificate");
  await m1.ctl("certs", "issue", "client", "app");
  await awaitCurrentCertificates(site);
  const read = (...flags: string[]) => m3.tryCtl(["get", "app/a", "--endpoints", m3.clientUrl, ...flags]);
  const awaitRejection = (flags: string[]) =>
    eventually("m3 rejects the identity", async () => (await read(...flags)).exit !== 0, hangTimeout);

  await t.test("a machine without the CA removes nothing", async () => {
    const desk = await site.addHost("desk", addresses[3]!);
    const flags = ["--endpoints", m2.clientUrl, ...identity(m2, "pki/m2-admin.pem"), "--yes"];
    await desk.refuses(["cluster", "remove", "m1", ...flags], /no copy of the cluster's CA, so it cannot revoke m1/);
    assert.match(await m2.ctl("member", "list"), /m1/);
  });

  await t.test("a removal stays pending while a running member lacks the revocation", async () => {
    const remove = ["cluster", "remove", "m1", "--yes"];
    const unblock = blockCa(m3);
    const failed = await m2.tryCtl(remove);
    assert.equal(failed.exit, 1);
    assert.match(failed.stderr, /the revocation is not in effect yet: .*m3 has another copy/);
    assert.match(failed.stdout, /issued on m1, and stay valid: app\..*\n.*only a new CA ends its access/);
    unblock();
    const repeated = await eventually("the removal completes", () => m2.ctl(...remove), hangTimeout);
    assert.match(repeated, /revoke the certificates of m1/);
    assert.match(await m2.ctl(...remove), /^Nothing to do/);
    await awaitRejection(identity(m1, "pki/m1-admin.pem"));
    assert.equal((await read(...identity(m1, "ca/clients/app/app.crt", "ca/clients/app/app.key"))).exit, 0);
  });

  await t.test("the removed machine issues no client certificate, and a member does", async () => {
    await m1.kill();
    await m1.refuses(["certs", "issue", "client", "root"], /the cluster has revoked this machine/);
    await m1.refuses(["certs", "renew", "app"], /the cluster has revoked this machine/);
    assert.match(await m2.ctl("certs", "renew", "app"), /Issued a certificate for app/);
  });

  await t.test("a replacement stays pending until it has the CA", async () => {
    await m4.kill();
    const next = await site.addHost("m4", m4.address, m4.ports);
    await copyFiles(await m2.ctl("certs", "issue", "member", `m4=${m4.address}`), { from: m2, to: [next] });
    const unblock = blockCa(next);
    const place = ["--address", next.address, "--data-dir", next.at("data"), ...next.portFlags];
    const replace = ["init", "--replace", "m4", ...place, "--endpoints", m2.clientUrl, "--wait", "5s", "--yes"];
    const reachesRevocation = async (): Promise<boolean> => {
      const { exit, stderr } = await next.tryCtl(replace);
      assert.equal(exit, 1);
      return /nothing is revoked yet/.test(stderr);
    };
    const first = next.begin(replace);
    await first.until(/start it: etcd/, hangTimeout.withinMs);
    next.start();
    assert.equal((await first.end(hangTimeout.withinMs)).exit, 1);
    // On a busy machine, the short wait can also end at an earlier step.
    await eventually("only the revocation fails", reachesRevocation, hangTimeout);
    unblock();
    const repeated = await eventually("the replacement completes", () => next.ctl(...replace), hangTimeout);
    assert.match(repeated, /revoke the former certificates of m4/);
    await awaitRejection(identity(m4, "pki/m4-admin.pem"));
  });
});

test("the replacement of a member that has never confirmed its files gets other keys", async (t) => {
  const site = await Site.create(t);
  const [m1, m2, m3] = site.members as [Host, Host, Host];
  await Promise.all(site.members.map((host) => host.kill()));
  // As if m3 had been lost before its confirmation has reached the others.
  for (const path of [m1, m2].map((host) => host.at("pki/authority.json")).filter(existsSync)) {
    const withoutConfirmations = (key: string, value: unknown) => (key === "confirmedStep" ? undefined : value);
    writeFileSync(path, JSON.stringify(JSON.parse(readFileSync(path, "utf8"), withoutConfirmations)));
  }
  for (const host of [m1, m2]) host.start();
  await eventually("they have a quorum", () => m1.ctl("get", "a"), hangTimeout);
  const issue = (host: Host) => m1.ctl("certs", "issue", "member", `${host.name}=${host.address}`);
  assert.match(await issue(m3), /^Issued a certificate for m3/);
  assert.match(await issue(m3), /^Kept the certificate for m3/);
});
