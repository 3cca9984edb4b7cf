import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { install } from "./install.ts";

const fakeMicromamba = `#!/bin/sh
[ "$1" = create ] || exit 0
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2"
echo create >>"$XDG_CACHE_HOME/calls"
`;

test("two tests that need the same packages at once install them once", async (t) => {
  const cache = await temporaryDirectory(t);
  await writeFile(join(cache, "micromamba"), fakeMicromamba, { mode: 0o755 });
  const { PATH } = process.env;
  Object.assign(process.env, { XDG_CACHE_HOME: cache, PATH: `${cache}:${PATH}` });
  const packages = { name: "example", conda: ["example=1"] };
  const [first, second] = await Promise.all([install(packages), install(packages)]);
  assert.equal(first, second);
  assert.equal(await readFile(join(cache, "calls"), "utf8"), "create\n");
});
