// Restores a member as its cluster was at a revision: a snapshot, then everything that was written after it.
import { createHash } from "node:crypto";
import { leasepb, mvccpb } from "../../wire/protobuf/index.ts";
import type { Backend } from "../backend/index.ts";
import { bumpRevision, decodeKeyValue, openEnd, openStore, type Payload, type Store } from "../mvcc/index.ts";
import type { MemberTools } from "./data-dir.ts";
import { removeAsOwner } from "./layout/index.ts";
import { type FirstMembers, firstMembers, restoreAsOwner } from "./restore-member.ts";
import { checkHash, openStoreFile, statusOf } from "./store-file.ts";

const pageCacheBytesMax = 64 << 20;
/** Pending changes are flushed to the database at this size. */
const pendingBytesMax = 32 << 20;
const recordsPerStep = 1_000;
/** TTL for a lease that expired before its TTL was recorded. Its keys expire soon after the restore. */
const unknownTtlSeconds = 60n;

/** Everything that one revision has changed, in order. */
export interface RecordedRevision {
  readonly revision: number;
  readonly events: readonly mvccpb.Event[];
}

export interface Point {
  /** A snapshot with its checksum. */
  readonly snapshot: string;
  /** Keeps the files of `changes` open during `work`, which may run as an account that cannot open them. */
  withOpenFiles<T>(work: () => Promise<T>): Promise<T>;
  /** What was written after the snapshot: every revision up to the point, in batches. */
  changes(): AsyncIterable<readonly RecordedRevision[]>;
  /**
   * The TTL in seconds of a lease granted after the snapshot; undefined if unknown. Called after the changes were read.
   */
  leaseTtl(id: bigint): bigint | undefined;
}

interface PointRestore {
  readonly point: Point;
  /** The member's `--name`, `--initial-cluster` and `--initial-advertise-peer-urls`. */
  readonly member: { readonly name: string; readonly initialCluster: string; readonly advertisePeerUrls: string };
  /** The rest of the cluster token is derived from the data, so members with different data never form one cluster. */
  readonly tokenPrefix: string;
  /**
   * Given the restored revision, returns the higher revision at which the new cluster starts, or undefined to keep it.
   * If the revision is raised, all earlier revisions count as compacted.
   */
  raised(revision: number): number | undefined;
  /** The data directory to create. If it already exists, it must be empty. */
  readonly dataDir: string;
  readonly walDir: string;
}

export interface RestoredPoint {
  /** The last restored revision of the old cluster. */
  readonly revision: number;
  readonly raisedTo: number | undefined;
  readonly keys: number;
  readonly token: string;
}

/** @throws {Error} if the data is damaged or inconsistent, or I/O fails, after removing the partial result */
export async function restorePoint(
  { point, member, tokenPrefix, raised, dataDir, walDir }: PointRestore,
  tools: MemberTools,
): Promise<RestoredPoint> {
  let restored: RestoredPoint | undefined;
  await restoreTo({ point, first: listMembers(member, "any"), dataDir, walDir }, tools, {
    async change(backend, store) {
      const raisedTo = raised(store.currentRevision);
      const facts = { revision: store.currentRevision, raisedTo, keys: store.keyCount };
      const token = `${tokenPrefix}-${await contentHash(backend, store, raisedTo)}`;
      restored = { ...facts, token };
      return listMembers(member, token);
    },
    closed(backend) {
      const raisedTo = restored?.raisedTo;
      if (raisedTo !== undefined) bumpRevision(backend, raisedTo);
    },
  });
  return restored!;
}

function listMembers(member: PointRestore["member"], token: string): FirstMembers {
  return firstMembers({ ...member, token });
}

interface Use {
  /** Called with the store at the restore point. */
  change(backend: Backend, store: Store): Promise<FirstMembers>;
  closed(backend: Backend): void;
}

interface Target {
  readonly point: Point;
  readonly first: FirstMembers;
  readonly dataDir: string;
  readonly walDir: string;
}

async function restoreTo({ point, first, dataDir, walDir }: Target, tools: MemberTools, use: Use): Promise<void> {
  const file = await openStoreFile(point.snapshot);
  try {
    await checkHash(file, false);
    const change = async (backend: Backend): Promise<FirstMembers> => {
      const store = await openStore({ backend, clock: tools.clock, pageCacheBytesMax });
      let members: FirstMembers;
      try {
        await replay(point, { backend, store });
        members = await use.change(backend, store);
        await backend.commit();
      } finally {
        await store.close();
      }
      use.closed(backend);
      return members;
    };
    const restore = { file: file.bolt, first, dataDir, walDir, bumpedRevision: undefined, change };
    await point.withOpenFiles(() => restoreAsOwner(restore, tools));
  } finally {
    await file.close();
  }
}

interface Replay {
  readonly backend: Backend;
  readonly store: Store;
}

