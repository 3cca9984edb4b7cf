// Finished work of etcdutl survives a power failure a moment later.
import assert from "node:assert/strict";
import { mkdir, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { PowerCut } from "../../../src/platform/host/testing/power-cut.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { emptySnapshot } from "./empty-snapshot.ts";
import { etcdutlOutput } from "./etcdutl.ts";

/** Sizes by path: files that were not synced have none. */
async function sizesIn(directory: string): Promise<Readonly<Record<string, number>>> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  const sizes = files.map(async ({ parentPath, name }) => {
    const path = join(parentPath, name);
    return [path.slice(directory.length + 1), (await readFile(path)).length];
  });
  return Object.fromEntries(await Promise.all(sizes));
}

test("after a power failure at any time, a restored member is there with its WAL or not at all, and in the end it is there", async (t) => {
  const snapshot = await emptySnapshot(t);
  const directory = await temporaryDirectory(t);
  const power = await PowerCut.watch(t, directory);
  const isMember = (path: string) => path.startsWith("new/data/");
  const isLog = (path: string) => /^other\/wal\/[0-9a-f-]+\.wal$/.test(path);
  power.atEveryStep((left) => {
    const paths = Object.keys(left);
    assert.ok(!paths.some(isMember) || paths.some(isLog), paths.join(" "));
  });
  const flags = ["--data-dir", join(directory, "new/data/"), "--wal-dir", join(directory, "other/wal")];
  await etcdutlOutput("snapshot", "restore", snapshot, ...flags);
  const left = Object.entries(power.left()).filter(([path]) => !path.endsWith("/"));
  const sizes = Object.fromEntries(left.map(([path, text]) => [path, text.length]));
  assert.deepEqual(sizes, await sizesIn(directory));
  assert.ok(left.some(([path]) => isMember(path)));
});

test("scripts for the restore of a cluster survive a power failure", async (t) => {
  const snapshot = await emptySnapshot(t);
  const directory = await temporaryDirectory(t);
  await mkdir(join(directory, "there"));
  const power = await PowerCut.watch(t, directory);
  const scripts = join(directory, "there", "scripts");
  const members = ["--initial-cluster", "m1=http://10.0.0.1:2380"];
  await etcdutlOutput("cluster", "restore", snapshot, ...members, "--script-dir", scripts);
  assert.match(power.left()["there/scripts/restore-m1.sh"]!, /^etcdutl snapshot restore /m);
});
