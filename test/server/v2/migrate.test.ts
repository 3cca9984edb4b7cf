// `etcdctl migrate` turns v2 keys into the same v3 keys as upstream's of 3.4.

import assert from "node:assert/strict";
import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { startOn } from "../../bin/etcdutl/etcdutl.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import type { ServerKind } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstreamMinor, upstreamEtcdctl } from "../../support/upstream.ts";
import { levelIndexes } from "./comparable.ts";
import { writeV2 } from "./v2-data.ts";

const env = { ETCDCTL_API: "3" };

async function v3KeysOf(endpoint: string): Promise<unknown> {
  const args = ["--endpoints", endpoint, "get", "", "--prefix", "-w", "json"];
  const { stdout } = await runCommand(upstreamEtcdctl, args, { env });
  return JSON.parse(stdout).kvs;
}

async function migrate(kind: ServerKind, dataDir: string): Promise<string> {
  const [program, ...args] = kind === "appliance" ? ownCommand("etcdctl") : [upstreamEtcdctl];
  const command = [...args, "migrate", "--data-dir", dataDir];
  const { exit, stdout, stderr } = await runCommand(program!, command, { env });
  assert.equal(exit, 0, stderr);
  // Upstream also prints what it logs.
  return stdout.replace(/^\{.*\}\n/gm, "");
}

test("v2 keys become the same v3 keys as with upstream etcdctl", async (t) => {
  if (!requireUpstreamMinor(t, { max: 4 })) return;
  t.diagnostic(`TEST_SEED=${seed}`);
  const kinds = ["appliance", "upstream"] as const;
  const dirs = [await temporaryDirectory(t), await temporaryDirectory(t)];
  const before = await Promise.all(kinds.map((kind, n) => startOn(t, kind, dirs[n]!, ["--enable-v2"])));
  await levelIndexes(before.map(({ server }) => server));
  const migrated = await Promise.all(
    before.map(async ({ server }, n) => {
      await writeV2(server.endpoint, new SeededRandom(seed), 300);
      await server.stop();
      const output = await migrate(kinds[n]!, dirs[n]!);
      const after = await startOn(t, kinds[n]!, dirs[n]!);
      return { output, keys: await v3KeysOf(after.server.endpoint) };
    }),
  );
  assert.ok(Array.isArray(migrated[0]!.keys) && migrated[0]!.keys.length > 3);
  assert.deepEqual(migrated[0], migrated[1]);
});

test("a member whose backend lacks writes of its WAL is refused until it has applied them", async (t) => {
  const [dataDir, aside] = [await temporaryDirectory(t), await temporaryDirectory(t)];
  const [store, wal] = [join(dataDir, "member/store"), join(aside, "wal")];
  const runMember = async (...keys: readonly string[]): Promise<void> => {
    const { server } = await startOn(t, "appliance", dataDir, ["--enable-v2", "--wal-dir", wal]);
    for (const key of keys) {
      const response = await fetch(`http://${server.endpoint}/v2/keys/${key}?value=1`, { method: "PUT" });
      assert.equal(response.status, 201, await response.text());
    }
    await server.stop();
  };
  const [program, ...first] = ownCommand("etcdctl");
  const run = (...flags: string[]) => runCommand(program, [...first, "migrate", "--data-dir", dataDir, ...flags]);
  // A killed member has the backend of its last commit, and a WAL with later entries.
  await runMember("a");
  await cp(store, join(aside, "store"), { recursive: true });
  await runMember("b");
  await rm(store, { recursive: true });
  await rename(join(aside, "store"), store);

  const refused = await run("--wal-dir", wal);
  assert.equal(refused.exit, 1);
  assert.match(refused.stderr, /its WAL has writes that are not applied.*start the members/);
  assert.match((await run()).stderr, /set --wal-dir/);
  await runMember();
  const { exit, stderr } = await run("--wal-dir", wal);
  assert.equal(exit, 0, stderr);
  assert.match(stderr, /^migrated 2 keys up to revision \d+/);
});
