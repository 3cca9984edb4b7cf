import assert from "node:assert/strict";
import { test } from "node:test";
import { PageCache } from "./page-cache.ts";

const pageBytes = 100;
const contentOf = (ref: number): Buffer => Buffer.alloc(pageBytes, ref);

function setUp(count: number, bytesMax: number) {
  const reads: number[] = [];
  const replaced = new Set<number>();
  const source = {
    has: (ref: number) => !replaced.has(ref),
    read: async (ref: number) => {
      reads.push(ref);
      return contentOf(ref);
    },
  };
  const cache = new PageCache(source, bytesMax);
  const admit = (ref: number) => cache.admit(ref, { bytes: contentOf(ref), byteLength: pageBytes });
  const pages = Array.from({ length: count }, (_, ref) => ref);
  for (const ref of pages) admit(ref);
  const resident = (refs = pages) => refs.filter((ref) => cache.get(ref) !== undefined);
  return { cache, source, pages, admit, resident, reads, replaced };
}

test("the cache stays within its budget and evicts unused pages first", () => {
  const { cache, admit, resident } = setUp(3, 3 * pageBytes);
  assert.equal(cache.isOverflowing, false);
  // The hand clears all reference bits, and then evicts page 0.
  admit(3);
  cache.get(1);
  admit(4);
  assert.deepEqual(resident([0, 1, 2, 3, 4]), [1, 3, 4]);
  assert.equal(cache.isOverflowing, true);
  assert.equal(cache.bytes, 3 * pageBytes);
});

test("pinned pages stay, even above the budget, until each lease is released", async () => {
  const { cache, admit, resident } = setUp(3, 0);
  assert.deepEqual(resident(), []);
  const [one, two] = [await cache.load([1]), cache.pin([1, 9])];
  admit(9);
  assert.deepEqual(cache.get(1)?.bytes, contentOf(1));
  one.release();
  one.release();
  cache.limit(0);
  assert.deepEqual(resident([0, 1, 2, 9]), [1, 9]);
  two.release();
  cache.limit(0);
  assert.equal(cache.bytes, 0);
});

test("two loads of one page read it once", async () => {
  const { cache, pages, reads } = setUp(20, 0);
  await Promise.all([cache.load(pages), cache.load(pages.slice(5))]);
  assert.equal(cache.bytes, 20 * pageBytes);
  assert.equal(reads.length, 20);
});

test("a page that is replaced before or while it is read is not cached", async () => {
  const { cache, reads, replaced } = setUp(2, 0);
  replaced.add(0);
  const loading = cache.load([0, 1]);
  replaced.add(1);
  await loading;
  assert.deepEqual([reads, cache.bytes], [[1], 0]);
});

test("an unreadable page is an error and leaves no pin", async () => {
  const { cache, source, admit } = setUp(1, 0);
  source.read = () => Promise.reject(new Error("EIO"));
  await assert.rejects(cache.load([0]), /EIO/);
  admit(0);
  assert.equal(cache.bytes, 0);
});

test("dropped pages free their share of the budget", () => {
  const { cache } = setUp(2, 10 * pageBytes);
  cache.forget(0);
  cache.forget(0);
  assert.equal(cache.bytes, pageBytes);
});

test("a smaller budget takes effect at once", async () => {
  const { cache, pages, resident } = setUp(6, 6 * pageBytes);
  cache.limit(2 * pageBytes);
  assert.equal(cache.bytes, 2 * pageBytes);
  assert.equal(resident().length, 2);
  cache.limit(6 * pageBytes);
  (await cache.load(pages)).release();
  assert.equal(resident().length, 6);
});