/** @throws {Error} if a revision is missing, or does not continue this store */
async function replay(point: Point, { backend, store }: Replay): Promise<void> {
  const leases = new Set<bigint>();
  for await (const batch of point.changes()) {
    for (const recorded of batch) {
      if (recorded.revision !== store.currentRevision + 1) {
        throw new Error(`revision ${store.currentRevision + 1} is missing: revision ${recorded.revision} follows`);
      }
      apply(recorded, store);
      for (const { kv } of recorded.events) if (kv !== undefined && kv.lease !== 0n) leases.add(kv.lease);
    }
    if (backend.pendingBytes > pendingBytesMax) await backend.commit();
  }
  for await (const stored of backend.entries("lease")) {
    for (const { key } of stored) leases.delete(key.readBigInt64BE());
  }
  for (const id of leases) grantLease(id, point, backend);
}

/** The store assigns revisions and versions itself. They must match the recorded ones. */
function apply({ revision, events }: RecordedRevision, store: Store): void {
  const txn = store.write();
  for (const { type, kv } of events) {
    const key = kv!.key.toString("latin1");
    if (type === mvccpb.EventType.DELETE) {
      if (txn.deleteRange(key, "").keys.length === 0) throw otherCluster(revision);
      continue;
    }
    txn.put(key, kv!.value, kv!.lease);
    const state = txn.state(key);
    if (state?.version !== Number(kv!.version) || state.createRevision !== kv!.createRevision) {
      throw otherCluster(revision);
    }
  }
  txn.end();
}

function otherCluster(revision: number): Error {
  return new Error(
    `the recorded revision ${revision} does not follow from this backup: they come from different clusters`,
  );
}

function grantLease(id: bigint, point: Point, backend: Backend): void {
  const key = Buffer.alloc(8);
  key.writeBigInt64BE(id);
  const ttl = point.leaseTtl(id) ?? unknownTtlSeconds;
  backend.put("lease", key, leasepb.Lease.encode(leasepb.Lease.create({ id, ttl })));
}

/** Truncated SHA-256 of the state that all members must share: live keys, users and the revision. */
async function contentHash(backend: Backend, store: Store, raisedTo: number | undefined): Promise<string> {
  const sum = createHash("sha256").update(`${store.currentRevision} ${raisedTo}\n`);
  for await (const { bytes, start, end } of liveKeys(store, "\0", openEnd)) {
    sum.update(bytes.subarray(start, end));
  }
  for (const bucket of ["auth", "authRoles", "authUsers"] as const) {
    for await (const pairs of backend.entries(bucket)) {
      for (const { key, value } of pairs) sum.update(key).update(value);
    }
  }
  return sum.digest("hex").slice(0, 16);
}

async function* liveKeys(store: Store, key: string, end: string): AsyncGenerator<Payload> {
  const cursor = store.cursor({ key, end, revision: 0, limit: 0, countOnly: false });
  try {
    for (;;) {
      const payloads = await cursor.next(recordsPerStep);
      if (payloads.length === 0) return;
      yield* payloads;
    }
  } finally {
    cursor.close();
  }
}

interface PointReading {
  readonly point: Point;
  /** The range to read, as latin1 strings with the same meaning as in `RangeQuery`. */
  readonly key: string;
  readonly end: string;
  /** Directory for the store, which is removed afterwards; must not exist, or be empty. */
  readonly scratch: string;
}

/** Keys as they were at the point. @throws like `restorePoint` */
export async function readPoint(
  { point, key, end, scratch }: PointReading,
  tools: MemberTools,
): Promise<readonly mvccpb.KeyValue[]> {
  const found: mvccpb.KeyValue[] = [];
  const first = listMembers(
    { name: "default", initialCluster: "default=http://localhost:2380", advertisePeerUrls: "http://localhost:2380" },
    "any",
  );
  try {
    await restoreTo({ point, first, dataDir: scratch, walDir: "" }, tools, {
      async change(_, store) {
        for await (const payload of liveKeys(store, key, end)) {
          const { key: name, value, ...numbers } = decodeKeyValue(payload);
          found.push(
            mvccpb.KeyValue.create({ ...numbers, key: Buffer.from(name, "latin1"), value: Buffer.from(value) }),
          );
        }
        return first;
      },
      closed: () => undefined,
    });
  } finally {
    await removeAsOwner(scratch);
  }
  return found;
}

/** @throws {Error} if the file is not a complete snapshot */
export async function readSnapshotFacts(
  path: string,
): Promise<{ readonly revision: number; readonly writtenAt: Date }> {
  const file = await openStoreFile(path);
  try {
    await checkHash(file, false);
    const { revision } = await statusOf(file.bolt);
    return { revision: Number(revision), writtenAt: file.writtenAt };
  } finally {
    await file.close();
  }
}
