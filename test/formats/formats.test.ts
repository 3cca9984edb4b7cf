// Every later release reads all data that a release has stored. record.ts adds a format.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startOn } from "../bin/etcdutl/etcdutl.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { type Contents, contentsOf, endings, etcdctl } from "./contents.ts";

const testdata = join(import.meta.dirname, "testdata");

for (const archive of readdirSync(testdata)) {
  for (const ending of endings) {
    test(`${archive}: a ${ending} member has all its data, and persists new writes`, async (t) => {
      const directory = await temporaryDirectory(t);
      execFileSync("tar", ["--extract", "--no-same-owner", "--file", join(testdata, archive)], { cwd: directory });
      const recorded: Contents = JSON.parse(readFileSync(join(directory, `${ending}.json`), "utf8"));
      const queries = Object.keys(recorded);
      const { server } = await startOn(t, "appliance", join(directory, ending));
      assert.deepEqual(await contentsOf(server, queries), recorded);
      assert.ok(!readdirSync(join(directory, ending, "member")).includes("store.damaged"));
      await etcdctl(server, "put new value");
      const changed = await contentsOf(server, queries);
      await server.kill();
      const again = await startOn(t, "appliance", join(directory, ending));
      assert.deepEqual(await contentsOf(again.server, queries), changed);
    });
  }
}
