import assert from "node:assert/strict";
import { test } from "node:test";
import { encodePut } from "../backend/testing/history-records.ts";
import { createMemoryDisk } from "../backend/testing/memory-backend.ts";
import { Page } from "./page.ts";
import { PageCache } from "./page-cache.ts";

/** Revisions from 10 to 99 have records of the same size. */
const encodePage = (n: number): Buffer => encodePut(10 + n, Buffer.alloc(70, n));
const pageBytes = encodePage(0).length;

async function setUp(count: number, bytesMax: number) {
  const stores = createMemoryDisk();
  const backend = await stores.open();
  const cache = new PageCache(bytesMax);
  const addPage = (main: number): Page => {
    const page = new Page({ main, sub: 0 });
    page.bytes = encodePage(main);
    page.segment = backend.history.append(page.bytes, true);
    page.block = page.segment.directory.blocks - 1;
    cache.admit(page);
    return page;
  };
  const pages = Array.from({ length: count }, (_, main) => addPage(main));
  await backend.commit();
  return { cache, pages, addPage, disk: stores.files };
}

function resident(pages: readonly Page[]): number[] {
  return pages.filter((page) => page.bytes !== undefined).map((page) => page.firstMain);
}

test("the cache stays within its budget and evicts unused pages first", async () => {
  const { cache, pages, addPage } = await setUp(3, 3 * pageBytes);
  assert.deepEqual(resident(pages), [0, 1, 2]);
  assert.equal(cache.isOverflowing, false);
  for (const page of pages) page.wasUsed = false;
  pages[0]!.wasUsed = true;
  const lease = await cache.load(pages);
  lease.release();
  const extra = addPage(9);
  assert.deepEqual(resident([...pages, extra]), [0, 2, 9]);
  assert.equal(cache.isOverflowing, true);
  assert.equal(cache.bytes, 3 * pageBytes);
});

test("pages that are pinned or not stored yet stay, even above the budget", async () => {
  const { cache, pages } = await setUp(3, 0);
  assert.deepEqual(resident(pages), []);
  const lease = await cache.load([pages[1]!]);
  const growing = new Page({ main: 9, sub: 0 });
  growing.bytes = Buffer.alloc(pageBytes);
  cache.admit(growing);
  assert.deepEqual(resident([...pages, growing]), [1, 9]);
  assert.deepEqual(pages[1]!.bytes, encodePage(1));
  lease.release();
  lease.release();
  assert.equal(pages[1]!.pins, 0);
});

test("two loads of one page read it once and both pin it", async () => {
  const { cache, pages } = await setUp(20, 0);
  const [one, two] = await Promise.all([cache.load(pages), cache.load(pages.slice(5))]);
  assert.equal(resident(pages).length, 20);
  assert.equal(cache.bytes, 20 * pageBytes);
  one.release();
  assert.equal(pages[5]!.pins, 1);
  two.release();
});

test("a replaced page has no bytes; an unreadable page is an error and leaves no pin", async () => {
  const { cache, pages, disk } = await setUp(2, 0);
  pages[0]!.isReplaced = true;
  (await cache.load([pages[0]!])).release();
  assert.equal(pages[0]!.bytes, undefined);
  const lost = pages[1]!;
  disk.configure({ onOperation: () => "EIO" });
  assert.equal(lost.bytes, undefined);
  await assert.rejects(cache.load([lost]), { code: "read" });
  assert.equal(lost.pins, 0);
});

test("dropped pages free their share of the budget", async () => {
  const { cache, pages } = await setUp(2, 10 * pageBytes);
  cache.forget(pages[0]!);
  cache.forget(pages[0]!);
  assert.equal(cache.bytes, pageBytes);
});

test("a smaller budget takes effect at once", async () => {
  const { cache, pages } = await setUp(6, 6 * pageBytes);
  cache.limit(2 * pageBytes);
  assert.equal(cache.bytes, 2 * pageBytes);
  assert.equal(resident(pages).length, 2);
  cache.limit(6 * pageBytes);
  (await cache.load(pages)).release();
  assert.equal(resident(pages).length, 6);
});
