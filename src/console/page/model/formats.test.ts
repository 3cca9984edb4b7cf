import assert from "node:assert/strict";
import { test } from "node:test";
import { type Arbitrary, fc } from "../../../platform/base/testing/fast-check.ts";
import { type ByteText, fromArray, fromText, toText } from "./bytes.ts";
import { comparableTexts, detectFormats, editView, type Format, openView } from "./formats.ts";
import { compactJson, prettyPrintJson } from "./json-layout.ts";

test("JSON keeps every token when it is pretty-printed and compacted", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const packed = JSON.stringify(value);
      assert.equal(prettyPrintJson(packed), JSON.stringify(value, null, 2));
      assert.equal(compactJson(prettyPrintJson(packed)), packed);
    }),
  );
  const odd = '{"a":12345678901234567890.10,"a":"\\u0041 \\" [,]"}';
  assert.equal(compactJson(prettyPrintJson(odd)), odd);
});

const formats: Arbitrary<Format> = fc.constantFrom("text", "json", "yaml", "hex", "kubernetes");
const textOf = (...units: string[]): Arbitrary<string> => fc.string({ unit: fc.constantFrom(...units) });
const texts: Arbitrary<string> = fc.oneof(
  textOf("a", "é", "😀", " ", "\n", "\r", "\r\n", "\ufeff", "\0", "\u2028"),
  textOf("a", "\ufeff", "\r\n"),
  fc.json(),
  fc.jsonValue().map((value) => JSON.stringify(value, null, 2)),
  fc.jsonValue().map((value) => JSON.stringify(value, null, 1).replaceAll("\n", "\r\n")),
);
const values: Arbitrary<ByteText> = fc.oneof(texts.map(fromText), texts.map(fromText), fc.uint8Array().map(fromArray));

test("switching views never changes the bytes, even if an edit was made and reverted in each", async () => {
  await fc.assert(
    fc.property(values, fc.array(formats), (stored, switches) => {
      let value = stored;
      for (const format of switches) {
        const view = openView(value, format);
        value = editView(editView(view, "x\r\n"), view.text).value!;
        assert.equal(value, stored);
      }
    }),
    { numRuns: 1000 },
  );
});

test("an edit as text changes only the edited characters", async () => {
  const typed = textOf("b", "ü", "\n", "\r\n", "\ufeff");
  await fc.assert(
    fc.property(texts, fc.nat(), fc.nat(3), typed, (stored, place, removed, inserted) => {
      const view = openView(fromText(stored), "text");
      const isCrlf = view.encoding === "crlf";
      const characters = stored.match(isCrlf ? /\r\n|./gsu : /./gsu) ?? [];
      const at = place % (characters.length + 1);
      const expected = characters.toSpliced(at, removed, isCrlf ? inserted.split(/\r?\n/).join("\r\n") : inserted);
      const { value } = editView(view, [...view.text].toSpliced(at, removed, inserted).join(""));
      assert.equal(toText(value!), expected.join(""));
    }),
    { numRuns: 1000 },
  );
});

test("an edit as hex changes only the edited bytes, in whichever view it ends", async () => {
  await fc.assert(
    fc.property(values, fc.nat(), fc.uint8Array({ maxLength: 2 }), formats, (stored, place, inserted, format) => {
      const view = openView(stored, "hex");
      const at = place % (stored.length + 1);
      const { value } = editView(view, view.text.split(/\s/).toSpliced(at, 1, inserted.toHex()).join(" "));
      const last = openView(value!, format);
      assert.equal(editView(last, last.text).value, stored.slice(0, at) + fromArray(inserted) + stored.slice(at + 1));
    }),
  );
});

test("an edit as JSON keeps the layout of the rest", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), fc.constantFrom(0, 1, 4), fc.constantFrom("\n", "\r\n"), (rest, indent, lineEnd) => {
      const stored = (edited: string): ByteText =>
        fromText(JSON.stringify({ edited, rest }, null, indent).replaceAll("\n", lineEnd));
      const view = openView(stored("old"), "json");
      assert.equal(editView(view, view.text.replace("old", "a b")).value, stored("a b"));
    }),
  );
});

test("the texts of a diff differ exactly if the bytes do", async () => {
  const alike = ["a\nb", "a\r\nb", '{"a":1}', '{\n  "a": 1\n}', "ff", "\xff", ""] as ByteText[];
  const value = fc.oneof(values, fc.constantFrom(...alike));
  await fc.assert(
    fc.property(value, value, formats, (before, after, format) => {
      const [shownBefore, shownAfter] = comparableTexts([before, after], format);
      assert.equal(shownBefore === shownAfter, before === after);
    }),
    { numRuns: 2000 },
  );
});

test("the first format is the most informative one", () => {
  const first = (value: string, key = "key") => detectFormats(value as ByteText, key)[0];
  assert.equal(first('{"a":1}'), "json");
  assert.equal(first("{broken"), "text");
  assert.equal(first("a: 1\nb: 2"), "yaml");
  assert.equal(first("{}", "app.yaml"), "yaml");
  assert.equal(first("\xff\xfe"), "hex");
  assert.equal(first("a\0b"), "hex");
  assert.equal(first("k8s\0\n"), "kubernetes");
});
