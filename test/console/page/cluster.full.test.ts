// Goal: operators see members, and change them only after seeing the equivalent command.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { usePage } from "./page-test.ts";
import { callApi, putAll, toBase64 } from "./served-page.ts";

const backups = mkdtempSync(join(tmpdir(), "console-backups-"));
writeFileSync(join(backups, "monday.db"), "a".repeat(2000));
after(() => rmSync(backups, { recursive: true }));

const shared = usePage({ consoleArgs: [`--backup=${backups}`] });

test("a learner is added, joins with the settings that are shown, and is removed", async (t) => {
  const { page } = shared;
  await shared.open("/cluster");
  await page.getByRole("row", { name: /leader/ }).waitFor();
  assert.equal(await shared.button("Remove …").count(), 0);
  await shared.button("Add member …").click();
  const [peerUrl, clientUrl] = [`http://${await freeAddress()}`, `http://${await freeAddress()}`];
  for (const [name, urls, error] of [
    ["second", "nonsense", "Expected URLs such as"],
    ["second", "http://127.0.0.1:99999", "a port from 1 to 65535"],
    ["second", "http://127.0.0.1:0", "a port from 1 to 65535"],
    ["default", peerUrl, "Another member has this name"],
    ["a=b", peerUrl, "A name cannot contain"],
  ] as const) {
    await page.getByLabel("Name").fill(name);
    await page.getByLabel("Peer URLs").fill(urls);
    await page.getByText(error).waitFor();
    assert.ok(await shared.button("Add").isDisabled());
  }
  await page.getByLabel("Name").fill("new one");
  await page.getByText(`member add 'new one' --peer-urls=${peerUrl} --learner`).waitFor();
  await shared.button("Add").click();
  const settings = await page.getByRole("figure", { name: "Settings of the new member" }).locator("code").textContent();
  await page.keyboard.press("Escape");

  const unstarted = page.getByRole("row", { name: new RegExp(peerUrl) });
  await unstarted.waitFor();
  assert.deepEqual(await unstarted.locator(".badge").allTextContents(), ["learner", "not started"]);
  assert.match((await unstarted.getByRole("rowheader").innerText()).trim(), /^[0-9a-f]+\s+http:\S+$/);
  assert.deepEqual(await unstarted.getByRole("button").allTextContents(), ["Remove …"]);
  const findings = page.getByRole("region", { name: "Findings" });
  await findings.getByText("was added and never started").waitFor();
  assert.doesNotMatch((await findings.textContent())!, /--cluster/);

  const env = Object.fromEntries(settings!.matchAll(/^(\w+)="(.*)"$/gm).map(([, name, value]) => [name, value]));
  const urls = [
    `--listen-peer-urls=${peerUrl}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
  ];
  const command = [...ownCommand("etcd"), ...urls, `--data-dir=${await temporaryDirectory(t)}`];
  const learner = new EtcdProcess(command, { env: { PATH: process.env.PATH, ...env } });
  t.after(() => learner.kill());
  const row = page.getByRole("row", { name: /new one/ });
  await row.getByRole("button", { name: "Promote …" }).waitFor();
  await findings.getByText("was added and never started").waitFor({ state: "detached" });
  await row.getByRole("button", { name: "Remove …" }).click();
  await page
    .getByRole("dialog")
    .getByText(/member remove [0-9a-f]+$/)
    .waitFor();
  await shared.button("Remove").click();
  await row.waitFor({ state: "detached" });
});

test("Compact discards only the history before the chosen revision, and only when it is confirmed", async () => {
  const { page, member } = shared;
  for (const value of ["2", "3", "4"]) await putAll(member.endpoint, [["/key", value]]);
  const readAt = (revision: number) => callApi(member.endpoint, "kv/range", { key: toBase64("/key"), revision });
  await shared.open("/cluster");
  await shared.button("Compact …").click();
  await page.getByText("is lost permanently").waitFor();
  await page.getByText("compaction --physical 4").waitFor();
  for (const revision of ["", "0", "-1", "5", "2x"]) {
    await page.getByLabel("Oldest revision to keep").fill(revision);
    await page.getByText("Expected a revision from 1 to 4").waitFor();
    assert.ok(await shared.button("Compact").isDisabled());
  }
  await shared.button("Cancel").click();
  await readAt(2);
  // The second time, there is nothing left to discard.
  for (let round = 0; round < 2; round++) {
    await shared.button("Compact …").click();
    await page.getByLabel("Oldest revision to keep").fill("3");
    await shared.button("Compact").click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
  }
  await assert.rejects(readAt(2), /has been compacted/);
  await readAt(3);
});

test("a report that is out of date states no absence", async () => {
  const { page } = shared;
  await shared.open("/cluster");
  const absences = page.getByText(/No alarms\.|No proxy is known|do not use TLS|checks? passed/);
  await absences.nth(3).waitFor();
  await page.route("**/api/**", (route) => route.abort());
  await absences.first().waitFor({ state: "detached" });
  assert.equal(await page.getByRole("main").getByRole("button", { name: "…" }).count(), 0);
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
  await page.getByRole("dialog").getByText("alarm disarm").waitFor();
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
