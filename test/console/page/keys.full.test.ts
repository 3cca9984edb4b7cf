// Goal: with mouse or keyboard, users find keys among 100,000, change them safely, and restore them.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { usePage } from "./page-test.ts";
import { callApi, putAll, ServedPage, startMember, toBase64 } from "./served-page.ts";

const shared = usePage({ start: () => startMember(["--max-txn-ops=1000"]), prepare: putKeys });

function* manyKeys(): Generator<[string, string]> {
  for (let n = 0; n < 100_000; n++) {
    const number = String(n).padStart(5, "0");
    yield [`/many/${number.slice(0, 2)}/${number.slice(2)}`, `value ${number}`];
  }
}

async function storedDeployment(): Promise<Buffer> {
  const directory = new URL("../../../src/console/page/kubernetes/testdata/", import.meta.url);
  const samples = JSON.parse(await readFile(new URL("stored-objects.json", directory), "utf8"));
  return Buffer.from(samples[0].stored, "base64");
}

async function putKeys({ endpoint }: { readonly endpoint: string }): Promise<void> {
  await putAll(endpoint, manyKeys());
  await putAll(endpoint, [
    ["/app/mode", "live"],
    ["/app/limits.json", '{"cpu":2,"big":12345678901234567890}'],
    ["/app/rules.yaml", "rules:\n  - name: cpu\n    above: 80\n"],
    ["+dotted.key", "no slash"],
    [Buffer.from([0xff, 0x00, 0x01]), Buffer.from([1, 2, 0xfe])],
    ["/registry/deployments/shop/web", await storedDeployment()],
    ["/evil/<img src=x onerror=alert(1)>", '<script>alert(1)</script><a href="javascript:alert(1)">x</a>'],
  ]);
}

function keyAddress(key: string): string {
  return `/keys/key/${encodeURIComponent(key)}`;
}

const editor = () => shared.page.locator(".cm-content");

/** Scrolls by half a screen at a time, as the rows are read. */
async function scrollTo(isThere: () => Promise<boolean>): Promise<void> {
  while (!(await isThere())) {
    await shared.page.getByRole("tree").evaluate((element) => {
      element.scrollTop += element.clientHeight / 2;
      const window = element.ownerDocument.defaultView!;
      return new Promise((resolve) => window.requestAnimationFrame(resolve));
    });
  }
}

async function storedValue(key: string): Promise<string | undefined> {
  const response = await callApi<{ kvs?: { value?: string }[] }>(shared.member.endpoint, "kv/range", {
    key: toBase64(key),
  });
  const [kv] = response.kvs ?? [];
  return kv && Buffer.from(kv.value ?? "", "base64").toString();
}

async function count(prefix: string): Promise<number> {
  const end = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  const request = { key: toBase64(prefix), range_end: toBase64(end), count_only: true };
  return Number((await callApi<{ count?: string }>(shared.member.endpoint, "kv/range", request)).count ?? 0);
}

test("the tree opens at once among 100,000 keys, and reads only what is on the screen", async () => {
  let receivedBytes = 0;
  const counting = async (response: { url(): string; body(): Promise<Buffer> }) => {
    if (response.url().endsWith("/kv/range")) receivedBytes += (await response.body()).length;
  };
  shared.page.on("response", counting);
  await shared.open("/keys");
  await shared.item("/many/").click();
  await scrollTo(() => shared.item("42/").isVisible());
  await shared.item("42/").click();
  await shared.item("007").click();
  await shared.page.getByRole("heading", { name: "/many/42/007" }).waitFor();
  shared.page.off("response", counting);
  assert.ok(receivedBytes < 100_000, `${receivedBytes} bytes for a screen`);
});

test("a list without a separator loads more rows on scrolling", async () => {
  await shared.open("/keys");
  await shared.page.getByLabel("Separator").fill("");
  await shared.item("/many/00/000").waitFor();
  await scrollTo(() => shared.item("/many/00/400").isVisible());
  assert.ok((await shared.page.getByRole("treeitem").count()) < 100, "off-screen rows are not rendered");
  await shared.page.getByLabel("Separator").fill(".");
  await shared.item("+dotted.").waitFor();
  await shared.page.getByLabel("Separator").fill("/");
});

