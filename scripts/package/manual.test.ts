import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { root } from "./identity.ts";
import { manualFiles } from "./manual.ts";

test("the shipped manual includes every file that a page under docs links to", async () => {
  const files = await manualFiles();
  assert.ok(files.has("docs/how-to/tls.md") && files.has("docs/images/console-keys.png"));
  const isShipped = (target: string) =>
    files.has(target) || [...files.keys()].some((path) => path.startsWith(`${target}/`));
  const missing = [...files]
    .filter(([path]) => /^docs\/.*\.md$/.test(path))
    .flatMap(([path, content]) =>
      [...String(content).matchAll(/\]\(([^#):]+?)\/?[#)]/g)].map(([, link]) => join(dirname(path), link!)),
    )
    // Links that are also broken in the repository are not a matter of packaging.
    .filter((target) => existsSync(join(root, target)) && !isShipped(target));
  assert.deepEqual(missing, [], "add these to linkedFiles in manual.ts");
});
