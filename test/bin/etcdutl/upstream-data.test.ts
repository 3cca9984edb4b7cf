// The appliance starts on the data of upstream etcd.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp, mkdir, readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream, targetVersionFlags, upstreamEtcdctl } from "../../support/upstream.ts";
import { etcdutlOutput, sameMember, startOn, upstreamTool } from "./etcdutl.ts";
import { Filler, type FoundHash } from "./filling.ts";

const run = promisify(execFile);

/** The data directory of a stopped upstream member. */
async function upstreamDir(
  t: TestContext,
  ...flags: readonly string[]
): Promise<{ readonly dir: string; readonly hash: FoundHash } | undefined> {
  if (requireUpstream(t, "etcd") === undefined || requireUpstream(t, "etcdctl") === undefined) {
    return undefined;
  }
  const dir = join(await temporaryDirectory(t), "data");
  const { server, client } = await startOn(t, "upstream", dir, flags);
  await client.fill(new SeededRandom(8), { keys: 100, leases: [7n] });
  const hash = await client.hash();
  await server.stop();
  return { dir, hash };
}

const appliance = (dir: string, ...flags: readonly string[]): Promise<TestServer> =>
  TestServer.start("appliance", ["--data-dir", dir, ...flags]);

test("the data is reported and left alone unless an import is requested; then the original is kept", async (t) => {
  const found = await upstreamDir(t);
  if (found === undefined) return;
  const { dir, hash } = found;
  const facts = `cluster version 3\\.\\d\\.0, revision ${hash.revision}, members default`;
  await assert.rejects(appliance(dir), new RegExp(`holds a member of upstream etcd \\(${facts}\\); import`));
  assert.deepEqual(
    (await readdir(dir)).filter((name) => name.startsWith("member")),
    ["member"],
  );

  const server = await appliance(dir, "--import-upstream-data");
  const client = new Filler(server.endpoint);
  t.after(async () => {
    client.close();
    await server.stop();
  });
  assert.deepEqual(await client.hash(), hash);
  assert.deepEqual(await client.leases(), ["7"]);
  const names = (await readdir(dir)).filter((name) => name.startsWith("member")).sort();
  assert.equal(names.length, 2);
  assert.match(names[1]!, /^member\.official-\d{4}-\d\d-\d\dT\d{6}Z$/);
  const kept = join(dir, "..", "kept");
  await mkdir(kept);
  await cp(join(dir, names[1]!), join(kept, "member"), { recursive: true });
  const { client: upstream } = await startOn(t, "upstream", kept);
  assert.deepEqual(await upstream.hash(), hash);
});

test("data that upstream's restore has just created starts as it is, but not after a member has run in it", async (t) => {
  const found = await upstreamDir(t);
  if (found === undefined) return;
  const directory = join(found.dir, "..");
  const restore = async (name: string): Promise<string> => {
    const dir = join(directory, name);
    const file = join(found.dir, "member", "snap", "db");
    await upstreamTool("restore", file, "--data-dir", dir, "--skip-hash-check", ...sameMember);
    return dir;
  };
  const fresh = await restore("fresh");
  const { client } = await startOn(t, "appliance", fresh);
  assert.deepEqual(await client.hash(), found.hash);
  const names = (await readdir(fresh)).filter((name) => name.startsWith("member.official-"));
  assert.deepEqual(await readdir(join(fresh, names.join())), ["snap", "wal"]);

  const lived = await restore("lived");
  const { server } = await startOn(t, "upstream", lived);
  await server.stop();
  await assert.rejects(appliance(lived), /holds a member of upstream etcd .*--import-upstream-data/);
  assert.deepEqual(await readdir(join(lived, "member")), ["snap", "wal"]);
  const old = join(directory, "old-log");
  await cp(join(lived, "member", "wal"), old, { recursive: true });
  const mixed = ["--import-upstream-data", "--wal-dir", old];
  await assert.rejects(appliance(await restore("mixed"), ...mixed), /found a WAL in both .*old-log/);
});

test("a separate WAL directory is imported in place, and the original kept beside it", async (t) => {
  const wal = join(await temporaryDirectory(t), "wal");
  const found = await upstreamDir(t, "--wal-dir", wal);
  if (found === undefined) return;
  const { dir, hash } = found;
  await assert.rejects(appliance(dir, "--import-upstream-data"), /no such file or directory.*wal/);
  assert.deepEqual((await readdir(dir)).sort(), [".lock", "member"].sort());
  const flags = ["--wal-dir", wal];
  const first = await startOn(t, "appliance", dir, [...flags, "--import-upstream-data"]);
  assert.deepEqual(await first.client.hash(), hash);
  await first.client.fill(new SeededRandom(9), { keys: 10, leases: [9n] });
  const later = await first.client.hash();
  await first.server.stop();
  const again = await startOn(t, "appliance", dir, flags);
  assert.deepEqual(await again.client.hash(), later);
  const asides = (await readdir(wal)).filter((name) => !name.endsWith(".wal"));
  assert.match(asides.join(), /^official-\d{4}-\d\d-\d\dT\d{6}Z$/);
  const kept = join(dir, "..", "kept");
  await mkdir(kept);
  await cp(join(dir, `member.${asides[0]}`), join(kept, "member"), { recursive: true });
  const keptLog = ["--wal-dir", join(wal, asides[0]!)];
  const { client: upstream } = await startOn(t, "upstream", kept, keptLog);
  assert.deepEqual(await upstream.hash(), hash);
});

test("an import that release 1.0 has left between two renames is not taken for an empty directory", async (t) => {
  const found = await upstreamDir(t);
  if (found === undefined) return;
  const { dir } = found;
  await etcdutlOutput("import", dir, "--data-dir", join(dir, "imported"));
  await rename(join(dir, "member"), join(dir, "member.official-1"));
  await assert.rejects(startOn(t, "appliance", dir), /an import by release 1.0 was interrupted. Start release 1.4/);
  assert.ok(!(await readdir(dir)).includes("member"));
});

test("each server starts as it is on a store with authentication", async (t) => {
  if (requireUpstream(t, "etcd") === undefined || requireUpstream(t, "etcdctl") === undefined) return;
  const dir = await temporaryDirectory(t);
  const [theirs, imported, back] = ["theirs", "imported", "back"].map((name) => join(dir, name));
  const { server } = await startOn(t, "upstream", theirs!);
  const ctl = (endpoint: string, ...args: readonly string[]) =>
    run(upstreamEtcdctl, ["--endpoints", endpoint, ...args], { env: { ...process.env, ETCDCTL_API: "3" } });
  await ctl(server.endpoint, "user", "add", "root:secret");
  await ctl(server.endpoint, "user", "grant-role", "root", "root");
  await ctl(server.endpoint, "auth", "enable");
  await server.stop();
  const asksFor = async (endpoint: string): Promise<void> => {
    await assert.rejects(ctl(endpoint, "get", "k"), /user name is empty/);
    await ctl(endpoint, "--user", "root:secret", "get", "k");
  };
  await etcdutlOutput("import", theirs!, "--data-dir", imported!);
  const { server: middle } = await startOn(t, "appliance", imported!);
  await asksFor(middle.endpoint);
  await middle.stop();
  const target = targetVersionFlags();
  await etcdutlOutput("export", imported!, "--data-dir", back!, ...target);
  const { server: again } = await startOn(t, "upstream", back!);
  await asksFor(again.endpoint);
});
