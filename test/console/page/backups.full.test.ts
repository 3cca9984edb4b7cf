// Goal: operators see which of the service's backups they can rely on, in the console and from doctor.
// @reads systemd/etcd-backup.service
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { readdir, readFile, stat, truncate, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import type { Locator } from "playwright-core";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { usePage } from "./page-test.ts";
import { putAll, startMember } from "./served-page.ts";

const root = mkdtempSync(join(tmpdir(), "console-backups-"));
const directory = join(root, "default");
after(() => rmSync(root, { recursive: true }));
// The member reads the variable too.
process.env.ETCD_BACKUP_DIRECTORY = directory;

const shared = usePage({ start: () => startMember(["--console"]), consoleArgs: [`--backup=${directory}`] });
const [etcdctl, ...first] = ownCommand("etcdctl");
const section = (name: string): Locator => shared.page.getByRole("region", { name });
const badgeOf = (name: string): Locator => section("Backups").getByRole("row", { name }).locator(".badge");

/** Runs the unit's command with the unit's variables, whose paths are moved. @returns the name of the backup */
async function runService(): Promise<string> {
  const unit = await readFile(join(import.meta.dirname, "../../../systemd/etcd-backup.service"), "utf8");
  const args = /^ExecStart=\/usr\/bin\/etcdctl (.+)$/m.exec(unit)![1]!.split(" ");
  const variables = unit.matchAll(/^Environment=(\w+)=.*\/(.+)$/gm).map(([, name, file]) => [name, join(root, file!)]);
  const env = { ...Object.fromEntries(variables), ETCDCTL_ENDPOINTS: shared.member.endpoint };
  await writeFile(join(root, "etcd.conf"), `ETCD_LISTEN_CLIENT_URLS=http://${shared.member.endpoint}\n`);
  await putAll(shared.member.endpoint, [["/key", "value"]]);
  const { exit, stderr } = await runCommand(etcdctl, [...first, ...args], { env });
  assert.equal(exit, 0, stderr);
  return (await readdir(directory))
    .filter((name) => name.startsWith("etcd-") && name.endsWith(".db"))
    .sort()
    .at(-1)!;
}

async function runDoctor(): Promise<string> {
  const args = [...first, "doctor", `--endpoints=${shared.member.endpoint}`, `--backup=${directory}`];
  const { stdout } = await runCommand(etcdctl, args);
  return stdout
    .split("\n")
    .filter((line) => line.includes(" backups: "))
    .join("\n");
}

test("the lack of backups is explained in both languages", async () => {
  const { page } = shared;
  await shared.open("/cluster");
  await page.getByText(`No backups yet in ${directory}. Enable them`).waitFor();
  await page.getByLabel("Language").selectOption("zh");
  await section("备份").getByText(`${directory} 中还没有备份`).waitFor();
  assert.doesNotMatch((await section("备份").textContent())!, /No backups|Enable/);
  await page.getByLabel("Language").selectOption("en");
});

test("the service's backup is verified, in the console of etcdctl and of the member", async () => {
  const name = await runService();
  for (const url of [shared.served.url, `http://${shared.member.endpoint}/console/`]) {
    await shared.page.goto("about:blank");
    await shared.page.goto(`${url}#/cluster`);
    assert.equal(await badgeOf(name).textContent(), "verified");
  }
  assert.match(await runDoctor(), /^fine +backups: [^\n]*$/);
});

test("a text file and a truncated backup are not verified, and doctor warns of each", async () => {
  const nightly = join(directory, "nightly.db");
  await writeFile(nightly, "This is not a snapshot.\n".repeat(100));
  assert.match(await runDoctor(), /^warning +backups: .*nightly\.db, is not verified: it is not a snapshot[^\n]*$/);
  await utimes(nightly, 0, 0);
  const name = await runService();
  // This length still looks like that of a database and its checksum.
  await truncate(join(directory, name), (await stat(join(directory, name))).size - 4_096);
  assert.match(await runDoctor(), /^warning +backups: .*\.db, is not verified: it is truncated[^\n]*$/);
  await shared.open("/cluster");
  for (const file of ["nightly.db", name]) assert.equal(await badgeOf(file).textContent(), "not verified");
  assert.equal(await section("Backups").getByText("verified", { exact: true }).count(), 1);
  await section("Findings").locator(".note.warning", { hasText: "it is truncated" }).waitFor();
  assert.deepEqual(shared.pageErrors, []);
});
