import assert from "node:assert/strict";
import { test } from "node:test";
import type { Metafile } from "esbuild";
import { findBundledPackages } from "./bundled-packages.ts";

test("bundled packages are those with bytes in an output, by their place in the lock file", () => {
  const inputs = {
    "src/main.ts": { bytesInOutput: 9 },
    "node_modules/a/lib/index.js": { bytesInOutput: 9 },
    "node_modules/a/node_modules/@b/c/index.js": { bytesInOutput: 9 },
    "../linked/node_modules/d/index.js": { bytesInOutput: 9 },
    "node_modules/unused/index.js": { bytesInOutput: 0 },
  };
  const metafile: Metafile = { inputs: {}, outputs: { "main.js": { bytes: 36, inputs, imports: [], exports: [] } } };
  const expected = ["node_modules/a", "node_modules/a/node_modules/@b/c", "node_modules/d"];
  assert.deepEqual(findBundledPackages([metafile, metafile]), expected);
});
