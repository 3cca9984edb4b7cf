import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { bundleConsolePage } from "../../../scripts/build/console-page.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const packedBytesMax = 300_000;

test("the whole pageis at most 300 kB compressed", async (t) => {
  const directory = join(await temporaryDirectory(t), "page");
  await bundleConsolePage(directory);
  const names = await readdir(directory);
  const packed = names.map(async (name) => gzipSync(await readFile(join(directory, name))).length);
  const bytes = (await Promise.all(packed)).reduce((sum, each) => sum + each, 0);
  assert.ok(names.includes("index.html") && names.includes("main.js"));
  assert.ok(bytes <= packedBytesMax, `${bytes} bytes`);
});
