import assert from "node:assert/strict";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Level } from "level";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { encodePut } from "../backend/testing/history-records.ts";
import { OldDatabase } from "../backend/testing/old-format.ts";
import { memberTools } from "./data-dir.ts";
import { memberPaths } from "./layout/index.ts";
import { openSnapshot } from "./open-snapshot.ts";
import { openBackendInPlace } from "./stopped-backend.ts";

const tools = memberTools({ stderr: { isTerminal: false, write() {} } });

/** A backend at index 10 and a raft snapshot at 8, after a change to LevelDB's log. */
async function createMember(t: TestContext, change: (log: Buffer) => Buffer): Promise<string> {
  const dataDir = await temporaryDirectory(t);
  const { store, snap } = memberPaths(dataDir);
  for (const path of [store, snap]) await mkdir(path, { recursive: true });
  const backend = await openBackendInPlace(dataDir, tools);
  for (let index = 1; index <= 10; index++) {
    backend.history.appendBlocks(encodePut(index));
    backend.setConsistentIndex({ index, term: 1 });
    await backend.commit();
  }
  await backend.close();
  await writeFile(join(snap, "0000000000000001-0000000000000008.snap"), "");
  await writeFile(join(store, "000003.log"), change(await readFile(join(store, "000003.log"))));
  return dataDir;
}

test("tools refuse a backend that would open at an older state, and change nothing", async (t) => {
  for (const [change, message] of [
    [(log: Buffer) => log.fill(0xff, log.length - 9), /gap in 000003.log .* start the member once/],
    [(log: Buffer) => log.subarray(0, log.length / 2), /ends at index \d, before the raft snapshot at 8/],
  ] as const) {
    const dataDir = await createMember(t, change);
    const { store } = memberPaths(dataDir);
    const readAll = async () => Promise.all((await readdir(store)).map((name) => readFile(join(store, name))));
    const before = await readAll();
    await assert.rejects(openBackendInPlace(dataDir, tools), message);
    await assert.rejects(openSnapshot(store), message);
    assert.deepEqual(await readAll(), before);
  }
});

test("a batch that was being written at a kill is no reason to refuse", async (t) => {
  const backend = await openBackendInPlace(await createMember(t, (log) => log.subarray(0, -9)), tools);
  assert.equal(backend.consistentIndex.index, 9);
  await backend.close();
});

test("a tool says once that it migrates an older format", async (t) => {
  const dataDir = await temporaryDirectory(t);
  const old = new OldDatabase(0);
  old.putPage(encodePut(2), { index: 7, term: 1 });
  const level = new Level<Buffer, Buffer>(memberPaths(dataDir).store, {
    keyEncoding: "buffer",
    valueEncoding: "buffer",
  });
  await level.batch(old.operations);
  await level.close();
  const lines: string[] = [];
  const printing = memberTools({ stderr: { isTerminal: false, write: (text) => lines.push(text) } });
  for (let run = 0; run < 2; run++) await (await openBackendInPlace(dataDir, printing)).close();
  assert.match(lines.join(""), /^migrating .* to data format 3.*\n$/);
});
