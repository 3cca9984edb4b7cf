// The keys of the v2 API stay with a member: through crashes, in backups, and on the way between upstream etcd and the
// appliance.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { etcdutl, etcdutlOutput, startOn } from "../../bin/etcdutl/etcdutl.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstreamMinor, upstreamMinor } from "../../support/upstream.ts";
import { v2StateOf, writeV2 } from "./v2-data.ts";

/** Raft snapshots come often, and only some of the keys are in the last one. */
const flags = ["--enable-v2", "--snapshot-count", "400"];
const requests = 1_500;

test("v2 keys survive kills at any moment", async (t) => {
  t.diagnostic(`TEST_SEED=${seed}`);
  const random = new SeededRandom(seed);
  const dataDir = await temporaryDirectory(t);
  for (let round = 0; round < 4; round++) {
    const { server } = await startOn(t, "appliance", dataDir, flags);
    await writeV2(server.endpoint, random, 300);
    const before = await v2StateOf(server.endpoint);
    await server.kill();
    const again = await startOn(t, "appliance", dataDir, flags);
    const after = await v2StateOf(again.server.endpoint);
    assert.deepEqual(withoutIndex(after), withoutIndex(before), `round ${round}`);
    await again.server.kill();
  }
});

test("v2 keys move to the appliance and back", async (t) => {
  if (!requireUpstreamMinor(t, { max: 5 })) return;
  t.diagnostic(`TEST_SEED=${seed}`);
  const random = new SeededRandom(seed);
  const dir = await temporaryDirectory(t);
  const [theirs, appliance, again] = ["upstream", "appliance", "again"].map((name) => join(dir, name));
  const first = await startOn(t, "upstream", theirs!, flags);
  await writeV2(first.server.endpoint, random, requests);
  const before = await v2StateOf(first.server.endpoint);
  await first.server.kill();

  await etcdutlOutput("import", theirs!, "--data-dir", appliance!);
  const second = await startOn(t, "appliance", appliance!, flags);
  // A member writes its attributes when it starts.
  assert.deepEqual(withoutIndex(await v2StateOf(second.server.endpoint)), withoutIndex(before));
  await writeV2(second.server.endpoint, random, requests);
  const later = await v2StateOf(second.server.endpoint);
  await second.server.stop();

  const target = ["--target-version", `3.${upstreamMinor()}`];
  await etcdutlOutput("export", appliance!, "--data-dir", again!, ...target);
  const third = await startOn(t, "upstream", again!, flags);
  assert.deepEqual(withoutIndex(await v2StateOf(third.server.endpoint)), withoutIndex(later));
});

test("backups of the appliance contain v2 keys", async (t) => {
  t.diagnostic(`TEST_SEED=${seed}`);
  const random = new SeededRandom(seed);
  const dir = await temporaryDirectory(t);
  const [appliance, restored] = ["appliance", "restored"].map((name) => join(dir, name));
  const first = await startOn(t, "appliance", appliance!, flags);
  await writeV2(first.server.endpoint, random, 300);
  const before = await v2StateOf(first.server.endpoint);
  await first.server.stop();
  const { stderr } = await etcdutl("check", "v2store", "--data-dir", appliance!);
  assert.match(stderr, /detected custom v2 content/);
  await etcdutlOutput("snapshot", "restore", join(appliance!, "member", "store"), "--data-dir", restored!);
  const second = await startOn(t, "appliance", restored!, flags);
  assert.deepEqual(withoutIndex(await v2StateOf(second.server.endpoint)), withoutIndex(before));
});

/** Bodies have the store's index only in errors. */
function withoutIndex(state: unknown): unknown {
  return JSON.parse(
    JSON.stringify(state, (name, value) => {
      if (name === "index") return undefined;
      return typeof value === "string" ? value.replace(/"index":\d+/, '"index":0') : value;
    }),
  );
}
