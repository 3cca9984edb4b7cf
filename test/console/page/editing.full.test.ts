// Goal: the editor saves exactly the bytes that the user means, and never takes an edit away.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator } from "playwright-core";
import { usePage } from "./page-test.ts";
import { putBytes, readPrefix } from "./stored-keys.ts";

const shared = usePage();

const editor = (): Locator => shared.page.locator(".cm-content");
const put = (key: string, value: string): Promise<void> => putBytes(shared.member.endpoint, [[key, value]]);
const read = async (key: string): Promise<string | undefined> =>
  (await readPrefix(shared.member.endpoint, key)).get(key);
const choose = (name: string): Promise<void> => shared.page.getByRole("radio", { name, exact: true }).check();

async function focusEnd(): Promise<void> {
  await shared.page.locator("form .cm-content").press("Control+End");
}

async function edit(key: string, value: string, format = "Text"): Promise<void> {
  await put(key, value);
  await shared.open(`/keys/key/${encodeURIComponent(key)}`);
  await choose(format);
  await shared.button("Edit").click();
  await focusEnd();
}

async function paste(text: string): Promise<void> {
  await shared.page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
  await shared.page.keyboard.press("Control+v");
}

async function save(): Promise<void> {
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await shared.notice("Saved.").waitFor();
}

/** Holds the page's requests to a path, until the returned function is called. */
async function hold(path: string): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  await shared.page.route(`**/${path}`, async (route) => {
    await promise;
    // The page may have aborted the request.
    await route.continue().catch(() => {});
  });
  return resolve;
}

test("lines that are pasted or typed into a CRLF value get one carriage return each", async () => {
  await edit("/paste", "a\r\nb\r\n");
  await paste("c\r\nd\r\n");
  await editor().getByText("d").waitFor();
  assert.equal(await shared.page.locator(".cm-specialChar").count(), 0);
  await paste("e\n");
  await editor().getByText("e").waitFor();
  await shared.page.keyboard.type("f\n");
  await save();
  assert.equal(await read("/paste"), "a\r\nb\r\nc\r\nd\r\ne\r\nf\r\n");
});

test("bytes appended as hex stay as they are in the text view", async () => {
  await edit("/append", "a\r\nb", "Hex");
  await shared.page.keyboard.type(" 0a 63");
  await choose("Text");
  await save();
  assert.equal(await read("/append"), "a\r\nb\nc");
});

test("a line end that was changed as hex stays changed in the text view, and the review shows it", async () => {
  await edit("/line-end", "a\nb", "Hex");
  await editor().fill("61 0d 0a 62");
  await choose("Text");
  await shared.button("Review change").click();
  await shared.page.locator(".line.added", { hasText: "a\\r" }).waitFor();
  await shared.button("Save").click();
  await shared.notice("Saved.").waitFor();
  assert.equal(await read("/line-end"), "a\r\nb");
});

for (const [name, value] of Object.entries({
  "mixed line ends": "a\r\nb\nc\r\n",
  "lone carriage returns": "a\rb\r",
  "a byte-order mark": "\xef\xbb\xbfa",
  "control characters and Unicode separators": "a\0\xc2\x85\xe2\x80\xa8\xef\xbf\xbf\xc2\xa0 b",
})) {
  test(`a value with ${name} survives all views, and gains only what is typed`, async () => {
    await edit("/odd", value);
    await shared.page.keyboard.type("x");
    for (const format of ["JSON", "Hex", "YAML", "Text"]) await choose(format);
    await focusEnd();
    await shared.page.keyboard.type("y");
    await save();
    assert.equal(await read("/odd"), `${value}xy`);
  });
}

test("a draft has a text view only while it is valid UTF-8", async () => {
  await edit("/binary", "a", "Hex");
  const text = shared.page.getByRole("radio", { name: "Text" });
  await shared.page.keyboard.type(" c3");
  await text.waitFor({ state: "detached" });
  await shared.page.keyboard.type(" a9");
  await text.check();
  await editor().getByText("aé").waitFor();
  await save();
  assert.equal(await read("/binary"), "a\xc3\xa9");
});

test("a conflict is announced while the user types on, and is resolved in the review", async () => {
  await edit("/conflict", "base");
  await shared.page.keyboard.type(" one");
  await put("/conflict", "theirs");
  await shared.page.getByText("This key was modified while you were editing").waitFor();
  await shared.page.keyboard.type(" two");
  await shared.button("Review change").click();
  await shared.page.getByRole("region", { name: "Their change" }).getByText("theirs").waitFor();
  assert.equal(await shared.button("Save").count(), 0);
  await shared.button("Keep my edits").click();
  await save();
  assert.equal(await read("/conflict"), "base one two");
  await shared.button("Undo").click();
  await shared.notice("The change was undone.").waitFor();
  assert.equal(await read("/conflict"), "theirs");
});

test("the history is shown while a draft is open, and the draft is kept", async () => {
  await edit("/draft", "stored");
  await shared.page.keyboard.type(" typed");
  await choose("History");
  await shared.page.getByRole("list", { name: "Versions" }).getByRole("listitem").waitFor();
  await choose("Value");
  await save();
  assert.equal(await read("/draft"), "stored typed");
});

test("after Save and Undo the former value is not offered, and only others' changes are announced", async () => {
  const { page } = shared;
  const announcement = page.getByText("The key was just modified.");
  await edit("/own", "old");
  await editor().fill("new");
  for (const [act, value] of [
    [save, "new"],
    [() => shared.button("Undo").click(), "old"],
  ] as const) {
    const release = await hold("kv/range");
    await act();
    await page.locator(".facts", { hasText: "Loading" }).waitFor();
    assert.deepEqual([await shared.button("Edit").count(), await editor().count()], [0, 0]);
    release();
    await editor().getByText(value).waitFor();
    assert.equal(await announcement.count(), 0);
  }
  await put("/own", "theirs");
  await announcement.waitFor();
});

test("a slow save does not discard what is typed after it", async () => {
  const { page } = shared;
  await edit("/slow", "a");
  await page.keyboard.type("b");
  const release = await hold("kv/txn");
  await shared.button("Review change").click();
  await shared.button("Save").click();
  assert.ok(await shared.button("Back to editor").isDisabled());
  await choose("History");
  await choose("Value");
  await shared.button("Back to editor").click();
  await focusEnd();
  await page.keyboard.type("c");
  release();
  await shared.notice("Saved.").waitFor();
  assert.deepEqual([await read("/slow"), await editor().innerText()], ["ab", "abc"]);
});

for (const colorScheme of ["light", "dark"] as const) {
  test(`the editor's search panel is readable in the ${colorScheme} theme`, async () => {
    const { page } = shared;
    await page.emulateMedia({ colorScheme });
    await edit("/search", "one two one");
    await page.keyboard.press("Control+f");
    await page.getByPlaceholder("Find", { exact: true }).pressSequentially("one");
    const findColours = (selector: string): Promise<string[]> =>
      page.locator(selector).evaluateAll((elements) =>
        elements.map((element) => {
          const { color, backgroundColor, backgroundImage } =
            element.ownerDocument.defaultView!.getComputedStyle(element);
          return `${color} on ${backgroundColor} ${backgroundImage}`;
        }),
      );
    assert.deepEqual(new Set(await findColours(".cm-textfield, .cm-button")), new Set(await findColours(".cm-editor")));
    assert.deepEqual(shared.pageErrors, []);
  });
}
