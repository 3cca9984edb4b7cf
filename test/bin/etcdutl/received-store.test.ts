// An upstream member that crashed between receiving a leader's snapshot and using it: its log starts with the snapshot,
// and the store that came with it is next to the member's own, which is older.
import assert from "node:assert/strict";
import { cp, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { etcdutl, etcdutlOutput, startOn } from "./etcdutl.ts";

test("the store that came with a snapshot is imported if the member's own ends before it", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const dir = await temporaryDirectory(t);
  const [old, appliance, crashed, reference, imported] = ["old", "appliance", "crashed", "reference", "imported"].map(
    (name) => join(dir, name),
  );
  const before = await startOn(t, "upstream", old!);
  await before.client.fill(new SeededRandom(3), { keys: 10, leases: [7n] });
  await before.server.stop();
  await etcdutlOutput("import", old!, "--data-dir", appliance!);
  const after = await startOn(t, "appliance", appliance!);
  await after.client.fill(new SeededRandom(4), { keys: 10, leases: [8n] });
  const hash = await after.client.hash();
  await after.server.stop();
  // Its log starts with a snapshot at the very end of the store.
  await etcdutlOutput("export", appliance!, "--data-dir", crashed!, "--target-version", "3.4");
  const snap = join(crashed!, "member", "snap");
  const snapshots = (await readdir(snap)).filter((name) => name.endsWith(".snap")).sort();
  const index = snapshots.at(-1)!.slice(17, 33);
  await rename(join(snap, "db"), join(snap, `${index}.snap.db`));
  await cp(join(old!, "member", "snap", "db"), join(snap, "db"));
  await cp(crashed!, reference!, { recursive: true });

  const output = await etcdutlOutput("import", crashed!, "--data-dir", imported!);
  assert.match(output, new RegExp(`hash ${hash.hash}, .* up to index ${Number(`0x${index}`)}$`, "m"));
  const { client } = await startOn(t, "appliance", imported!);
  assert.deepEqual(await client.hash(), hash);
  assert.deepEqual(await client.leases(), ["7", "8"]);
  const { client: upstream } = await startOn(t, "upstream", reference!);
  assert.deepEqual(await upstream.hash(), hash);

  await rm(join(snap, `${index}.snap.db`));
  const { exit, stderr } = await etcdutl("import", crashed!, "--data-dir", join(dir, "again"));
  assert.equal(exit, 1);
  assert.match(stderr, /its WAL begins after index \d+, which the backend has not reached; start the/);
});
