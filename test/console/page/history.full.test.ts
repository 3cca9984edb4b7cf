// Goal: a key's history says only what is known, and restores a value once.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { Locator } from "playwright-core";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { addUsers, logIn } from "./accounts.ts";
import { usePage } from "./page-test.ts";
import { callApi, putAll, ServedPage, startMember, toBase64 } from "./served-page.ts";

const shared = usePage();

const versions = (): Locator => shared.page.getByRole("list", { name: "Versions" }).getByRole("listitem");
const showHistory = (): Promise<void> => shared.page.getByRole("radio", { name: "History" }).check();

test("a double click restores a value once, and is not announced as a change by somebody else", async () => {
  const { page, member } = shared;
  for (const value of ["first", "second"]) await putAll(member.endpoint, [["twice", value]]);
  await shared.open("/keys/key/twice");
  await showHistory();
  await versions().nth(1).getByRole("button").click();
  await shared.button("Restore this value").dblclick();
  await page.getByText("version 3").waitFor();
  await versions().nth(2).waitFor();
  assert.deepEqual(await page.locator(".notice > span").allInnerTexts(), ["Value restored."]);
  assert.equal(await shared.button("Restore this value").count(), 0);
  assert.equal(await page.getByText("The key was just modified.").count(), 0);
});

test("the history of a key that was never deleted ends with its creation, and speaks of no deletion", async () => {
  const { page, member } = shared;
  await putAll(member.endpoint, [["young", "1"]]);
  await shared.open("/keys/key/young");
  await showHistory();
  await page.getByText("These are all versions since the key was created.").waitFor();
  await versions().filter({ hasText: "created" }).waitFor();
  assert.doesNotMatch(await page.locator(".history").innerText(), /delet/i);
  await shared.button("Check whether it existed before").click();
  await page.getByText("No older versions are retained.").waitFor();
  assert.equal(await versions().count(), 1);
});

test("audit logs that cannot be read are named, and the others still show their writers", async (t) => {
  const { page, member } = shared;
  const directory = await temporaryDirectory(t);
  const [missing, log] = [join(directory, "missing.log"), join(directory, "audit.log")];
  const { header } = await callApi<{ header: { revision: string } }>(member.endpoint, "kv/put", {
    key: toBase64("audited"),
  });
  const line = { time: "2030-06-15T02:00:00.000Z", remote: "10.0.0.7:40122", user: "ann", wrote: true };
  await writeFile(log, `${JSON.stringify({ ...line, revision: Number(header.revision) })}\n`);
  const served = await ServedPage.start(
    member.endpoint,
    [missing, directory, log].map((file) => `--audit-log=${file}`),
  );
  t.after(() => served.stop());
  await page.goto(served.url);
  await shared.item("audited").click();
  await showHistory();
  await versions().filter({ hasText: "ann" }).waitFor();
  await page.getByText(`the audit log ${missing} does not exist`).waitFor();
  await page.getByText(`cannot read the audit log ${directory} (EISDIR)`).waitFor();
});

test("a user without the role root reads a history without an error", async (t) => {
  const { page } = shared;
  const member = await startMember(["--console=true", `--audit-log=${join(await temporaryDirectory(t), "audit.log")}`]);
  t.after(() => member.stop());
  await addUsers(member);
  await page.goto(`http://${member.endpoint}/console/#/keys/key/%2Fteam%2Fa`);
  await logIn(page, "reader");
  await showHistory();
  await page.getByText("Users with the role root also see who made these changes.").waitFor();
  assert.equal(await versions().count(), 1);
  assert.equal(await page.getByText("Permission denied").count(), 0);
  assert.deepEqual(shared.pageErrors, []);
});