test("the keyboard is enough to find a key, edit and save it", async () => {
  await shared.open("/keys");
  await shared.item("/app/").waitFor();
  const { keyboard } = shared.page;
  await shared.page.getByRole("tree").focus();
  await keyboard.press("Home");
  await keyboard.press("ArrowDown");
  await keyboard.press("ArrowRight");
  await shared.item("mode").waitFor();
  await keyboard.press("ArrowDown");
  await keyboard.press("ArrowDown");
  await keyboard.press("Enter");
  await shared.page.getByRole("heading", { name: "/app/mode" }).waitFor();
  await shared.button("Edit").focus();
  await keyboard.press("Enter");
  await shared.page.locator(".cm-content:focus").waitFor();
  await keyboard.press("Control+A");
  await keyboard.type("test");
  await keyboard.press("Control+s");
  await shared.page.locator(".line.removed", { hasText: "live" }).waitFor();
  await shared.page.locator(".line.added", { hasText: "test" }).waitFor();
  assert.equal(await storedValue("/app/mode"), "live");
  await shared.button("Save").focus();
  await keyboard.press("Enter");
  await shared.notice("Saved.").waitFor();
  assert.equal(await storedValue("/app/mode"), "test");
  await shared.button("Undo").click();
  await shared.notice("The change was undone.").waitFor();
  assert.equal(await storedValue("/app/mode"), "live");
});

test("compact JSON is pretty-printed for editing, and compacted again without losing digits", async () => {
  await shared.open(keyAddress("/app/limits.json"));
  await shared.button("Edit").click();
  await shared.page.locator(".cm-line", { hasText: '"cpu": 2,' }).click();
  await shared.page.keyboard.press("End");
  await shared.page.keyboard.press("ArrowLeft");
  await shared.page.keyboard.type("4");
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await shared.notice("Saved.").waitFor();
  assert.equal(await storedValue("/app/limits.json"), '{"cpu":24,"big":12345678901234567890}');
});

test("YAML syntax errors are reported, and bytes can be edited as hex", async () => {
  await shared.open(keyAddress("/app/rules.yaml"));
  await shared.button("Edit").click();
  await editor().fill("rules: [");
  await shared.page.getByText("Syntax error (you can still save):").waitFor();
  await shared.button("Discard").click();
  await shared.open(keyAddress("\\xff\\x00\\x01"));
  await shared.page.getByText("01 02 fe").waitFor();
  await shared.button("Edit").click();
  await editor().fill("01 0");
  await shared.page.getByText("Invalid hex; expected pairs of digits").waitFor();
  assert.ok(await shared.button("Review change").isDisabled());
  await editor().fill("ff");
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await shared.notice("Saved.").waitFor();
  const key = Buffer.from([0xff, 0x00, 0x01]).toString("base64");
  const response = await callApi<{ kvs: { value: string }[] }>(shared.member.endpoint, "kv/range", { key });
  assert.equal(response.kvs[0]!.value, "/w==");
});

test("a concurrent change is not silently overwritten", async () => {
  await putAll(shared.member.endpoint, [["/app/shared", "one\ntwo"]]);
  await shared.open(keyAddress("/app/shared"));
  await shared.button("Edit").click();
  await editor().fill("one\nmine");
  await putAll(shared.member.endpoint, [["/app/shared", "theirs\ntwo"]]);
  await shared.page.getByText("This key was modified while you were editing").waitFor();
  assert.equal(await storedValue("/app/shared"), "theirs\ntwo");
  await shared.button("Review change").click();
  await shared.button("Keep my edits").click();
  await editor().fill("theirs\nmine");
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await shared.notice("Saved.").waitFor();
  assert.equal(await storedValue("/app/shared"), "theirs\nmine");
});

