// The data of a cluster older than 3.4 are refused. Upstream's 3.3.15 has written the directories in the archive:
//   ran               a new member with the v2 key /old and the v3 key new, stopped with SIGTERM
//   restored          `etcdctl snapshot restore` of its snapshot
//   restored-and-run  a copy of that, in which a member has then set /old
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { computeOrigin, findTooOldVersion } from "../../../src/store/datadir/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { getText } from "../../support/get-text.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstreamMinor } from "../../support/upstream.ts";
import { etcdutl, etcdutlOutput, startOn } from "./etcdutl.ts";

const refusal = /holds a member of a cluster of version 3\.3\.0: upgrade the cluster to upstream's 3\.4 first/;

async function unpack(t: TestContext, name: string): Promise<string> {
  const directory = await temporaryDirectory(t);
  const archive = join(import.meta.dirname, "testdata/official-3.3.15.tar.gz");
  execFileSync("tar", ["-xzf", archive, "--no-same-owner", "-C", directory, name]);
  return join(directory, name);
}

for (const name of ["ran", "restored-and-run"]) {
  test(`every import refuses a stopped member of 3.3 (${name}), and leaves its data unchanged`, async (t) => {
    const dataDir = await unpack(t, name);
    const location = { dataDir, walDir: "" };
    const before = await computeOrigin(location, "test");
    assert.equal(await findTooOldVersion(location), "3.3.0");
    for (const flags of [["--data-dir", `${dataDir}-new`], ["--in-place"], ["--in-place", "--dry-run"]]) {
      const { exit, stderr } = await etcdutl("import", dataDir, ...flags);
      assert.notEqual(exit, 0);
      assert.match(stderr, refusal);
    }
    await assert.rejects(TestServer.start("appliance", ["--data-dir", dataDir, "--import-upstream-data"]), refusal);
    assert.equal(await computeOrigin(location, "test"), before);
    assert.deepEqual(await readdir(join(dataDir, "..")), [name]);
  });
}

test("a fresh restore of 3.3 is imported, also with its WAL in another directory", async (t) => {
  const dataDir = await unpack(t, "restored");
  const walDir = `${dataDir}-wal`;
  await rename(join(dataDir, "member/wal"), walDir);
  assert.equal(await findTooOldVersion({ dataDir, walDir }), undefined);
  await etcdutlOutput("import", dataDir, "--wal-dir", walDir, "--data-dir", `${dataDir}-new`);
});

test("a directory without upstream's store has no version", async (t) => {
  assert.equal(await findTooOldVersion({ dataDir: await temporaryDirectory(t), walDir: "" }), undefined);
});

test("a member of 3.3 is imported with its v2 keys once upstream's 3.4 has run on it", async (t) => {
  if (!requireUpstreamMinor(t, { max: 4 })) return;
  const dataDir = await unpack(t, "ran");
  const { server: upstream } = await startOn(t, "upstream", dataDir);
  await eventually("cluster version 3.4", async () => {
    const version = await getText(`http://${upstream.endpoint}/version`);
    return version?.body.includes('"etcdcluster":"3.4.0"') || undefined;
  });
  await upstream.stop();
  const { server } = await startOn(t, "appliance", dataDir, ["--import-upstream-data", "--enable-v2"]);
  assert.match((await getText(`http://${server.endpoint}/v2/keys/old`))?.body ?? "", /"value":"v2"/);
});
