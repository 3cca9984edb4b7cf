// Goal: the page also works with upstream etcd, whose transactions are small and whose watches report less.
import assert from "node:assert/strict";
import { test } from "node:test";
import { usePage } from "./page-test.ts";
import { callApi, startMember, toBase64 } from "./served-page.ts";

const shared = usePage({
  start: () => startMember([], "upstream"),
  prepare: async ({ endpoint }) => {
    for (let n = 0; n < 150; n++) {
      await callApi(endpoint, "kv/put", { key: toBase64(`/set/${n}`), value: toBase64(String(n)) });
    }
    for (const value of ["first", "second"]) {
      await callApi(endpoint, "kv/put", { key: toBase64("/past"), value: toBase64(value) });
    }
    await callApi(endpoint, "kv/deleterange", { key: toBase64("/past") });
  },
});

test("a prefix is renamed in batches, deleted atomically, and restored from its deletion", async () => {
  const { page } = shared;
  await shared.open("/keys/prefix/%2Fset%2F");
  await shared.button("Rename …").click();
  await page.getByLabel("New prefix").fill("/moved/");
  await shared.button("Preview").click();
  await shared.button("Rename").click();
  await page.getByRole("heading", { name: "/moved/" }).waitFor();
  await shared.button("Delete …").click();
  await shared.button("Delete 150 keys").click();
  await shared.notice("150 keys deleted.").waitFor();
  await shared.button("Restore …").click();
  await page.getByRole("button", { name: /150 keys: \/moved\// }).click();
  await shared.button("Preview").click();
  await shared.button("Restore").click();
  await page.getByText("150 keys written.").waitFor();
});

test("a deleted key shows its history", async () => {
  await shared.open("/keys/key/%2Fpast");
  await shared.page.getByRole("radio", { name: "History" }).check();
  const versions = shared.page.getByRole("list", { name: "Versions" }).getByRole("listitem");
  await versions.nth(2).waitFor();
  assert.equal(await versions.count(), 3);
});

test("leases and locks are shown", async () => {
  const { page, member } = shared;
  await callApi(member.endpoint, "lease/grant", { ID: 0xabc, TTL: 600 });
  await callApi(member.endpoint, "kv/put", { key: toBase64("/lock/abc"), lease: 0xabc });
  await shared.open("/leases");
  await page.getByRole("row", { name: /abc.*\/lock\/abc/ }).waitFor();
  await page.locator(".card", { hasText: "/lock" }).waitFor();
});

test("the cluster view shows the member and its findings, and compacts the history", async () => {
  const { page, member } = shared;
  await shared.open("/cluster");
  await page.getByRole("row", { name: /default.*leader.*\d\.\d+\.\d+/ }).waitFor();
  await page.locator(".health .badge", { hasText: /^healthy$/ }).waitFor();
  await page.getByText("No alarms.").waitFor();
  await page.getByText("only one member: if it fails").waitFor();
  await shared.button("Compact …").click();
  await shared.button("Compact").click();
  await shared.notice("Done: Compact the history").waitFor();
  await assert.rejects(callApi(member.endpoint, "kv/range", { key: toBase64("/past"), revision: 2 }), /compacted/);
});

test("authentication is enabled with a new user root, who then logs in", async () => {
  const { page } = shared;
  await shared.open("/access");
  await shared.button("Enable …").click();
  await page.getByLabel("New password").fill("secret");
  await page.getByLabel("Confirm password").fill("secret");
  await shared.button("Enable").click();
  await page.getByLabel("Name").fill("root");
  await page.getByLabel("Password").fill("secret");
  await page.getByRole("dialog").getByRole("button", { name: "Log in" }).click();
  await page.getByText("Authentication is enabled").waitFor();
  await page.getByRole("rowheader", { name: "root" }).first().waitFor();
  assert.deepEqual(shared.pageErrors, []);
});
