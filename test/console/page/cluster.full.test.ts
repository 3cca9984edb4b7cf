// Goal: operators see leases, locks and members, and change them only after seeing the equivalent command.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { usePage } from "./page-test.ts";
import { callApi, toBase64 } from "./served-page.ts";

const backups = mkdtempSync(join(tmpdir(), "console-backups-"));
writeFileSync(join(backups, "monday.db"), "a".repeat(2000));
after(() => rmSync(backups, { recursive: true }));

const shared = usePage({ consoleArgs: [`--backup=${backups}`] });

async function leased(key: string, value: string): Promise<string> {
  const { endpoint } = shared.member;
  const { ID } = await callApi<{ ID: string }>(endpoint, "lease/grant", { TTL: 3000 });
  const hex = BigInt(ID).toString(16);
  await callApi(endpoint, "kv/put", { key: toBase64(key.replace("LEASE", hex)), value: toBase64(value), lease: ID });
  return hex;
}

test("leases show their attached keys; locks and elections show the holder and waiters", async () => {
  const { page } = shared;
  const holder = await leased("/locks/job/LEASE", "host-1");
  const waiting = await leased("/locks/job/LEASE", "host-2");
  const alive = await leased("/alive/host-3", "here");
  await shared.open("/leases");
  const lock = page.getByRole("region", { name: "/locks/job/" });
  await lock.getByText(holder).waitFor();
  const text = (await lock.textContent()) ?? "";
  assert.ok(text.indexOf(holder) < text.indexOf("Waiting"), text);
  assert.ok(text.indexOf(waiting) > text.indexOf("Waiting"), text);
  const row = page.getByRole("row", { name: alive });
  assert.match((await row.textContent()) ?? "", /(49|50) min.*\/alive\/host-3/);
  await row.getByRole("button", { name: "Revoke …" }).click();
  await page.getByText(`lease revoke ${alive}`).waitFor();
  await shared.button("Revoke").click();
  await shared.notice("The lease was revoked.").waitFor();
  await row.waitFor({ state: "detached" });
});

test("a member is added as a learner, and removed, each after its command was shown", async () => {
  const { page } = shared;
  await shared.open("/cluster");
  await page.getByRole("row", { name: /leader/ }).waitFor();
  await shared.button("Add member …").click();
  await page.getByLabel("Name").fill("new one");
  await page.getByLabel("Peer URLs").fill("nonsense");
  await page.getByText("Expected URLs such as").waitFor();
  const peerUrl = `http://${await freeAddress()}`;
  await page.getByLabel("Peer URLs").fill(peerUrl);
  await page.getByText(`member add 'new one' --peer-urls=${peerUrl} --learner`).waitFor();
  await shared.button("Add").click();
  await page.getByText("Start the new member with --initial-cluster-state=existing").waitFor();
  await page.keyboard.press("Escape");
  const row = page.getByRole("row", { name: new RegExp(peerUrl) });
  await row.locator(".badge", { hasText: "no response" }).waitFor();
  await row.getByRole("button", { name: "Remove …" }).click();
  await page.getByText(/member remove [0-9a-f]+$/).waitFor();
  await shared.button("Remove").click();
  await row.waitFor({ state: "detached" });
});

test("a member is defragmented, and alarms are shown and disarmed", async () => {
  const { page, member } = shared;
  await shared.open("/cluster");
  await shared.button("Defragment …").click();
  await page.getByText(`--endpoints=http://${member.endpoint} defrag`).waitFor();
  await shared.button("Defragment").click();
  await shared.notice("Done: Defragment default").waitFor();
  const { members } = await callApi<{ members: { ID: string }[] }>(member.endpoint, "cluster/member/list", {});
  const alarm = { action: "ACTIVATE", memberID: members[0]!.ID, alarm: "NOSPACE" };
  await callApi(member.endpoint, "maintenance/alarm", alarm);
  await page.getByText("Alarm NOSPACE on default").first().waitFor();
  await shared.button("Disarm …").click();
  await page.getByText("alarm disarm").waitFor();
  await shared.button("Disarm").click();
  await page.getByText("No alarms.").waitFor();
});

test("findings, certificates and backups are shown, or the reason they are unavailable", async () => {
  const { page } = shared;
  await shared.open("/cluster");
  for (const name of ["Findings", "Certificates", "Backups"]) {
    const section = page.getByRole("region", { name });
    await section.getByText("Loading …").waitFor({ state: "detached" });
    assert.equal(await section.getByRole("alert").count(), 0, (await section.textContent()) ?? "");
  }
  await page.getByRole("row", { name: /monday\.db.*2 kB/ }).waitFor();
  assert.deepEqual(shared.pageErrors, []);
});

test("the charts are drawn, and show a rate after the second sample", async () => {
  const { page } = shared;
  await shared.open("/cluster");
  await page.getByRole("figure", { name: "Database size" }).getByText("quota").waitFor();
  const requests = page.getByRole("figure", { name: "Requests per second" });
  await requests.locator("canvas").waitFor();
  await requests.locator("b", { hasText: /\d/ }).waitFor();
});

test("the header shows the cluster and its health, and the page the release and the proxies", async () => {
  const { page, member } = shared;
  await (await fetch(`http://${member.endpoint}/cluster`, { headers: { "etcd-proxy": "web1 1.0.7" } })).text();
  await shared.open("/cluster");
  await page
    .getByRole("banner")
    .getByText(/^[0-9a-f]+ healthy$/)
    .waitFor();
  await page.getByRole("row", { name: /appliance \d+\.\d+/ }).waitFor();
  await page
    .getByRole("region", { name: "Proxies" })
    .getByRole("row", { name: /web1.*1\.0\.7/ })
    .waitFor();
});
