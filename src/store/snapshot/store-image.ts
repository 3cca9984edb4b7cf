// A consistent copy of the store as a bbolt file in upstream etcd's layout, for members that start from it and for
// backups. Besides the key-values that both formats share, it contains
//
//   key    one key-value per record, whereas the backend keeps them in segments
//   meta   consistent_index and term as 8 bytes, big-endian; confState as JSON, for members from 3.5 on;
//          storageVersion, 3.6.0, in clusters from 3.6 on
//   auth   authRevision as 8 bytes, big-endian: 1 if nothing was changed, as upstream members write at their start
//
// and for appliances
//
//   v2store   the v2 store, with the file's consistent_index under `at`

import type { Clock } from "../../platform/base/index.ts";
import type { ConfState } from "../../raft/index.ts";
import { type BoltBucket, planBolt } from "../backend/bolt/index.ts";
import { type BackendSnapshot, type Bucket, type BucketEntry, buckets, storedBuckets } from "../backend/index.ts";
import { hasV34Members, isNewer, toStorageVersion } from "../membership/index.ts";
import { revisionEntries, revisionEntrySizes } from "../mvcc/index.ts";
import { hasV2Keys } from "../v2store/index.ts";
import { bigEndian, v2PositionKey } from "./file-meta.ts";

type Pairs = AsyncIterable<readonly BucketEntry[]>;

interface StoreImageParts {
  /** The image takes ownership of the snapshot, and closes it even if planning fails. */
  readonly snapshot: BackendSnapshot;
  /** The configuration at the snapshot's index. */
  readonly confState: ConfState;
  readonly clock: Clock;
  /**
   * When to include the v2 store, which upstream etcd does not keep in this file.
   * @default never
   */
  readonly v2Store?: "always" | "with keys" | undefined;
  /**
   * Whether only an appliance will read the image. If so, bucket `cluster` is copied unchanged.
   * @default false
   */
  readonly isForAppliance?: boolean;
  /** See `BoltOptions`. */
  readonly sliceMs?: number;
}

/** A store in bbolt format. Close it soon, because its snapshot keeps obsolete data on disk. */
export interface StoreImage {
  readonly format: "bolt";
  readonly sizeBytes: number;
  /** A chunk is overwritten when the next one is requested. Rejects if the store cannot be read. */
  chunks(): AsyncIterable<Buffer>;
  close(): void;
}

/**
 * Plans the layout, which reads the store once; `chunks` reads it again. Memory use does not grow with the store.
 * @throws {CorruptPageError | BackendError | BoltError} after closing the snapshot
 */
export async function planStoreImage(parts: StoreImageParts): Promise<StoreImage> {
  const { snapshot } = parts;
  let isClosed = false;
  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    // Nothing was written, so a failure loses nothing.
    snapshot.close().catch(() => undefined);
  };
  try {
    const hasV2 = parts.v2Store === "always" || (parts.v2Store !== undefined && (await hasV2Keys(snapshot)));
    const names = hasV2 ? storedBuckets : buckets;
    const image = await planBolt(
      names.map((bucket) => boltBucket(bucket, parts)),
      parts,
    );
    return { format: "bolt", sizeBytes: image.sizeBytes, chunks: () => image.chunks(), close };
  } catch (error) {
    close();
    throw error;
  }
}

function boltBucket(name: Bucket, { snapshot, confState, isForAppliance }: StoreImageParts): BoltBucket {
  const pairs = () => snapshot.entries(name);
  if (name === "key") {
    return {
      name,
      pairs: () => revisionEntries(snapshot.records()),
      sizes: () => revisionEntrySizes(snapshot.records()),
    };
  }
  if (name === "auth") return { name, pairs: () => authPairs(pairs()) };
  if (name === "cluster" && !isForAppliance) return { name, pairs: () => clusterPairs(pairs()) };
  if (name === "meta") return { name, pairs: () => metaPairs(snapshot, confState) };
  if (name === "v2store") return { name, pairs: () => v2Pairs(snapshot) };
  return { name, pairs };
}

