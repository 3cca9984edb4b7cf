import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { decodeKeyValue } from "../../../store/mvcc/index.ts";
import { fillRandomly, openLive } from "../testing/random-state.ts";
import type { LiveState } from "./live-state.ts";
import { PrefixSize } from "./prefix-size.ts";

async function scan({ store }: LiveState, prefix: string) {
  const all = { key: "\0", end: "\0", revision: 0, limit: 0, countOnly: false };
  const { payloads } = await store.whenLoaded(() => store.range(all));
  const pairs = payloads.map(decodeKeyValue).filter(({ key }) => key.startsWith(prefix));
  const bytes = pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  return { keys: pairs.length, bytes };
}

/** Waits for background work. */
async function settled(size: PrefixSize): Promise<void> {
  for (let turns = 0; turns < 50 || size.bytes === undefined; turns++) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

for (const pageCacheBytesMax of [1 << 20, 0]) {
  test(`the size of a prefix is right after any changes, with a page cache of ${pageCacheBytesMax} bytes`, async () => {
    const found = await openLive({ pageCacheBytesMax });
    const random = new SeededRandom(7);
    await fillRandomly(found, random, { requests: 200 });
    const prefixes = ["", "key 1", "key 23", "none"];
    const sizes = prefixes.map((prefix) => new PrefixSize(found.live, prefix));
    for (let round = 1; round < 5; round++) {
      await fillRandomly(found, random, { requests: 200, index: 200 * round, members: false });
      for (const [n, size] of sizes.entries()) {
        await settled(size);
        const { keys, bytes } = size;
        assert.deepEqual({ keys, bytes }, await scan(found.live, prefixes[n]!));
      }
    }
    const next = await openLive();
    await fillRandomly(next, random, { requests: 50 });
    found.live.replace(next.loaded);
    await settled(sizes[0]!);
    assert.equal(sizes[0]!.bytes, (await scan(found.live, "")).bytes);
    for (const size of sizes) size.stop();
  });
}

test("the size of some keys does not count missing ones", async () => {
  const { live } = await openLive();
  const size = new PrefixSize(live, "a");
  const write = live.store.write();
  write.put("a1", Buffer.from("xyz"), 0n);
  write.end();
  assert.deepEqual(await size.sizeOf(["a1", "a2"]), { keys: 1, bytes: 5 });
  size.stop();
});

test("a caller can wait for the first count", async () => {
  const found = await openLive({ pageCacheBytesMax: 0 });
  await fillRandomly(found, new SeededRandom(7), { requests: 50 });
  const size = new PrefixSize(found.live, "");
  assert.equal(size.bytes, undefined);
  await size.counted();
  assert.equal(size.bytes, (await scan(found.live, "")).bytes);
  size.stop();
});
