import assert from "node:assert/strict";
import { test } from "node:test";
import { fromText } from "./bytes.ts";
import { parseImport } from "./export-file.ts";

test("an imported file is read exactly, or rejected", () => {
  const text = '{"keys":[{"key":"city","value":"München"}]}';
  const utf16 = () => Buffer.from(`\ufeff${text}`, "utf16le");
  for (const bytes of [Buffer.from(text), Buffer.from(`\ufeff${text}`), utf16(), utf16().swap16()]) {
    assert.deepEqual(parseImport(bytes), {
      kind: "file",
      prefix: "",
      keys: [{ key: "city", value: fromText("München") }],
    });
  }
  assert.deepEqual(parseImport(Buffer.from(text, "latin1")), { kind: "invalid", error: { kind: "badEncoding" } });
  assert.equal(parseImport(Buffer.from(text.replace("ü", "\\ud800"))).kind, "invalid");
});
