// Goal: renames and imports write the keys that the user has asked for, or nothing.
import assert from "node:assert/strict";
import { test } from "node:test";
import { usePage } from "./page-test.ts";
import { putBytes, readPrefix } from "./stored-keys.ts";

const shared = usePage();

async function read(prefix: string): Promise<Record<string, string>> {
  return Object.fromEntries(await readPrefix(shared.member.endpoint, prefix));
}

async function previewRename(from: string, to: string): Promise<void> {
  await shared.open(`/keys/prefix/${encodeURIComponent(from)}`);
  await shared.button("Rename …").click();
  await shared.page.getByLabel("New prefix").fill(to);
  await shared.button("Preview").click();
}

async function chooseImport(destination: string, file: object): Promise<void> {
  await shared.open(`/keys/prefix/${encodeURIComponent(destination)}`);
  await shared.button("Import …").click();
  const buffer = Buffer.from(JSON.stringify(file));
  await shared.page.getByLabel("File").setInputFiles({ name: "keys.json", mimeType: "application/json", buffer });
  await shared.page.getByText(/keys? in the file/).waitFor();
}

async function finishImport(): Promise<void> {
  await shared.button("Preview").click();
  await shared.button("Import").click();
  await shared.page.getByText(/keys? written/).waitFor();
}

for (const [prefix, length, value] of [
  ["/many/", 60, "same"],
  ["/two/", 0, "same"],
  ["/different/", 60, "other"],
] as const) {
  test(`a rename into its own source is refused, and works in the two steps that it advises: ${prefix}`, async () => {
    const rests = [["x", "same"], ["a/x", value], ...Array.from({ length }, (_, n) => [`k${n}`, "v"])] as const;
    const below = (prefix: string): [string, string][] => rests.map(([rest, value]) => [prefix + rest, value]);
    await putBytes(shared.member.endpoint, below(`${prefix}a/`));
    await previewRename(`${prefix}a/`, prefix);
    await shared.page.getByText(`the new name ${prefix}a/x would still have the old prefix`).waitFor();
    assert.equal(await shared.button("Rename").count(), 0);
    assert.deepEqual(await read(prefix), Object.fromEntries(below(`${prefix}a/`)));
    for (const [from, to] of [
      [`${prefix}a/`, "/between/"],
      ["/between/", prefix],
    ] as const) {
      await previewRename(from, to);
      await shared.button("Rename").click();
      await shared.page.getByRole("heading", { name: to, exact: true }).waitFor();
    }
    assert.deepEqual(await read(prefix), Object.fromEntries(below(prefix)));
  });
}

test("keys move up to a shorter prefix, but not below their own, and not to an empty name", async () => {
  await putBytes(shared.member.endpoint, [
    ["/up/a/", "0"],
    ["/up/a/x", "1"],
  ]);
  await previewRename("/up/a/", "/up/a/b/");
  await shared.page.getByText("the new name /up/a/b/ would still have the old prefix").waitFor();
  await previewRename("/up/a/", "");
  await shared.page.getByText("the key /up/a/ would get an empty name").waitFor();
  await previewRename("/up/a/", "/up/");
  await shared.button("Rename").click();
  await shared.page.getByRole("heading", { name: "/up/", exact: true }).waitFor();
  assert.deepEqual(await read("/up/"), { "/up/": "0", "/up/x": "1" });
});

test("consent to overwrite does not carry over to another destination", async () => {
  await putBytes(
    shared.member.endpoint,
    ["a", "b", "c"].map((name) => [`/consent/${name}/x`, name]),
  );
  await previewRename("/consent/a/", "/consent/b/");
  await shared.page.getByLabel("Overwrite 1 key").check();
  await shared.page.getByLabel("New prefix").fill("/consent/c/");
  await shared.button("Preview").click();
  assert.equal(await shared.page.getByLabel("Overwrite 1 key").isChecked(), false);
});

test("an import keeps its destination when a file is chosen", async () => {
  await chooseImport("/staging/", { prefix: "/live/", keys: [{ key: "/live/a", value: "1" }] });
  assert.equal(await shared.page.getByLabel("Destination prefix").inputValue(), "/staging/");
  await finishImport();
  assert.deepEqual([await read("/staging/"), await read("/live/")], [{ "/staging/a": "1" }, {}]);
});

test("imported keys that are already below the destination keep their names", async () => {
  await chooseImport("", { prefix: "/whole/", keys: [{ key: "/whole/a", value: "1" }] });
  await finishImport();
  await chooseImport("/whole/", { kvs: [{ key: btoa("/whole/b"), value: btoa("2") }] });
  await finishImport();
  assert.deepEqual(await read("/whole/"), { "/whole/a": "1", "/whole/b": "2" });
});

test("an import with a key outside the prefix to replace is refused, until that prefix is shortened", async () => {
  const keys = ["/from/a", "/to/a"].map((key) => ({ key, value: key }));
  await chooseImport("/to/", { prefix: "/from/", keys });
  await shared.button("Preview").click();
  await shared.page.getByText("the key /to/a does not start with the prefix to replace").waitFor();
  assert.deepEqual(await read("/to/"), {});
  await shared.page.getByLabel("Prefix to replace").fill("/");
  await finishImport();
  assert.deepEqual(await read("/to/"), { "/to/from/a": "/from/a", "/to/to/a": "/to/a" });
  assert.deepEqual(shared.pageErrors, []);
});