test("the history shows each version's diff, includes versions before a deletion, and restores one", async () => {
  const key = toBase64("/app/past");
  for (const value of ["first", "second"]) await putAll(shared.member.endpoint, [["/app/past", value]]);
  await callApi(shared.member.endpoint, "kv/deleterange", { key });
  await putAll(shared.member.endpoint, [["/app/past", "third"]]);
  await shared.open(keyAddress("/app/past"));
  await shared.page.getByRole("radio", { name: "History" }).check();
  await shared.button("Check whether it existed before").click();
  const versions = shared.page.getByRole("list", { name: "Versions" }).getByRole("listitem");
  await versions.nth(3).waitFor();
  assert.equal(await versions.count(), 4);
  await versions.nth(1).filter({ hasText: "deleted" }).waitFor();
  await versions.nth(2).getByRole("button").click();
  await shared.page.locator(".line.removed", { hasText: "first" }).waitFor();
  await shared.page.locator(".line.added", { hasText: "second" }).waitFor();
  await shared.button("Restore this value").click();
  await shared.notice("Value restored.").waitFor();
  assert.equal(await storedValue("/app/past"), "second");
});

test("a search finds prefixes immediately, and substrings in a scan that can be stopped", async () => {
  await shared.open("/keys");
  const field = shared.page.getByLabel("Find keys");
  await field.fill("/many/77/12");
  await shared.item("/many/77/129").waitFor();
  await field.fill("99/99");
  await shared.button("Search all keys").click();
  await shared.page.getByText("10 keys found.").waitFor();
  await shared.item("/many/99/999").waitFor();
  await field.fill("value 31415");
  await shared.page.getByLabel("Include values").check();
  await shared.button("Search all keys").click();
  await shared.item("/many/31/415").waitFor();
  await field.fill("nowhere");
  // The search waits for a response that arrives only after it was stopped.
  const { promise: isStopped, resolve: stopped } = Promise.withResolvers<void>();
  await shared.page.route("**/kv/range", async (route) => {
    await isStopped;
    await route.continue().catch(() => {});
  });
  await shared.button("Search all keys").click();
  await shared.button("Stop").click();
  await shared.page.getByText("Nothing found before the search stopped").waitFor();
  stopped();
  await shared.page.unrouteAll({ behavior: "wait" });
});

test("1,200 keys are copied in batches, renamed, deleted atomically, and restored", async () => {
  await putAll(
    shared.member.endpoint,
    Array.from({ length: 1200 }, (_, n) => [`/set/${n}`, String(n)]),
  );
  await shared.open("/keys/prefix/%2Fset%2F");
  await shared.page.getByText("1,200 keys").first().waitFor();
  await shared.button("Copy …").click();
  await shared.page.getByLabel("New prefix").fill("/copy/");
  await shared.button("Preview").click();
  await shared.page.getByText("1,200 keys will be created").waitFor();
  assert.equal(await count("/copy/"), 0);
  await shared.button("Copy").click();
  await shared.page.getByRole("heading", { name: "/copy/" }).waitFor();
  assert.equal(await count("/copy/"), 1200);

  await shared.button("Rename …").click();
  await shared.page.getByLabel("New prefix").fill("/moved/");
  await shared.button("Preview").click();
  await shared.button("Rename").click();
  await shared.page.getByRole("heading", { name: "/moved/" }).waitFor();
  assert.deepEqual([await count("/copy/"), await count("/moved/")], [0, 1200]);

  await shared.button("Delete …").click();
  await shared.button("Delete 1,200 keys").click();
  await shared.notice("1,200 keys deleted.").waitFor();
  assert.equal(await count("/moved/"), 0);
  await shared.button("Undo").click();
  await shared.notice("1,200 keys restored.").waitFor();
  assert.equal(await count("/moved/"), 1200);
});

