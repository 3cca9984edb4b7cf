import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { type ByteText, fromArray, fromHex, fromText, prefixEnd, toArray, toHex, toText } from "./bytes.ts";
import { parseBytes, showBytes } from "./escapes.ts";

const anyBytes = fc.uint8Array({ maxLength: 40 }).map(fromArray);

test("bytes round-trip through an array and through hex", async () => {
  await fc.assert(
    fc.property(anyBytes, (bytes) => {
      assert.equal(fromArray(toArray(bytes)), bytes);
      assert.equal(fromHex(toHex(bytes)), bytes);
    }),
  );
  assert.equal(fromHex("0"), undefined);
  assert.equal(fromHex("0g"), undefined);
});

test("the range end of a prefix sorts directly after all keys with that prefix", () => {
  assert.equal(prefixEnd("/a" as ByteText), "/b");
  assert.equal(prefixEnd("a\xff\xff" as ByteText), "b");
  assert.equal(prefixEnd("\xff" as ByteText), "\0");
  assert.equal(prefixEnd("" as ByteText), "\0");
});

test("a displayed key parses back to the same bytes", async () => {
  const texts = fc.string({ unit: "binary", maxLength: 20 }).map(fromText);
  await fc.assert(
    fc.property(fc.oneof(anyBytes, texts), (bytes) => {
      const parsed = parseBytes(showBytes(bytes));
      assert.deepEqual(parsed, { kind: "bytes", bytes });
    }),
  );
});

test("invisible and bidirectional control characters are escaped", () => {
  assert.equal(showBytes(fromText("/服务/web-1")), "/服务/web-1");
  assert.equal(showBytes("a\0\x7f\n\\" as ByteText), "a\\x00\\x7f\\n\\\\");
  assert.equal(showBytes(fromText("a\u202eb\u00a0")), "a\\u{202e}b\\u{a0}");
  assert.equal(showBytes("\xffé" as ByteText), "\\xff\\xe9");
});

test("an invalid escape sequence is reported with its position", () => {
  assert.deepEqual(parseBytes("ab\\q"), { kind: "invalid", at: 2 });
  assert.deepEqual(parseBytes("a\\u{110000}"), { kind: "invalid", at: 1 });
  assert.equal(toText(fromText("é")), "é");
});
