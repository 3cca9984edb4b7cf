import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Level } from "level";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import { hostDisk } from "../../platform/host/index.ts";
import { isDatabase } from "./level-database.ts";
import type { LevelIterator, LevelOperation, LevelPort } from "./level-port.ts";
import { levelEngine } from "./open-level.ts";
import { listBoundaryKeys } from "./recovery/split-keys.ts";

type Writer = Pick<LevelPort, "batch" | "compact">;
type Change = LevelOperation & { readonly value?: Buffer };

const disk = hostDisk();
const bytes = (text: string) => Buffer.from(text);
const all = { gte: bytes("a"), lt: bytes("{") };
const put = (key: Buffer, value: Buffer): Change => ({ type: "put", key, value });
const noise = (length: number) => new SeededRandom(length).bytes(length);

async function makeDirectory(t: TestContext) {
  const path = await mkdtemp(join(tmpdir(), "level-iterators-"));
  t.after(() => rm(path, { recursive: true, force: true }));
  return path;
}

const open = (path: string) => levelEngine({ path, disk }).open(path, { create: true });

async function readAll(iterator: LevelIterator) {
  const pairs = [];
  for (let some = await iterator.nextv(100); some.length > 0; some = await iterator.nextv(100)) pairs.push(...some);
  await iterator.close();
  return pairs;
}

/** LevelDB ends a table at 1 MiB, which the filler and one version of this key reach. */
const key = Buffer.concat([bytes("m"), noise(8_192)]);
const filler = put(bytes("a"), noise((1 << 20) - 4_096));
const flush = (level: Writer) => level.compact({ gte: bytes("~"), lt: bytes("~~") });

/** Changes the key while a reader is open, and merges both versions into level 1. Returns the reader. */
async function changeWhileReading<Reader>(level: Writer, change: Change, startReading: () => Reader) {
  const write = async (...operations: Change[]) => {
    await level.batch(operations, { sync: false });
    await flush(level);
  };
  // A table stays one level above any that it overlaps, so these go to levels 2, 2, 1 and 0.
  await write(put(bytes("b"), bytes("b")));
  await write(put(bytes("y"), bytes("y")));
  await write(put(bytes("a"), bytes("a")), put(key, bytes("old")), put(bytes("z"), bytes("z")));
  const reader = startReading();
  await write(filler, change);
  await level.compact({ gte: bytes("a"), lt: bytes("a") });
  return reader;
}

/** Moves the first table of level 1 down. An older version in the second table would be left above it. */
const moveFirstTable = (level: Writer) => level.compact({ gte: bytes("b"), lt: bytes("b") });

async function assertChanged(level: LevelPort, change: Change) {
  assert.deepEqual(await level.getMany([key]), [change.value]);
  assert.deepEqual(await level.get(key), change.value);
  const pairs = await readAll(level.iterate({ gte: key, lt: bytes("n") }));
  assert.deepEqual(pairs[0]?.[1], change.value);
}

const changes: Record<string, Change> = { "an overwritten": put(key, bytes("new")), "a deleted": { type: "del", key } };
const readers = {
  "a snapshot": (level: LevelPort) => level.snapshot([all]).iterate(all),
  "an iterator": (level: LevelPort) => level.iterate(all),
};

for (const [changeName, change] of Object.entries(changes)) {
  for (const [readerName, startReading] of Object.entries(readers)) {
    test(`${readerName} keeps ${changeName} value for itself, and never brings it back`, async (t) => {
      const level = await open(await makeDirectory(t));
      const reader = await changeWhileReading(level, change, () => startReading(level));
      await moveFirstTable(level);
      await assertChanged(level, change);
      assert.deepEqual((await readAll(reader))[2], [key, bytes("old")]);
      await level.close();
    });
  }
}

/** Leaves the versions of the key in two tables, as the snapshots of release 1.3 could. */
async function splitKey(path: string, change: Change, { isMoved }: { isMoved: boolean }) {
  const database = new Level<Buffer, Buffer>(path, {
    keyEncoding: "buffer",
    valueEncoding: "buffer",
    maxFileSize: 1 << 20,
  });
  assert.ok(isDatabase(database));
  await database.open();
  const level: Writer = {
    batch: (list) => database.batch([...list]),
    compact: ({ gte, lt }) => database.compactRange(gte, lt),
  };
  await changeWhileReading(level, change, () => database.snapshot());
  if (isMoved) await moveFirstTable(level);
  assert.deepEqual(await database.get(key), isMoved ? bytes("old") : change.value);
  await database.close();
}

for (const [changeName, change] of Object.entries(changes)) {
  for (const isMoved of [false, true]) {
    const place = isMoved ? "above" : "beside";
    test(`${changeName} value that an earlier release has left ${place} the newer version stays hidden`, async (t) => {
      const path = await makeDirectory(t);
      await splitKey(path, change, { isMoved });
      const level = await open(path);
      await moveFirstTable(level);
      await assertChanged(level, change);
      await level.compact(all);
      await assertChanged(level, change);
      await level.close();
    });
  }
}

test("opening a database writes nothing if no key is split", async (t) => {
  const path = await makeDirectory(t);
  const level = await open(path);
  await changeWhileReading(level, put(key, bytes("new")), () => undefined);
  // Tables that have one key, or begin with a deleted one.
  for (const operation of [put(bytes("x"), bytes("x")), { type: "del" as const, key: bytes("x") }, filler]) {
    await level.batch([operation], { sync: false });
    await flush(level);
  }
  await level.close();
  assert.ok((await listBoundaryKeys(disk, path)).length >= 4);
  const batch = t.mock.method(Object.getPrototypeOf(level), "batch");
  await (await open(path)).close();
  assert.equal(batch.mock.callCount(), 0);
});

test("readers of a snapshot see all of its key-values, in any interleaving with each other and with writes", async (t) => {
  const random = new SeededRandom(testSeed);
  const level = await open(await makeDirectory(t));
  const ranges = ["a", "b", "c"].map((prefix) => ({ gte: bytes(prefix), lt: bytes(`${prefix}~`) }));
  const change = async () => {
    const operations = Array.from({ length: 20 }, (): Change => {
      const name = bytes(`${random.pick(["a", "c"])}${"\0".repeat(random.below(2))}${random.below(40) || ""}`);
      return random.below(3) === 0 ? { type: "del", key: name } : put(name, bytes(`${random.below(1_000)}`));
    });
    await level.batch(operations, { sync: false });
    if (random.below(10) === 0) await level.compact(all);
  };
  for (let n = 0; n < 10; n++) await change();
  const expected = await Promise.all(ranges.map((bounds) => readAll(level.iterate(bounds))));
  const snapshot = level.snapshot(ranges);
  const read = async (at: number) => {
    const iterator = snapshot.iterate(ranges[at]!);
    const pairs = [];
    for (;;) {
      if (random.below(3) === 0) await change();
      const some = await iterator.nextv(1 + random.below(20));
      if (some.length === 0) break;
      pairs.push(...some);
    }
    assert.deepEqual(pairs, expected[at]);
  };
  for (let round = 0; round < 2; round++) await Promise.all([0, 0, 0, 1, 1, 2, 2].map(read));
  await snapshot.close();
  await level.close();
});
