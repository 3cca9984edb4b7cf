// The files that are new in data format 4, as release 2.0.0 writes them. A healthy member has neither, so the samples
// of record.ts lack them. Never change these texts.
import assert from "node:assert/strict";
import { test } from "node:test";
import { writeFile } from "../../src/platform/base/index.ts";
import { ManualClock } from "../../src/platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../src/platform/base/testing/memory-disk.ts";
import { memberPaths } from "../../src/store/datadir/layout/index.ts";
import { StateRecord } from "../../src/store/datadir/state/index.ts";

const stateLine = [
  '{"pending":{"kind":"backend","backend":"diverged","cause":"a fault",',
  '"peers":[{"peerUrls":["http://m2:2380"],"clientUrls":["http://m2:2379"]}]},',
  '"recovery":{"lastTerm":2,"lastIndex":9,"expiresAtMs":1},"rebuilt":{"term":3,"lossTerm":2},',
  '"ownAlarms":["CORRUPT","NOSPACE"],"repairs":[{"atMs":1,"cause":"earlier"}]}',
].join("");
const state = `${stateLine}\n \t \t \t \t\t\t\t \t \t   \t     \t \t\t\t\t \t\n`;
const journal = [
  '{"format":4,"parts":["store"],"walDir":"","use":"repaired","cause":"a fault"}\n',
  "  \t\t\t\t\t\t\t  \t   \t  \t\t\t\t \t\t    \t\t\t\n",
].join("");

async function load(files: Record<string, string>) {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/data/member/store/repaired");
  for (const [name, text] of Object.entries(files)) await writeFile(disk, `/data/${name}`, Buffer.from(text));
  const record = new StateRecord({ disk, clock: new ManualClock(), dirs: memberPaths("/data") });
  await record.load();
  assert.equal(record.damage, undefined);
  return { disk, record };
}

test("release 2.0.0: every field of the state record is read", async () => {
  const { record } = await load({ "member/STATE": state, "member/REPAIRS": "" });
  assert.deepEqual(record.state, JSON.parse(stateLine));
});

test("release 2.0.0: an interrupted exchange is completed", async () => {
  const { disk } = await load({ REPLACING: journal, "member/store/repaired/CURRENT": "new" });
  assert.equal(`${await disk.readFile("/data/member/store/CURRENT")}`, "new");
});