const confStateKey = Buffer.from("confState");
const storageVersionKey = Buffer.from("storageVersion");
const clusterVersionKey = Buffer.from("clusterVersion");
const downgradeKey = Buffer.from("downgrade");
/** The first version whose stores contain their storage version. */
const firstStorageVersion = "3.6.0";
const authRevisionKey = Buffer.from("authRevision");
const firstAuthRevision = Buffer.from([0, 0, 0, 0, 0, 0, 0, 1]);

/** Whether this is an auth revision of 1, which is equivalent to having no auth revision stored. */
export function isFirstAuthRevision({ key, value }: BucketEntry): boolean {
  return key.equals(authRevisionKey) && value.equals(firstAuthRevision);
}

/** Yields the backend's bucket `meta` with the raft configuration and, from 3.6 on, the storage version added. */
async function* metaPairs(snapshot: BackendSnapshot, confState: ConfState): AsyncGenerator<readonly BucketEntry[]> {
  const own = [{ key: confStateKey, value: Buffer.from(confStateJson(confState)) }];
  const version = (await gather(snapshot.entries("cluster"))).find(({ key }) => key.equals(clusterVersionKey));
  const storageVersion = toStorageVersion(version?.value.toString());
  if (storageVersion !== undefined && !isNewer(firstStorageVersion, storageVersion)) {
    own.push({ key: storageVersionKey, value: Buffer.from(storageVersion) });
  }
  const others = (await gather(snapshot.entries("meta"))).filter(
    ({ key }) => !key.equals(confStateKey) && !key.equals(storageVersionKey),
  );
  yield inOrder([...others, ...own]);
}

/**
 * Omits the downgrade once the cluster has version 3.4. Upstream 3.4 would keep it enabled for ever, and 3.5 does not
 * start on such data.
 */
async function* clusterPairs(stored: Pairs): AsyncGenerator<readonly BucketEntry[]> {
  const pairs = await gather(stored);
  const version = pairs.find(({ key }) => key.equals(clusterVersionKey))?.value.toString();
  const kept = hasV34Members(version) ? pairs.filter(({ key }) => !key.equals(downgradeKey)) : pairs;
  if (kept.length > 0) yield kept;
}

/** Yields bucket `auth`, adding the initial auth revision if none is stored. */
async function* authPairs(stored: Pairs): AsyncGenerator<readonly BucketEntry[]> {
  const pairs = await gather(stored);
  const hasRevision = pairs.some(({ key }) => key.equals(authRevisionKey));
  yield hasRevision ? pairs : inOrder([...pairs, { key: authRevisionKey, value: firstAuthRevision }]);
}

/**
 * Yields bucket `v2store`, preceded by the current index. An upstream member that later uses the file advances only the
 * index in `meta`, so a mismatch shows that the v2 data is stale.
 */
async function* v2Pairs(snapshot: BackendSnapshot): AsyncGenerator<readonly BucketEntry[]> {
  yield [{ key: v2PositionKey, value: bigEndian(snapshot.consistentIndex.index) }];
  yield* snapshot.entries("v2store");
}

async function gather(stored: Pairs): Promise<BucketEntry[]> {
  const pairs: BucketEntry[] = [];
  for await (const chunk of stored) pairs.push(...chunk);
  return pairs;
}

function inOrder(pairs: readonly BucketEntry[]): BucketEntry[] {
  return pairs.toSorted((a, b) => Buffer.compare(a.key, b.key));
}

/** Formats a raftpb.ConfState as Go's JSON encoder does, without empty lists and with exact 64-bit IDs. */
function confStateJson(confState: ConfState): string {
  const lists: readonly [string, readonly bigint[]][] = [
    ["voters", confState.voters],
    ["learners", confState.learners],
    ["voters_outgoing", confState.votersOutgoing],
    ["learners_next", confState.learnersNext],
  ];
  const fields = lists.filter(([, ids]) => ids.length > 0).map(([name, ids]) => `"${name}":[${ids.join(",")}]`);
  return `{${[...fields, `"auto_leave":${confState.autoLeave}`].join(",")}}`;
}