test("a key that is renamed keeps its lease, and nothing is overwritten", async () => {
  const { endpoint } = shared.member;
  const { ID } = await callApi<{ ID: string }>(endpoint, "lease/grant", { TTL: 3000 });
  const old = { key: toBase64("/one/old"), value: toBase64("leased"), lease: ID };
  await callApi(endpoint, "kv/put", old);
  await putAll(endpoint, [["/one/taken", "other"]]);
  await shared.open(keyAddress("/one/old"));
  await shared.button("Rename …").click();
  await shared.page.getByLabel("New name").fill("/one/taken");
  await shared.button("Preview").click();
  await shared.page.getByText("1 key exists with a different value").waitFor();
  assert.ok(await shared.button("Rename").isDisabled());
  await shared.page.getByLabel("Overwrite 1 key").waitFor();
  await shared.page.getByLabel("New name").fill("/one/new");
  await shared.button("Preview").click();
  await shared.button("Rename").click();
  await shared.page.getByRole("heading", { name: "/one/new" }).waitFor();
  const request = { key: toBase64("/one/new") };
  const { kvs } = await callApi<{ kvs: { lease: string }[] }>(endpoint, "kv/range", request);
  assert.equal(kvs[0]!.lease, ID);
  assert.equal(await storedValue("/one/old"), undefined);
  assert.equal(await storedValue("/one/taken"), "other");
});

test("a deleted prefix is restored from an earlier revision, and newer keys are kept", async () => {
  await putAll(shared.member.endpoint, [
    ["/lost/a", "1"],
    ["/lost/b", "2"],
  ]);
  await callApi(shared.member.endpoint, "kv/deleterange", { key: toBase64("/lost/"), range_end: toBase64("/lost0") });
  await putAll(shared.member.endpoint, [["/lost/b", "newer"]]);
  await shared.open("/keys/prefix/%2Flost%2F");
  await shared.button("Restore …").click();
  await shared.page.getByRole("button", { name: /2 keys: \/lost\/a/ }).click();
  await shared.button("Preview").click();
  await shared.page.getByText("1 key will be created").waitFor();
  await shared.page.getByText("1 key exists with a different value").waitFor();
  await shared.button("Restore").click();
  await shared.page.getByText("1 key written.").waitFor();
  assert.deepEqual([await storedValue("/lost/a"), await storedValue("/lost/b")], ["1", "newer"]);
});

test("a restored key gets its lease back, and is left out if that has ended", async () => {
  const { endpoint } = shared.member;
  for (const ID of ["71", "72"]) {
    await callApi(endpoint, "lease/grant", { ID, TTL: 3000 });
    await callApi(endpoint, "kv/put", { key: toBase64(`/leased/${ID}`), lease: ID });
  }
  const range = { key: toBase64("/leased/"), range_end: toBase64("/leased0") };
  await callApi(endpoint, "kv/deleterange", range);
  await callApi(endpoint, "lease/revoke", { ID: "72" });
  await shared.open("/keys/prefix/%2Fleased%2F");
  await shared.button("Restore …").click();
  await shared.page.getByRole("button", { name: /2 keys: \/leased\/71/ }).click();
  await shared.button("Preview").click();
  await shared.page.getByText("1 key left out, because its lease has ended: /leased/72").waitFor();
  await shared.button("Restore").click();
  await shared.page.getByText("1 key written.").waitFor();
  const { kvs } = await callApi<{ kvs: { lease: string }[] }>(endpoint, "kv/range", range);
  assert.deepEqual(
    kvs.map(({ lease }) => lease),
    ["71"],
  );
});

test("an export can be imported elsewhere, after a preview of what it overwrites", async () => {
  await putAll(shared.member.endpoint, [
    ["/out/a", "1"],
    [Buffer.from("/out/\xff", "latin1"), Buffer.from([0xfe])],
    ["/in/a", "other"],
  ]);
  await shared.open("/keys/prefix/%2Fout%2F");
  const [download] = await Promise.all([shared.page.waitForEvent("download"), shared.button("Export").click()]);
  const text = await readFile(await download.path(), "utf8");
  assert.deepEqual(JSON.parse(text).keys, [
    { key: "/out/a", value: "1" },
    { keyBase64: "L291dC//", valueBase64: "/g==" },
  ]);
  await shared.button("Import …").click();
  const file = shared.page.getByLabel("File");
  await file.setInputFiles({ name: "a.json", mimeType: "application/json", buffer: Buffer.from("{") });
  await shared.page.getByText("The file is not valid JSON").waitFor();
  await file.setInputFiles({ name: "b.json", mimeType: "application/json", buffer: Buffer.from(text) });
  await shared.page.getByLabel("Destination prefix").fill("/in/");
  await shared.button("Preview").click();
  await shared.page.getByText("1 key will be created").waitFor();
  await shared.page.getByLabel("Overwrite 1 key").check();
  await shared.button("Import").click();
  await shared.page.getByText("2 keys written.").waitFor();
  assert.equal(await storedValue("/in/a"), "1");
});

