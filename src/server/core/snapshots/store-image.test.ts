// A store's image, read back, equals the store, whatever happens to the store meanwhile.
import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import { openBolt } from "../../../store/backend/bolt/index.ts";
import { buckets } from "../../../store/backend/index.ts";
import { encodeV2State } from "../../../store/membership/index.ts";
import { EagerClock } from "../../../store/mvcc/testing/eager-clock.ts";
import { planStoreImage } from "../../../store/snapshot/index.ts";
import { loadState } from "../state-machine/load-state.ts";
import {
  bytesOf,
  confState,
  contentOf,
  emptyBackend,
  fillRandomly,
  inPieces,
  openLive,
  type RandomState,
  stateOptions,
  storeFilesOn,
} from "../testing/random-state.ts";
import { successorOfStoreFile } from "./make-successor.ts";

const clock = new EagerClock();

async function imageOf({ live }: RandomState) {
  return planStoreImage({ snapshot: await live.backend.snapshot(), confState, clock });
}

async function imported(image: Buffer, from: RandomState, index: number) {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/snap");
  const storeFiles = storeFilesOn(disk);
  await storeFiles.receive(index, inPieces(image, 10_000));
  const backend = await emptyBackend();
  const data = encodeV2State(from.loaded.membership);
  const snapshot = { data, metadata: { index, term: 3, confState } };
  const parts = { snapshot, storeFiles, clock, logger: silentLogger };
  const successor = await successorOfStoreFile(backend, parts);
  return loadState(successor.backend, stateOptions);
}

test("importing an image gives the state that it was made from", async () => {
  for (let seed = 1; seed <= 15; seed++) {
    const found = await openLive();
    await fillRandomly(found, new SeededRandom(seed), { requests: 400 });
    const image = await imageOf(found);
    const bytes = await bytesOf(image.chunks());
    image.close();
    assert.equal(bytes.length, image.sizeBytes);
    const copy = await imported(bytes, found, 400);
    assert.deepEqual(await contentOf(copy), await contentOf(found.loaded), `seed ${seed}`);
    assert.deepEqual(copy.backend.consistentIndex, { index: 400, term: 3 });
  }
});

test("an image is consistent, however the store changes while it is read", async () => {
  const random = new SeededRandom(5);
  const found = await openLive();
  await fillRandomly(found, random, { requests: 500 });
  const before = await contentOf(found.loaded);
  const image = await imageOf(found);
  await fillRandomly(found, random, { requests: 300, index: 500 });
  const parts: Buffer[] = [];
  for await (const chunk of image.chunks()) {
    parts.push(chunk);
    await fillRandomly(found, random, { requests: 50, index: 800 });
  }
  image.close();
  assert.notDeepEqual(await contentOf(found.loaded), before);
  assert.deepEqual(await contentOf(await imported(Buffer.concat(parts), found, 500)), before);
});

test("an image has all of etcd's buckets, and its log position in the forms of all versions", async () => {
  const found = await openLive();
  await fillRandomly(found, new SeededRandom(1), { requests: 10, index: 0x1_0000_0000 });
  const image = await imageOf(found);
  const bytes = await bytesOf(image.chunks());
  const read = async (offset: number, length: number) => bytes.subarray(offset, offset + length);
  const file = await openBolt({ sizeBytes: bytes.length, read });
  assert.deepEqual(await file.bucketNames(), [...buckets]);
  const meta = async (key: string) => (await file.get("meta", Buffer.from(key)))?.toString("hex");
  assert.equal(await meta("consistent_index"), "000000010000000a");
  assert.equal(await meta("term"), "0000000000000003");
  assert.equal(
    String(await file.get("meta", Buffer.from("confState"))),
    '{"voters":[26,43,18446744073709551600],"auto_leave":false}',
  );
  for await (const pairs of file.pairs("key")) {
    for (const { key } of pairs) assert.match(key.toString("latin1"), /^.{8}_.{8}t?$/s);
  }
  image.close();
});

test("a damaged store has no image, and its view is closed", async () => {
  const found = await openLive();
  await fillRandomly(found, new SeededRandom(2), { requests: 50 });
  const file = await found.disk.files.open("/store/000001.seg", "existing");
  await file.write(Buffer.alloc(await file.size()), 0);
  const snapshot = await found.live.backend.snapshot();
  await assert.rejects(planStoreImage({ snapshot, confState, clock }), { code: "corrupt" });
  await assert.rejects(async () => {
    for await (const _pairs of snapshot.entries("meta"));
  });
});
