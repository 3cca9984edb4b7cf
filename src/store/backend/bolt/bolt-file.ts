import { Blocks, type BoltSource } from "./blocks.ts";
import type { BoltPair } from "./bucket.ts";
import { BoltError } from "./errors.ts";
import { bucketHeaderBytes, metaBytes, pageHeaderBytes, readUint64 } from "./format.ts";
import type { Leaf, LeafElement } from "./leaf.ts";
import { bucketsMax, pageBytesMax, pageBytesMin } from "./limits.ts";
import { type Meta, readMeta } from "./meta.ts";
import { type BoltPage, corrupt, inlinePage, Pages } from "./pages.ts";
import { findInTree, lastInTree, treeLeaves } from "./tree.ts";

interface BucketSum {
  readonly crc: number;
  readonly count: number;
}

/**
 * A bbolt file that nobody writes to meanwhile. Returned keys and values are views of larger buffers, up to 1 MiB or
 * the value's own pages: copy what you keep for long. Every method rejects with a BoltError ("corrupt", "limit") if the
 * file violates its format, and with the source's errors.
 */
export class BoltFile {
  readonly pageBytes: number;
  /** The size of all pages that the meta page counts. The file may be longer. */
  readonly usedBytes: number;
  readonly #pages: Pages;
  readonly #meta: Meta;
  readonly #sums = new Map<string, BucketSum & { readonly previous: number }>();

  constructor(blocks: Blocks, meta: Meta) {
    this.pageBytes = meta.pageBytes;
    this.usedBytes = meta.pageBytes * meta.pageCount;
    this.#pages = new Pages(blocks, meta);
    this.#meta = meta;
  }

  /** Returns the bucket names in byte order, decoded as UTF-8. */
  async bucketNames(): Promise<string[]> {
    const names: string[] = [];
    for await (const leaves of treeLeaves(this.#pages, await this.#rootPage())) {
      for (const { key, isBucket } of leaves.flatMap((leaf) => leaf.elements())) {
        if (isBucket) names.push(key.toString());
      }
      if (names.length > bucketsMax) {
        throw new BoltError("limit", `Cannot read the bbolt file: more than ${bucketsMax} buckets`);
      }
    }
    return names;
  }

  /** @throws {BoltError} "no-bucket" */
  async get(bucket: string, key: Buffer): Promise<Buffer | undefined> {
    const root = await this.#bucketPage(bucket);
    const element = await findInTree(this.#pages, { root, key });
    return element === undefined ? undefined : plain(element, bucket).value;
  }

  /** The record with the highest key; undefined in an empty bucket. @throws {BoltError} "no-bucket" */
  async last(bucket: string): Promise<BoltPair | undefined> {
    const element = await lastInTree(this.#pages, await this.#bucketPage(bucket));
    return element === undefined ? undefined : plain(element, bucket);
  }

  /**
   * All records in key order, in chunks of about 256 KiB.
   * @throws {BoltError} "no-bucket"; "unsupported" for a nested bucket, of which etcd has none.
   */
  async *pairs(bucket: string): AsyncGenerator<readonly BoltPair[], void> {
    for await (const leaves of this.#leaves(bucket)) {
      const chunk: BoltPair[] = [];
      for (const leaf of leaves) for (let n = 0; n < leaf.count; n++) chunk.push(leaf.element(n));
      if (chunk.length > 0) yield chunk;
    }
  }

  /**
   * Continues a CRC-32C over the keys and values that `pairs` yields, and counts them. The last result for each bucket
   * is kept, so that a repeated call reads nothing.
   * @throws {BoltError} like `pairs`
   */
  async checksum(bucket: string, previous = 0): Promise<BucketSum> {
    const known = this.#sums.get(bucket);
    if (known?.previous === previous) return known;
    let crc = previous;
    let count = 0;
    for await (const leaves of this.#leaves(bucket)) {
      for (const leaf of leaves) {
        crc = leaf.checksum(crc);
        count += leaf.count;
      }
    }
    const sum = { previous, crc, count };
    this.#sums.set(bucket, sum);
    return sum;
  }

  async *#leaves(bucket: string): AsyncGenerator<readonly Leaf[], void> {
    for await (const leaves of treeLeaves(this.#pages, await this.#bucketPage(bucket))) {
      if (leaves.some(({ hasBuckets }) => hasBuckets)) throw nestedBucket(bucket);
      yield leaves;
    }
  }

  async #rootPage(): Promise<BoltPage> {
    return this.#pages.read(this.#meta.rootPage, "the meta page");
  }

  async #bucketPage(name: string): Promise<BoltPage> {
    const key = Buffer.from(name);
    const found = await findInTree(this.#pages, { root: await this.#rootPage(), key });
    if (found?.isBucket !== true) {
      throw new BoltError("no-bucket", `The bbolt file has no bucket ${name}`);
    }
    const place = `bucket ${name}`;
    if (found.value.length < bucketHeaderBytes) {
      throw corrupt(place, `${found.value.length} bytes; expected ${bucketHeaderBytes} or more`);
    }
    const rootPage = readUint64(found.value, 0);
    if (rootPage !== 0) return this.#pages.read(rootPage, place);
    return inlinePage(found.value.subarray(bucketHeaderBytes), place);
  }
}

function plain(element: LeafElement, bucket: string): BoltPair {
  if (!element.isBucket) return element;
  throw nestedBucket(bucket);
}

function nestedBucket(bucket: string): BoltError {
  return new BoltError("unsupported", `Cannot read the bbolt file: a bucket within bucket ${bucket}`);
}

/**
 * Opens a bbolt file of any page size, written on any little endian machine.
 * @throws {BoltError} "corrupt" if neither meta page is valid or the file is shorter than it claims.
 */
export async function openBolt(source: BoltSource): Promise<BoltFile> {
  const blocks = new Blocks(source);
  const meta = await newestMeta(blocks);
  const fileBytes = meta.pageCount * meta.pageBytes;
  if (fileBytes > source.sizeBytes) {
    throw new BoltError(
      "corrupt",
      `The bbolt file has ${source.sizeBytes} bytes, but its ${meta.pageCount} pages of ${meta.pageBytes} bytes need ${fileBytes}`,
    );
  }
  return new BoltFile(blocks, meta);
}

/**
 * Returns the valid meta page with the higher transaction ID. The offset of the second meta page is the page size, so
 * if the first one is invalid, every possible page size is tried.
 */
async function newestMeta(blocks: Blocks): Promise<Meta> {
  const first = await metaAt(blocks, 0);
  let newest = "fault" in first ? undefined : first;
  const from = newest?.pageBytes ?? pageBytesMin;
  const to = newest?.pageBytes ?? pageBytesMax;
  for (let pageBytes = from; pageBytes <= to; pageBytes *= 2) {
    const second = await metaAt(blocks, pageBytes);
    if ("fault" in second || second.pageBytes !== pageBytes) continue;
    if (newest === undefined || second.transaction > newest.transaction) newest = second;
    break;
  }
  if (newest !== undefined) return newest;
  const fault = "fault" in first ? first.fault : "";
  throw new BoltError("corrupt", `Not a bbolt file: page 0 has ${fault}; no valid meta page follows it either`);
}

async function metaAt(blocks: Blocks, offset: number): Promise<Meta | { readonly fault: string }> {
  const length = Math.min(pageHeaderBytes + metaBytes, Math.max(0, blocks.sizeBytes - offset));
  if (length === 0) return { fault: "no bytes" };
  return readMeta(await blocks.read(offset, length));
}
