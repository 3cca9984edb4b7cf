import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { generate, generatedDirectory } from "./codegen.ts";

test("the committed codecs match proto/", () => {
  const files = generate();
  assert.deepEqual(readdirSync(generatedDirectory).sort(), [...files.keys()].sort());
  for (const [name, text] of files) {
    assert.equal(
      readFileSync(join(generatedDirectory, name), "utf8"),
      text,
      `${name} is out of date: run npm run codegen`,
    );
  }
});
