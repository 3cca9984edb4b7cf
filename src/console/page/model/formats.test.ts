import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { type ByteText, fromText } from "./bytes.ts";
import { detectFormats, editedForm } from "./formats.ts";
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

test("an unedited value is saved unchanged, in every format", () => {
  const values = ['{"a":[1,2]}', '{ "a": 1 }', "a: 1\r\nb: 2\r\n", "mixed\r\nends\n", "\ufeffmark", "", "plain"];
  for (const stored of values.map(fromText)) {
    for (const format of detectFormats(stored, "key")) {
      const { text, toValue } = editedForm(stored, format);
      assert.equal(toValue(text), stored, `${format}: ${stored}`);
    }
  }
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
