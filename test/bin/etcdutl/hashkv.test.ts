// hashkv on the store of an upstream member, compared with the member itself and, if there is one, with its etcdutl.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { runCommand } from "../../support/command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream, upstreamMinor, upstreamSnapshotTool } from "../../support/upstream.ts";
import { etcdutl, startOn, storeOf, withAsciiBorders } from "./etcdutl.ts";

test("a store has the hash that its member returned, at every revision and in every format", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const directory = await temporaryDirectory(t);
  const dataDir = join(directory, "data");
  const { server, client } = await startOn(t, "upstream", dataDir);
  // Etcdutl 3.6 crashes on leases.
  await client.fill(new SeededRandom(1), { keys: 1_000, leases: [] });
  const { hash, revision, compactRevision } = await client.hash();
  await server.stop();
  const path = await storeOf(dataDir, join(directory, "db"));
  const simple = await etcdutl("hashkv", path);
  assert.deepEqual(simple.stdout, `${hash}, ${revision}, ${compactRevision}\n`);
  const ways = [
    ...["simple", "json", "fields", "table", "protobuf", "nonsense"].map((form) => ["-w", form]),
    ...[compactRevision, compactRevision + 1, revision - 1, revision].map((at) => [`--rev=${at}`]),
    [`--rev=${compactRevision - 1}`],
    [`--rev=${revision + 1}`],
    ["--rev=0"],
  ];
  for (const flags of ways) {
    const { exit, stdout, stderr } = await etcdutl("hashkv", path, ...flags);
    const isRejected = /protobuf|nonsense/.test(flags.join()) || /Error: mvcc: /.test(stderr);
    assert.equal(exit !== 0, isRejected, stderr);
    if (upstreamMinor() < 6) continue;
    const upstream = await runCommand(upstreamSnapshotTool, ["hashkv", path, ...flags]);
    const text = withAsciiBorders(Buffer.from(upstream.stdout, "latin1").toString());
    assert.deepEqual({ exit, stdout, stderr }, { ...upstream, stdout: text }, flags.join(" "));
  }
});
