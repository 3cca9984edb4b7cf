// `etcdctl migrate` turns v2 keys into the same v3 keys as upstream's of 3.4.

import assert from "node:assert/strict";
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
