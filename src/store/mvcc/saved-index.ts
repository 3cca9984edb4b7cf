// The key index as it is in memory, with the positions of its pages: the next startup of the same store need not read
// them. In blocks, see `BlockWriter`:
//
//   layout, current revision, compact revision
//   pages, in order: main and sub of the first record, bytes, number
//   whether the last page still grows, and its CRC-32C
//   the index, as written by `KeyIndex.save`
//
// It is only an optimization; the pages are authoritative: the newest one is read, and must be the one recorded here.

import type { Slicer } from "../../platform/base/index.ts";
import { crc32c } from "../../platform/base/index.ts";
import type { Backend } from "../backend/index.ts";
import { IndexImageError } from "./errors.ts";
import type { History } from "./history.ts";
import type { KeyIndex } from "./key-index.ts";
import { BlockReader, BlockWriter } from "./memory-blocks.ts";
import { checkPage, Page, pageKeyOf } from "./page.ts";
import type { PageCache } from "./page-cache.ts";

/** Increment it whenever the layout of the saved data changes: `saved-index.test.ts` detects that. */
const layout = 1;
const pageNumbers = 4;

interface Place {
  readonly backend: Backend;
  readonly index: KeyIndex;
  readonly history: History;
  readonly cache: PageCache;
  readonly slicer: Slicer;
}

interface Revisions {
  readonly currentRevision: number;
  readonly compactRevision: number;
}

/** The blocks are views: nothing may be written until they have been used. */
export async function saveIndex(
  { index, history, cache, slicer }: Place,
  { currentRevision, compactRevision }: Revisions,
): Promise<readonly Buffer[]> {
  const to = new BlockWriter(slicer);
  await to.numbers([layout, currentRevision, compactRevision]);
  await to.numbers(encodePages(history.pages));
  const newest = history.pages.slice(-1);
  const lease = await cache.load(newest);
  const sum = newest.reduce((_, { bytes, byteLength }) => crc32c(0, bytes!, 0, byteLength), 0);
  lease.release();
  await to.numbers([history.tailFirst === undefined ? 0 : 1, sum]);
  await index.save(to);
  return to.blocks;
}

function* encodePages(pages: readonly Page[]): Generator<number> {
  for (const { firstMain, firstSub, byteLength, number } of pages) {
    yield firstMain;
    yield firstSub;
    yield byteLength;
    yield number;
  }
}

/**
 * Fills index and history, which must be empty. They own the blocks from now on.
 * @throws {IndexImageError | CorruptPageError} if the blocks do not belong to the current state of this store
 */
export async function restoreIndex(blocks: readonly Buffer[], place: Place): Promise<Revisions> {
  const from = new BlockReader(blocks, place.slicer);
  const [savedLayout, currentRevision, compactRevision] = await from.numbers();
  if (savedLayout !== layout) throw new IndexImageError("it was written by a different version");
  const pages = decodePages(await from.numbers());
  const [isGrowing, sum] = await from.numbers();
  const newest = pages.at(-1);
  const parts = newest === undefined ? [] : await readParts(newest, place.backend);
  const bytes = Buffer.concat(parts.map(({ bytes }) => bytes!));
  if (bytes.length !== (newest?.byteLength ?? 0) || crc32c(0, bytes) !== sum) {
    throw new IndexImageError("the newest page does not match");
  }
  place.history.restore(pages, isGrowing === 1 ? parts : undefined);
  await place.index.restore(from);
  if (!from.isAtEnd) throw new IndexImageError("it has trailing data");
  return { currentRevision: currentRevision!, compactRevision: compactRevision! };
}

function decodePages(numbers: readonly number[]): Page[] {
  const pages: Page[] = [];
  for (let at = 0; at < numbers.length; at += pageNumbers) {
    const first = { main: numbers[at]!, sub: numbers[at + 1]! };
    const page = new Page(first, undefined, { byteLength: numbers[at + 2]!, isStored: true });
    page.number = numbers[at + 3]!;
    page.isChecked = false;
    pages.push(page);
  }
  return pages;
}

/** Everything that the store has from the page's first record on. */
async function readParts(page: Page, backend: Backend): Promise<Page[]> {
  const parts: Page[] = [];
  for await (const chunk of backend.entries("key", { from: pageKeyOf(page) })) {
    for (const { key, value } of chunk) {
      const first = checkPage(key, value);
      parts.push(new Page(first, value, { byteLength: value.length, isStored: true }));
    }
  }
  return parts;
}
