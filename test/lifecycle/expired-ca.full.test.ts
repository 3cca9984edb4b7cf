// @reads docs/how-to/tls.md
// The way back from an expired CA, with the commands of the manual and those that they print.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import type { Finding } from "../../src/platform/base/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { copyFiles } from "../support/copy-files.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { awaitCurrentCertificates } from "./certificates.ts";
import { appUser, Site } from "./site.ts";

const page = readFileSync(new URL("../../docs/how-to/tls.md", import.meta.url), "utf8");
const section = /### Replace an expired CA\n(.*?)\n### /s.exec(page)![1]!;
const [replace, verify] = [...section.matchAll(/^ {3}etcdctl (.*)$/gm)].map(([, args]) => args!.split(" "));

async function expireAndReturn(t: TestContext, { isRotating }: { readonly isRotating: boolean }): Promise<void> {
  const site = await Site.create(t);
  const [m1, m2, m3] = site.members as [Host, Host, Host];
  const all = [...site.members, site.proxy];
  const listExpired = async (...command: string[]): Promise<Finding[]> => {
    const output = JSON.parse((await m2.tryCtl([...command, "-w", "json"])).stdout);
    return ((output.findings ?? output) as Finding[]).filter(({ code }) => code === "certificate-expired");
  };
  await m1.ctl("put", "app/before", "1");
  await m1.ctl("certs", "issue", "client", "alice", "mallory", "--days", "4000");
  await m1.ctl("certs", "issue", "client", "brief");
  await m1.ctl("certs", "revoke", "mallory");
  // The proxy renews in time, until its certificate ends with the CA.
  for (let days = 0; days < 3_300; days += 300) {
    site.advanceClock(300);
    await awaitCurrentCertificates(site);
  }
  site.advanceClock(300);
  const endsWithCa = (host: Host) =>
    host.certificate(host === site.proxy ? "p1-proxy.pem" : `${host.name}.crt`)!.validTo ===
    m1.certificate("ca.crt")!.validTo;
  await eventually("all have renewed", async () => all.every(endsWithCa), hangTimeout);
  await m2.ctl("certs", "issue", "client", "bob");
  if (isRotating) {
    await m2.ctl("certs", "rotate-ca");
    const trusts = (host: Host) => readFileSync(host.at("pki/ca.crt"), "utf8");
    await eventually(
      "all trust the next CA",
      async () => all.every((host) => trusts(host) === trusts(m2)),
      hangTimeout,
    );
  }
  await Promise.all(all.map((host) => host.kill()));
  site.advanceClock(100);
  for (const host of [m1, m2, site.proxy]) host.start();

  for (const command of [
    ["doctor", "--command-timeout", "1s"],
    ["certs", "show"],
  ]) {
    const remedies = (await listExpired(...command)).map(({ remedy }) => remedy);
    assert.ok(
      remedies.some((remedy) => remedy!.includes(`run etcdctl ${replace!.join(" ")} on`)),
      remedies.join(),
    );
  }
  for (const command of ["renew", "renew m2", "issue client carol", "issue member", "rotate-ca"]) {
    await m2.refuses(["certs", ...command.split(" ")], /the CA expired on .* etcdctl certs rotate-ca --force/);
  }

  const printed = await m2.ctl(...replace!);
  const issued = [...printed.matchAll(/^Issued a certificate for (\w+)/gm)].map(([, name]) => name);
  assert.deepEqual(issued, ["alice", "bob", "m1", "m2", "m3", "p1"]);
  await copyFiles(printed, { from: m2, to: all });
  m3.start();
  await eventually("the cluster is healthy", () => m2.ctl(...verify!), hangTimeout);
  const viaProxy = [
    "--endpoints",
    `http://localhost:${site.proxy.ports.client}`,
    "--user",
    `${appUser.user}:${appUser.password}`,
  ];
  assert.equal(
    await eventually("the proxy serves", () => site.proxy.ctl("get", "app/before", ...viaProxy), hangTimeout),
    "app/before\n1\n",
  );
  await awaitCurrentCertificates(site);
  assert.deepEqual(await listExpired("doctor", "--cluster"), []);
  site.advanceClock(300);
  await awaitCurrentCertificates(site);
}

test("a cluster whose CA has expired returns with one command and the files that it lists", (t) =>
  expireAndReturn(t, { isRotating: false }));

test("so does one whose CA has expired after the first step of a rotation", (t) =>
  expireAndReturn(t, { isRotating: true }));
