// Goal: the search, the tree and the changes view show what is there, and say what they may have missed.
import assert from "node:assert/strict";
import { test } from "node:test";
import { usePage } from "./page-test.ts";
import { callApi, putAll } from "./served-page.ts";

const shared = usePage({
  prepare: async ({ endpoint }) => {
    await putAll(endpoint, [
      ["/odd/bin\0ary", "1"],
      ["/odd/back\\slash", "a needle"],
    ]);
    for (let n = 0; n < 300; n++) await putAll(endpoint, [[`/list/${1_000 + n}`, ""]]);
  },
});

test("Enter searches all keys for a name as the tree shows it", async () => {
  const field = shared.page.getByLabel("Find keys");
  await shared.open("/keys");
  for (const [sought, key] of [
    [String.raw`bin\x00`, String.raw`/odd/bin\x00ary`],
    [String.raw`back\\slash`, String.raw`/odd/back\\slash`],
  ]) {
    await field.fill(sought!);
    await field.press("Enter");
    await shared.page.getByText("1 key found.").waitFor();
    await shared.item(key!).waitFor();
  }
});

test("Enter starts the search also before the page has found the readable keys", async () => {
  const { page } = shared;
  await shared.open("/cluster");
  const typed = Promise.withResolvers<void>();
  await page.route("**/kv/range", (route) => typed.promise.then(() => route.continue()).catch(() => {}));
  await page.getByRole("link", { name: "Keys" }).click();
  await page.getByLabel("Find keys").fill("slash");
  await page.getByLabel("Find keys").press("Enter");
  typed.resolve();
  await page.getByText("1 key found.").waitFor();
});

test("including values discards the result of a search without them", async () => {
  const { page } = shared;
  await shared.open("/keys");
  await page.getByLabel("Find keys").fill("needle");
  await shared.button("Search all keys").click();
  await page.getByText("Nothing found.").waitFor();
  await page.getByLabel("Include values").check();
  await page.getByText("Nothing found.").waitFor({ state: "detached" });
  await shared.button("Search all keys").click();
  await page.getByText("1 key found.").waitFor();
});

test("a new key is revealed in the tree, also far down a closed prefix", async () => {
  const { page } = shared;
  await shared.open("/keys");
  await shared.button("New key").click();
  await page.getByLabel("Key name").fill("/list/1250-new");
  await shared.button("Continue").click();
  await shared.button("Create key").click();
  await page.locator(".cm-content").fill("value");
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await page.getByRole("treeitem", { name: "1250-new", selected: true }).waitFor();
});

test("changes that were compacted during a pause are reported as missing", async () => {
  const { page, member } = shared;
  await shared.open("/changes");
  await page.getByText("Watching:").waitFor();
  await shared.button("Pause").click();
  await page.getByText("Paused.").waitFor();
  for (const key of ["/gap/1", "/gap/2", "/gap/3"]) await putAll(member.endpoint, [[key, ""]]);
  const { header } = await callApi<{ header: { revision: string } }>(member.endpoint, "kv/range", { key: "YQ==" });
  await callApi(member.endpoint, "kv/compaction", { revision: header.revision });
  await shared.button("Resume").click();
  await page.getByText(`Changes before revision ${header.revision} may be missing`).waitFor();
  await page.getByRole("row", { name: "/gap/3" }).waitFor();
  assert.deepEqual(shared.pageErrors, []);
});
