import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { JsonError } from "./json-error.ts";
import { ValueScanner } from "./value-scanner.ts";

/** The values in `text`, which comes in two pieces, and what ended them. */
function valuesOf(text: string, cut = 0): string[] {
  const bytes = Buffer.from(text, "latin1");
  const scanner = new ValueScanner();
  const found: string[] = [];
  let from = 0;
  let at = 0;
  try {
    for (;;) {
      let end = at < cut ? scanner.scan(bytes.subarray(0, cut), at) : -1;
      if (end < 0) end = scanner.scan(bytes, Math.max(at, cut));
      if (end < 0) break;
      found.push(bytes.toString("latin1", from, end).trim());
      from = end;
      at = end;
    }
    if (scanner.finish()) found.push(bytes.toString("latin1", from).trim());
  } catch (error) {
    assert.ok(error instanceof JsonError);
    found.push(`! ${error.message}`);
  }
  return found;
}

/** The results of Go 1.26's json.Decoder for these inputs. */
const asGo: readonly (readonly [string, ...string[]])[] = [
  [""],
  [" \n\t"],
  ['{"a":1} {"b":[true,null]}', '{"a":1}', '{"b":[true,null]}'],
  ['{"a":1}{', '{"a":1}', "! unexpected EOF"],
  ["12 -0.5e+3", "12", "-0.5e+3"],
  ["123", "123"],
  ["01", "0", "1"],
  ['"a"b', '"a"', "! invalid character 'b' looking for beginning of value"],
  ["{", "! unexpected EOF"],
  ["{,", "! invalid character ',' looking for beginning of object key string"],
  ['{"a"}', "! invalid character '}' after object key"],
  ['{"a":}', "! invalid character '}' looking for beginning of value"],
  ['{"a":1,}', "! invalid character '}' looking for beginning of object key string"],
  ['{"a":1"', "! invalid character '\"' after object key:value pair"],
  ["[1 2", "! invalid character '2' after array element"],
  ["[1,]", "! invalid character ']' looking for beginning of value"],
  ["'", "! invalid character '\\'' looking for beginning of value"],
  ['"\\x"', "! invalid character 'x' in string escape code"],
  ['"\\u12g4"', "! invalid character 'g' in \\u hexadecimal character escape"],
  ['"a\nb"', "! invalid character '\\n' in string literal"],
  ["\x7f", "! invalid character '\\x7f' looking for beginning of value"],
  ["\xff", "! invalid character 'ÿ' looking for beginning of value"],
  ["-a", "! invalid character 'a' in numeric literal"],
  ["1.a", "! invalid character 'a' after decimal point in numeric literal"],
  ["1ea", "! invalid character 'a' in exponent of numeric literal"],
  ["nul ", "! invalid character ' ' in literal null (expecting 'l')"],
  ["trxe", "! invalid character 'x' in literal true (expecting 'u')"],
];

for (const [text, ...wanted] of asGo) {
  test(`${JSON.stringify(text)} is read as by Go`, () => {
    assert.deepEqual(valuesOf(text), wanted);
  });
}

test("the result does not depend on where the input is split", async () => {
  const part = fc.constantFrom(...'{}[],:"\\u1-.eE+ \n'.split(""), '"a"', "true", "12", '{"a":1}');
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 12 }), fc.nat(), (parts, cut) => {
      const text = parts.join("");
      assert.deepEqual(valuesOf(text, cut % (text.length + 1)), valuesOf(text));
    }),
  );
});

test("objects and arrays may be nested as deeply as in Go", () => {
  assert.equal(valuesOf("[".repeat(10_000) + "]".repeat(10_000)).length, 1);
  assert.deepEqual(valuesOf("[".repeat(10_001)), ["! invalid character '[' exceeded max depth"]);
});
