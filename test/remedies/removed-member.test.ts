// Goal: doctor finds the machine that upstream's `member remove` leaves with access, and its remedy works as printed.
import assert from "node:assert/strict";
import { test } from "node:test";
import { awaitCurrentCertificates } from "../lifecycle/certificates.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import { findMemberId, install } from "./installation.ts";

test("the remedy for a member that was removed without a revocation", async (t) => {
  const { site, m1, m3, row } = await install(t);

  await row("machine-lost", async () => {
    await awaitCurrentCertificates(site);
    await m3.host.stop();
    assert.doesNotMatch((await m1.host.tryCtl(["doctor", "-w", "json"])).stdout, /machine-lost/);
    const id = await findMemberId(m1, "m3");
    await eventually("m3 is removed", () => m1.host.ctl("member", "remove", id), hangTimeout);
    const found = await m1.awaitFinding("machine-lost");
    assert.match(await found.run("etcdctl certs revoke"), /Revoked all certificates of m3\//);
    await found.awaitGone();
  });
});
