// `etcdctl undo`: one key or a prefix as it was, from the cluster or from its backups.
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { readKeys, selectKeys } from "../../../src/admin/undo/read-keys.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { LightClient } from "../../../src/client/light/index.ts";
import type { CliIo } from "../../../src/platform/cli/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { startOn } from "../../bin/etcdutl/etcdutl.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { startRecording } from "./recording.ts";

async function startServer(t: TestContext) {
  const { server } = await startOn(t, "appliance", join(await temporaryDirectory(t), "member"));
  const run = async (args: readonly string[], options: Parameters<typeof fakeIo>[0] = {}) => {
    const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: server.endpoint }, ...options });
    const exit = await runEtcdctl(args, io);
    return { exit, stdout: io.stdoutText, stderr: io.stderrText };
  };
  const printed = async (...args: readonly string[]): Promise<string> => {
    const { exit, stdout, stderr } = await run(args);
    assert.equal(exit, 0, stderr);
    return stdout;
  };
  return { server, run, printed };
}

test("a deleted key is restored, and the undo can be undone", async (t) => {
  const { run, printed } = await startServer(t);
  await printed("put", "a", "1");
  await printed("put", "a", "2");
  await printed("del", "a");
  const refused = await run(["undo", "a"]);
  assert.match(refused.stderr, /--yes is required without a terminal/);
  assert.equal(await printed("get", "a"), "");
  const dry = await printed("undo", "a", "--dry-run");
  assert.equal(
    dry,
    `As of revision 3, from the cluster's history:\n+ "a" "2"\nKeys: 0 to delete; 0 to change; 1 to add\nNothing was changed: this was a dry run.\n`,
  );
  assert.match(await printed("undo", "a", "--yes"), /1 key was reverted. To undo this: etcdctl undo a --revision 4\n$/);
  assert.equal(await printed("get", "a"), "a\n2\n");
  await printed("undo", "a", "--revision", "4", "--yes");
  assert.equal(await printed("get", "a"), "");
  await printed("undo", "a", "--revision=2", "--yes");
  assert.equal(await printed("get", "a"), "a\n1\n");
  assert.match(await printed("undo", "a", "--revision", "2", "--yes"), /^Nothing to undo/);
});

test("a whole prefix is reverted: deleted, changed and added keys", async (t) => {
  const { printed } = await startServer(t);
  // More than fit into a transaction or an answer.
  for (let n = 0; n < 3; n++) await printed("put", `app/${n}`, "old");
  await printed("put", "other", "old");
  const revision = /"revision":(\d+)/.exec(await printed("get", "other", "-w", "json"))![1]!;
  await printed("del", "app/0");
  await printed("put", "app/1", "new");
  await printed("put", "app/9", "new");
  await printed("put", "other", "new");
  const output = await printed("undo", "--prefix", "app/", "--revision", revision, "--yes");
  assert.match(
    output,
    /- "app\/9" "new"\n~ "app\/1" "new" -> "old"\n\+ "app\/0" "old"\nKeys: 1 to delete; 1 to change; 1 to add\n3 keys were/,
  );
  assert.equal(await printed("get", "", "--prefix"), "app/0\nold\napp/1\nold\napp/2\nold\nother\nnew\n");
});

test("a prefix without a revision gets back the keys of its last delete", async (t) => {
  const { run, printed } = await startServer(t);
  for (const key of ["app/1", "app/2", "app/3", "other"]) await printed("put", key, "old");
  assert.match((await run(["undo", "--prefix", "app/", "--yes"])).stderr, /has no delete with the prefix "app\/"/);
  await printed("del", "app/1");
  await printed("compaction", "4");
  await printed("del", "--prefix", "app/");
  await printed("del", "other");
  assert.match(await printed("undo", "--prefix", "app/", "--yes"), /^As of revision 6,/);
  assert.equal(await printed("get", "", "--prefix"), "app/2\nold\napp/3\nold\n");
});

test("what the cluster has compacted comes from the backups", async (t) => {
  const { server, run, printed } = await startServer(t);
  const place = await BackupPlace.make(t);
  await printed("put", "a", "1");
  await place.backUp(server.endpoint);
  const recording = startRecording(t, { directory: place.path, endpoint: server.endpoint });
  await recording.begun();
  await printed("put", "a", "2");
  await printed("put", "b", "2");
  await printed("del", "a");
  await recording.until(5);
  await recording.stop();
  await printed("compaction", "5");
  const { exit, stderr } = await run(["undo", "a", "--yes", "--revision=4"], {
    env: { ETCDCTL_ENDPOINTS: server.endpoint, ETCD_BACKUP_DIRECTORY: place.path },
  });
  assert.equal(exit, 0, stderr);
  assert.equal(await printed("get", "a"), "a\n2\n");
  const none = await run(["undo", "a", "--yes", "--revision=1", "--directory", place.path]);
  assert.match(none.stderr, /revision 1 is before the oldest backup, of .* at revision 2/);
});

/** Answers "yes" after this. */
function terminal(meanwhile: () => Promise<unknown>): CliIo["stdin"] {
  return {
    isTerminal: true,
    readAll: async () => Buffer.alloc(0),
    readSecret: async () => "",
    async readLine() {
      await meanwhile();
      return "yes";
    },
  };
}

