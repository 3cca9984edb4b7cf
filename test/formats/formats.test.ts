// Every later release reads all data that a release has stored. record.ts adds the sample of a release.
import assert from "node:assert/strict";
import { cpSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { etcdutlOutput, startOn } from "../bin/etcdutl/etcdutl.ts";
import { ClusterMember } from "../support/cluster/member.ts";
import { ServiceHost } from "../support/hosts/service-host.ts";
import { ServiceManager } from "../support/hosts/service-manager.ts";
import { asRoot, type BackupContents, type Contents, contentsOf, endings, etcdctl, withoutIds } from "./contents.ts";
import { archives, isRelease, migratedArchives, migrationMessage, unpack } from "./samples.ts";

async function assertRestored(endpoint: string, expected: Contents): Promise<void> {
  assert.deepEqual(withoutIds(await contentsOf({ endpoint }, Object.keys(expected))), withoutIds(expected));
}

for (const archive of archives) {
  const flags = isRelease(archive) ? ["--enable-v2"] : [];
  for (const ending of endings) {
    test(`${archive}: a ${ending} member has all its data, and persists new writes`, async (t) => {
      const directory = await unpack(t, archive);
      const recorded: Contents = JSON.parse(readFileSync(join(directory, `${ending}.json`), "utf8"));
      const queries = Object.keys(recorded);
      const { server } = await startOn(t, "appliance", join(directory, ending), flags);
      assert.deepEqual(await contentsOf(server, queries), recorded);
      assert.ok(!readdirSync(join(directory, ending, "member")).includes("store.damaged"));
      assert.equal(server.log.includes(migrationMessage), migratedArchives.includes(archive));
      const files = readdirSync(join(directory, ending, "member/store"));
      assert.ok(files.some((name) => name.endsWith(".seg")) && !files.includes("key-index"), files.join(" "));
      await etcdctl(server, `put new value ${asRoot}`);
      const changed = await contentsOf(server, queries);
      await server.kill();
      const again = await startOn(t, "appliance", join(directory, ending), flags);
      assert.deepEqual(await contentsOf(again.server, queries), changed);
      assert.ok(!again.server.log.includes(migrationMessage), "the data is migrated once");
    });
  }
  if (!isRelease(archive)) continue;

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
    const [machine] = await ServiceHost.start(["m1"], { directory, services, settings: { ETCD_ENABLE_V2: "true" } });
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

test("/livez responds during a migration", async (t) => {
  const nodeArgs = ["--import", join(import.meta.dirname, "hold-migration.mjs")];
  const member = await ClusterMember.create({ kind: "appliance", name: "default", nodeArgs });
  t.after(() => member.dispose());
  cpSync(join(await unpack(t, "release-1.0.0.tar.gz"), endings[0]!), member.dataDir, { recursive: true });
  member.start();
  await member.logShows(new RegExp(migrationMessage), 0);
  assert.deepEqual([(await member.get("/livez"))?.status, (await member.get("/health"))?.status], [200, 503]);
  await member.request("continue");
  await member.ready();
});
