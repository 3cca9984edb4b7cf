// Every later release reads all data that a release has stored. record.ts adds the sample of a release.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Machine } from "../admin/backup/restored-member.ts";
import { ServiceManager } from "../admin/backup/service-manager.ts";
import { etcdutlOutput, startOn } from "../bin/etcdutl/etcdutl.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { asRoot, type BackupContents, type Contents, contentsOf, endings, etcdctl, withoutIds } from "./contents.ts";

const testdata = join(import.meta.dirname, "testdata");

async function unpack(t: TestContext, archive: string): Promise<string> {
  const directory = await temporaryDirectory(t);
  execFileSync("tar", ["--extract", "--no-same-owner", "--file", join(testdata, archive)], { cwd: directory });
  return directory;
}

async function assertRestored(endpoint: string, expected: Contents): Promise<void> {
  assert.deepEqual(withoutIds(await contentsOf({ endpoint }, Object.keys(expected))), withoutIds(expected));
}

for (const archive of readdirSync(testdata)) {
  // The older samples have neither v2 keys nor a backup.
  const isRelease = archive.startsWith("release-");
  const flags = isRelease ? ["--enable-v2"] : [];
  for (const ending of endings) {
    test(`${archive}: a ${ending} member has all its data, and persists new writes`, async (t) => {
      const directory = await unpack(t, archive);
      const recorded: Contents = JSON.parse(readFileSync(join(directory, `${ending}.json`), "utf8"));
      const queries = Object.keys(recorded);
      const { server } = await startOn(t, "appliance", join(directory, ending), flags);
      assert.deepEqual(await contentsOf(server, queries), recorded);
      assert.ok(!readdirSync(join(directory, ending, "member")).includes("store.damaged"));
      await etcdctl(server, `put new value ${asRoot}`);
      const changed = await contentsOf(server, queries);
      await server.kill();
      const again = await startOn(t, "appliance", join(directory, ending), flags);
      assert.deepEqual(await contentsOf(again.server, queries), changed);
    });
  }
  if (!isRelease) continue;

  test(`${archive}: the backup is restored, alone and to revisions of the recorded changes`, async (t) => {
    const directory = await unpack(t, archive);
    const backups = join(directory, "backups");
    const { snapshot, middle, latest }: BackupContents = JSON.parse(readFileSync(`${backups}.json`, "utf8"));
    const file = readdirSync(backups).find((name) => name.endsWith(".db"))!;
    assert.ok(middle.revision > Number(/-r(\d+)\.db$/.exec(file)![1]));

    const dataDir = join(directory, "restored");
    await etcdutlOutput("snapshot", "restore", join(backups, file), "--data-dir", dataDir);
    await assertRestored((await startOn(t, "appliance", dataDir, flags)).server.endpoint, snapshot);

    const services = await ServiceManager.start(t, directory);
    const [machine] = await Machine.start(["m1"], { t, directory, services, settings: { ETCD_ENABLE_V2: "true" } });
    const points = [
      [`--revision=${middle.revision}`, middle.contents],
      ["--latest", latest],
    ] as const;
    for (const [point, expected] of points) {
      const { exit, stderr } = await machine!.restore(point, "--directory", backups, "--local", "--raise-to=0");
      assert.equal(exit, 0, stderr);
      await assertRestored(machine!.client, expected);
    }
  });
}
