// Recovery from a log entry that no member can apply, as docs/reference/errors.md describes it.
import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { hostDisk, RealClock } from "../../../src/platform/host/index.ts";
import { EntryType } from "../../../src/raft/index.ts";
import { silentLogger } from "../../../src/store/apply/testing/key-space.ts";
import { memberPaths } from "../../../src/store/datadir/layout/index.ts";
import { openWal } from "../../../src/store/wal/index.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { etcdutl, etcdutlOutput, sameMember, startOn } from "./etcdutl.ts";

/** Appends and commits a put whose key is cut off. @returns its index */
async function appendUndecodable(dataDir: string): Promise<number> {
  const { wal } = await openWal(hostDisk(), {
    dir: memberPaths(dataDir).wal,
    clock: new RealClock(),
    logger: silentLogger,
    start: { index: 0, term: 0 },
  });
  const index = wal.lastIndex + 1;
  const { term } = wal.hardState;
  const entry = { index, term, type: EntryType.normal, data: Buffer.from("22020a09", "hex") };
  await wal.append({ entries: [entry], hardState: { ...wal.hardState, commit: index } });
  await wal.close();
  return index;
}

test("the state before an entry that stops the member is exported and restored, with all acknowledged writes", async (t) => {
  const dir = await temporaryDirectory(t);
  const [data, restored, file] = [join(dir, "data"), join(dir, "restored"), join(dir, "before.db")];
  // The writes are only in the WAL.
  const seldom = ["--backend-batch-interval", "1h", "--backend-batch-limit", "1000000"];
  const { server, client } = await startOn(t, "appliance", data, seldom);
  await client.fill(new SeededRandom(1), { keys: 200, leases: [1n, 2n] });
  const acknowledged = [await client.hash(), await client.leases()];
  const exportBefore = (index: number, ...flags: string[]) =>
    etcdutl("snapshot", "export", data, file, "--before-index", `${index}`, ...flags);
  await server.kill();
  const index = await appendUndecodable(data);

  const failure = new RegExp(`Cannot apply log entry ${index} \\(term \\d+, type unknown\\)`);
  await assert.rejects(TestServer.start("appliance", ["--data-dir", data, ...seldom]), failure);

  assert.match((await exportBefore(index + 1)).stderr, failure);
  assert.match((await exportBefore(index + 100)).stderr, /allows --before-index from \d+ to \d+/);
  assert.equal(JSON.parse((await exportBefore(index, "--dry-run", "-w", "json")).stdout).changed, true);
  assert.deepEqual(await readdir(dir), ["data"]);
  const exported = await exportBefore(index);
  assert.equal(exported.exit, 0, exported.stderr);
  assert.equal(JSON.parse((await exportBefore(index, "-w", "json")).stdout).changed, false);
  assert.match((await exportBefore(index - 1)).stderr, /already exists/);

  await etcdutlOutput("snapshot", "restore", file, "--data-dir", restored, ...sameMember);
  const after = (await startOn(t, "appliance", restored)).client;
  assert.deepEqual([await after.hash(), await after.leases()], acknowledged);
});
