import assert from "node:assert/strict";
import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { buildUpstream, moveIntoCache } from "./build-upstream.ts";

async function withEnvironment(t: TestContext, path: string): Promise<string> {
  const cache = await temporaryDirectory(t);
  const before = { ...process.env };
  t.after(() => {
    process.env = before;
  });
  process.env = { ...before, ETCD_UPSTREAM_CACHE: cache, PATH: path };
  return cache;
}

test("without Go the error says so, and the cache is unchanged", async (t) => {
  const cache = await withEnvironment(t, "/nowhere");
  assert.throws(() => buildUpstream("3.6.16"), /Cannot run go get .* requires Go 1\.27 or later/);
  assert.deepEqual(await readdir(cache), []);
});

test("an existing build is reused", async (t) => {
  const cache = await withEnvironment(t, "/nowhere");
  await mkdir(join(cache, "3.6.16"));
  assert.equal(buildUpstream("3.6.16"), join(cache, "3.6.16"));
});

test("if two processes build the same programs, both succeed and the first build is kept", async (t) => {
  const cache = await temporaryDirectory(t);
  const directory = join(cache, "3.6.16");
  assert.throws(() => moveIntoCache(join(cache, "missing"), directory), { code: "ENOENT" });
  for (const name of ["first", "second"]) {
    await mkdir(join(cache, name, name), { recursive: true });
    moveIntoCache(join(cache, name), directory);
  }
  assert.deepEqual(await readdir(directory), ["first"]);
});

test("an invalid version is rejected, and named in the error", () => {
  for (const version of ["3.4.23", "latest", "3.6", "3.6.16; rm -r /"]) {
    assert.throws(() => buildUpstream(version), /expected version 3\.5\.0 or later/);
  }
});
