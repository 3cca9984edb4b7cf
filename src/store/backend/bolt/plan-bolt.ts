import type { Clock } from "../../../platform/base/index.ts";
import { Slicer } from "../../../platform/base/index.ts";
import type { BoltBucket } from "./bucket.ts";
import { bucketElementFlag, bucketHeaderBytes, writePageHeader, writeUint64 } from "./format.ts";
import { pageBytesDefault, pageBytesMin, sliceMsDefault, writtenPageBytesMax } from "./limits.ts";
import { isPageBytes, writeMeta } from "./meta.ts";
import { PageChunks } from "./page-chunks.ts";
import { planTree, type TreePlan } from "./plan-tree.ts";
import { writeTree } from "./write-tree.ts";

interface BoltOptions {
  readonly clock: Clock;
  /** A power of two from 512 to 65536; 4096 unless given. bbolt reads all sizes on all machines. */
  readonly pageBytes?: number;
  /** How long planning and writing may hold the event loop at a time. @default 4 */
  readonly sliceMs?: number;
}

/** A bbolt file that is generated while it is read. */
export interface BoltImage {
  readonly sizeBytes: number;
  /**
   * The file from its first byte, in chunks of about 256 KiB, more if a record is larger; they belong to the caller.
   * Rejects with a BoltError if a bucket's records are not the planned ones, and with the errors of its sources.
   */
  chunks(): AsyncIterable<Buffer>;
}

/** Pages 0 and 1 are metas; page 2 lists the free pages, of which there are none. */
const metaPages = [0, 1] as const;
const freelistPage = 2;
const firstTreePage = 3;

interface Plan {
  readonly pageBytes: number;
  readonly clock: Clock;
  readonly sliceMs: number;
  /** One tree per bucket in the caller's order, followed by the root tree, whose records are the buckets. */
  readonly trees: readonly PlannedTree[];
  readonly rootPage: number;
  readonly pageCount: number;
}

interface PlannedTree {
  readonly bucket: BoltBucket;
  readonly firstPage: number;
  readonly plan: TreePlan;
  readonly flags: number;
}

/**
 * Plans the layout of a bbolt file without keeping any of it: memory use does not grow with the number of records.
 * Buckets may come in any order; their names must differ.
 * @throws {RangeError} If the page size is not supported for writing.
 * @throws {BoltError} "limit", if a key or value is larger than bbolt accepts, or a key or name is empty.
 */
export async function planBolt(
  buckets: readonly BoltBucket[],
  { clock, pageBytes = pageBytesDefault, sliceMs = sliceMsDefault }: BoltOptions,
): Promise<BoltImage> {
  if (!isPageBytes(pageBytes) || pageBytes > writtenPageBytesMax) {
    throw new RangeError(
      `Cannot write pages of ${pageBytes} bytes: expected a power of two from ${pageBytesMin} to ${writtenPageBytesMax}`,
    );
  }
  const slicer = new Slicer(clock, sliceMs);
  const trees: PlannedTree[] = [];
  let firstPage = firstTreePage;
  const plan = async (bucket: BoltBucket, flags: number): Promise<TreePlan> => {
    const tree = await planTree(bucket, { pageBytes, firstPage, slicer });
    trees.push({ bucket, firstPage, plan: tree, flags });
    firstPage = tree.endPage;
    return tree;
  };
  const roots: BucketRoot[] = [];
  for (const bucket of buckets) {
    const { rootPage } = await plan(bucket, 0);
    roots.push({ name: Buffer.from(bucket.name), rootPage });
  }
  const { rootPage, endPage } = await plan(bucketOfBuckets(roots), bucketElementFlag);
  const whole: Plan = { pageBytes, clock, sliceMs, trees, rootPage, pageCount: endPage };
  return { sizeBytes: endPage * pageBytes, chunks: () => writeImage(whole) };
}

interface BucketRoot {
  readonly name: Buffer;
  readonly rootPage: number;
}

/** The sequence of each bucket, which etcd does not use, stays 0. */
function bucketOfBuckets(roots: readonly BucketRoot[]): BoltBucket {
  const sorted = roots.toSorted((a, b) => a.name.compare(b.name));
  const pairs = sorted.map(({ name, rootPage }) => {
    const value = Buffer.alloc(bucketHeaderBytes);
    writeUint64(value, 0, rootPage);
    return { key: name, value };
  });
  return {
    name: "of all buckets",
    async *pairs() {
      yield pairs;
    },
  };
}

async function* writeImage(plan: Plan): AsyncGenerator<Buffer> {
  const { pageBytes, clock, sliceMs, trees } = plan;
  const chunks = new PageChunks();
  const slicer = new Slicer(clock, sliceMs);
  for (const id of metaPages) {
    const page = chunks.reserve(pageBytes).fill(0);
    writeMeta(page, id, { ...plan, freelistPage, transaction: id });
  }
  const free = chunks.reserve(pageBytes).fill(0);
  writePageHeader(free, 0, { id: freelistPage, kind: "freelist", count: 0, overflow: 0 });
  for (const { bucket, ...tree } of trees) {
    yield* writeTree(bucket, { ...tree, pageBytes, chunks, slicer });
  }
  yield* chunks.takeRest();
}