test("a concurrent change is not overwritten", async (t) => {
  const { server, printed } = await startServer(t);
  const keys = Array.from({ length: 150 }, (_, n) => `k/${String(n).padStart(3, "0")}`);
  for (const key of keys) await printed("put", key, "old");
  const revision = String(1 + keys.length);
  await printed("del", "--prefix", "k/");
  const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: server.endpoint } });
  const stdin = terminal(() => printed("put", "k/120", "new"));
  const args = ["undo", "--prefix", "k/", "--revision", revision];
  assert.equal(await runEtcdctl(args, { ...io, stdin }), 1);
  assert.match(io.stderrText, /"k\/120" changed concurrently, and 100 keys were reverted before that; run the/);
  assert.equal(await printed("get", "k/120"), "k/120\nnew\n");
  assert.equal(await printed("get", "k/121"), "");
  // The next run does the rest.
  assert.match(await printed(...args, "--yes"), /50 keys were reverted/);
  assert.equal(await printed("get", "--prefix", "k/"), keys.map((key) => `${key}\nold\n`).join(""));
});

test("JSON tells whether keys change, in a dry run, a real run and a repeat", async (t) => {
  const { printed } = await startServer(t);
  await printed("put", "a", "1");
  await printed("del", "a");
  const undo = async (...flags: string[]) =>
    JSON.parse(await printed("undo", "a", "--revision=2", "-w", "json", ...flags));
  const none = { keys: 0, additions: 0, changes: 0, deletions: 0, expired: 0, kept: 0 };
  const result = { ...none, changed: true, revision: 2, currentRevision: 3, keys: 1, additions: 1 };
  assert.deepEqual(await undo("--dry-run"), { ...result, dryRun: true });
  assert.deepEqual(await undo("--yes"), result);
  assert.deepEqual(await undo("--yes"), { ...none, changed: false, revision: 2, currentRevision: 4 });
});

test("a failure prints JSON too, unless upstream has the command", async (t) => {
  const { run } = await startServer(t);
  const failed = await run(["undo", "a", "-w", "json"]);
  assert.deepEqual([failed.exit, Object.keys(JSON.parse(failed.stdout))], [1, ["error"]]);
  assert.equal(failed.stderr, `Error: ${JSON.parse(failed.stdout).error}\n`);
  assert.equal((await run(["undo", "a"])).stdout, "");
  const upstream = await run(["put", "a", "1", "--lease=1", "-w", "json"]);
  assert.deepEqual([upstream.exit, upstream.stdout], [1, ""]);
});

test("a key comes back only with its lease, and an expiry is not the mistake", async (t) => {
  const { run, printed } = await startServer(t);
  const grant = async () => (await printed("lease", "grant", "600")).split(" ")[1]!;
  const [lives, ends, later] = [await grant(), await grant(), await grant()];
  await printed("put", "app/lives", "1", "--lease", lives);
  await printed("put", "app/ends", "1", "--lease", ends);
  await printed("put", "app/rewritten", "old");
  await printed("del", "--prefix", "app/");
  await printed("put", "app/rewritten", "new");
  for (const key of ["app/later", "only/later"]) await printed("put", key, "1", "--lease", later);
  for (const id of [ends, later]) await printed("lease", "revoke", id);
  assert.deepEqual((await printed("undo", "--prefix", "app/", "--yes")).split("\n").slice(1, 5), [
    '+ "app/lives" "1"',
    '  "app/ends" is left out, because the lease has ended',
    '  "app/rewritten" is kept, because of a later write',
    "Keys: 0 to delete; 0 to change; 1 to add; 1 left out, because the lease has ended; 1 kept, because of a later write",
  ]);
  assert.match(await printed("undo", "app/later", "--yes"), /lease has ended\nNothing to undo/);
  assert.match((await run(["undo", "--prefix", "only/", "--yes"])).stderr, /except of keys whose lease has ended/);
  await printed("put", "app/lives", "1");
  assert.match(await printed("undo", "app/lives", "--yes"), /"1" -> "1", with its former lease/);
  await printed("lease", "revoke", lives);
  assert.equal(await printed("get", "--prefix", ""), "app/rewritten\nnew\n");
});

test("keys that one transaction has deleted come back without a read of all keys between them", async (t) => {
  const { server, run, printed } = await startServer(t);
  const name = (n: number): string => `app/${String(n).padStart(4, "0")}`;
  const inTxn = async (lines: readonly string[]): Promise<void> => {
    assert.equal((await run(["txn"], { stdin: `\n${lines.join("\n")}\n\n\n` })).exit, 0);
  };
  for (let first = 0; first < 2_000; first += 100) {
    await inTxn(Array.from({ length: 100 }, (_, n) => `put ${name(first + n)} v${first + n}`));
  }
  const content = await printed("get", "app/", "--prefix");
  const deleted = [1_999, 0, 15, 16, 17, 1_000].map(name);
  await inTxn(deleted.map((key) => `del ${key}`));
  const client = new LightClient({ endpoints: [server.endpoint] });
  t.after(() => client.close());
  const calls = t.mock.method(client, "unary");
  const { keys } = await readKeys({ client: client as never, options: {} }, selectKeys(deleted), 21);
  assert.deepEqual([[...keys.keys()], calls.mock.callCount()], [deleted.toSorted(), 4]);
  assert.match(await printed("undo", "--prefix", "app/", "--yes"), /6 keys were reverted/);
  assert.equal(await printed("get", "app/", "--prefix"), content);
  await printed("del", "app/", "--prefix");
  await printed("put", name(1_234), "v1234");
  assert.match(await printed("undo", "--prefix", "app/", "--yes"), /1999 keys were reverted/);
  assert.equal(await printed("get", "app/", "--prefix"), content);
});
