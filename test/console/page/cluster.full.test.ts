// Goal: operators see members, and change them only after seeing the equivalent command.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { usePage } from "./page-test.ts";
import { callApi } from "./served-page.ts";

const backups = mkdtempSync(join(tmpdir(), "console-backups-"));
writeFileSync(join(backups, "monday.db"), "a".repeat(2000));
after(() => rmSync(backups, { recursive: true }));

const shared = usePage({ consoleArgs: [`--backup=${backups}`] });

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
  await page
    .getByRole("dialog")
    .getByText(/member remove [0-9a-f]+$/)
    .waitFor();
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