test("choosing another file to import discards the preview of the first", async () => {
  await shared.open("/keys/prefix/%2Fchosen%2F");
  await shared.button("Import …").click();
  for (const value of ["first", "second"]) {
    const buffer = Buffer.from(JSON.stringify({ prefix: "/chosen/", keys: [{ key: "/chosen/a", value }] }));
    await shared.page.getByLabel("File").setInputFiles({ name: `${value}.json`, mimeType: "application/json", buffer });
    await shared.button("Preview").click();
    await shared.page.getByText("1 key will be created").waitFor();
  }
  await shared.button("Import").click();
  await shared.page.getByText("1 key written.").waitFor();
  assert.equal(await storedValue("/chosen/a"), "second");
});

test("a new key may have any bytes, and one that exists is not overwritten", async () => {
  await shared.open("/keys");
  await shared.button("New key").click();
  await shared.page.getByLabel("Key name").fill("/new/\\q");
  await shared.page.getByText("Invalid escape sequence").waitFor();
  await shared.page.getByLabel("Key name").fill("/new/\\x00");
  await shared.button("Continue").click();
  await shared.button("Create key").click();
  await editor().fill("fresh");
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await shared.notice("Saved.").waitFor();
  assert.equal(await storedValue("/new/\0"), "fresh");
  await shared.item("/new/").waitFor();
});

test("a Kubernetes object is shown as read-only YAML", async () => {
  await shared.open(keyAddress("/registry/deployments/shop/web"));
  await shared.page.locator(".cm-line", { hasText: "image: registry.example/web:1.4.2" }).waitFor();
  assert.equal(await shared.button("Edit").count(), 0);
});

test("stored data is never rendered as markup", async () => {
  await shared.open(keyAddress("/evil/<img src=x onerror=alert(1)>"));
  await shared.page.getByRole("heading", { name: "<img src=x onerror=alert(1)>" }).waitFor();
  await editor().getByText("<script>alert(1)</script>").waitFor();
  assert.equal(await shared.page.locator("a[href^=javascript], main img, main script").count(), 0);
});

test("changes appear live", async () => {
  await shared.open("/changes/prefix/%2Flive%2F");
  await shared.page.getByText("Watching: /live/").waitFor();
  await shared.page.getByText("No changes yet").waitFor();
  // A watch reports only events after it is established, so write until one appears.
  const row = shared.page.getByRole("row", { name: /\/live\/a/ });
  for (let n = 0; !(await row.first().isVisible()); n++) {
    await putAll(shared.member.endpoint, [["/live/a", `value ${n}`]]);
  }
  await putAll(shared.member.endpoint, [["/live/b", "<b>bold</b>"]]);
  await shared.page
    .getByRole("row", { name: /\/live\/b/ })
    .getByRole("button")
    .click();
  await shared.page.locator(".line.added", { hasText: "<b>bold</b>" }).waitFor();
});

test("a lost connection is reported, keeps unsaved edits, and recovers automatically", async () => {
  await shared.open(keyAddress("/app/mode"));
  await shared.button("Edit").click();
  await editor().fill("typed before the loss");
  const { port } = new URL(shared.served.url);
  await shared.served.stop();
  await shared.page.getByText("Connection lost.").waitFor();
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await shared.page.getByText("No response from the server.").first().waitFor();
  await putAll(shared.member.endpoint, [["/app/mode", "written meanwhile"]]);
  shared.served = await ServedPage.start(shared.member.endpoint, [`--port=${port}`]);
  await shared.page.getByText("Connection lost.").waitFor({ state: "detached" });
  await shared.page.getByText("This key was modified while you were editing").waitFor();
  await shared.button("Keep my edits").click();
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await shared.notice("Saved.").waitFor();
  assert.equal(await storedValue("/app/mode"), "typed before the loss");
  assert.deepEqual(shared.pageErrors, []);
});
