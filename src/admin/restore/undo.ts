// Reverts a key or a prefix to an earlier state: `planUndo` computes the difference, and `applyUndo` writes it.
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClientError, type KeyRange, prefixRange } from "../../client/light/index.ts";
import { goQuote } from "../../platform/base/index.ts";
import { asOwnerOf, removeAsOwner } from "../../platform/host/index.ts";
import { etcdserverpb, type mvccpb, services } from "../../wire/protobuf/index.ts";
import type { StoreLog } from "../backup/operation.ts";
import type { RestoreTarget } from "../backup/recorded.ts";
import { AdminError } from "../error.ts";
import { findLastDelete, type OpenClient, readKeyHistory } from "../history/key-history.ts";
import { type BackupLookup, findPoint } from "./find-point.ts";

/** For more keys than this, use a restore. */
const undoneKeysMax = 100_000;
/** Keys per range response. */
const keysPerRange = 1_000;
/** Upstream etcd accepts 128 operations in a transaction, and requests of 1.5 MiB. */
const keysPerTxn = 100;
const txnBytesMax = 1 << 20;

const { Range, Txn } = services["etcdserverpb.KV"];
const { LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { LeaseTimeToLiveRequest, RangeRequest } = etcdserverpb;

interface UndoOptions {
  readonly key: Buffer;
  readonly isPrefix: boolean;
  /** The default is the state before the key's last change or, for a prefix, before the last delete under it. */
  readonly target: RestoreTarget | undefined;
  /** The backups are needed to resolve a time, and to read a revision that the cluster has compacted. */
  readonly lookup: BackupLookup;
  readonly storeLog: StoreLog;
}

interface UndoPlan {
  /** The revision to revert to. */
  readonly revision: number;
  /** The cluster's revision when the keys were compared. */
  readonly currentRevision: number;
  /** The backup that provided the earlier state; undefined if the cluster's history did. */
  readonly backupPath: string | undefined;
  /** The keys to revert, in key order. */
  readonly differences: readonly Difference[];
}

/** Does not write to the cluster. @throws {AdminError | ClientError} */
export async function planUndo(connection: OpenClient, options: UndoOptions): Promise<UndoPlan> {
  const { key, isPrefix } = options;
  const range = isPrefix ? prefixRange(key) : { key, rangeEnd: Buffer.alloc(0) };
  const revision = await resolveRevision(connection, options);
  const { kvs: now, revision: currentRevision } = await readRangeAt(connection, range, 0);
  const { kvs: before, backupPath } = await readEarlierRange(connection, { ...options, range, revision });
  return { revision, currentRevision, backupPath, differences: computeDifferences(before, now) };
}

export function describeReverted(keys: number): string {
  return keys === 1 ? "1 key was reverted" : `${keys} keys were reverted`;
}

/** @throws {AdminError | ClientError} */
async function resolveRevision(
  { client, options }: OpenClient,
  { key, isPrefix, target, lookup }: UndoOptions,
): Promise<number> {
  if (target?.kind === "revision") return target.revision;
  // Only the backups can map a time to a revision.
  if (target !== undefined) return (await orAdminError(findPoint(lookup, target))).revision;
  if (isPrefix) {
    const deleted = await findLastDelete({ client, options }, prefixRange(key));
    if (deleted !== undefined) return deleted - 1;
    throw new AdminError(
      `the cluster's history has no delete with the prefix ${goQuote(key)}; pass --revision or --at`,
    );
  }
  const last = (await readKeyHistory({ client, options }, key)).at(-1);
  if (last !== undefined && last.revision > 1) return last.revision - 1;
  const text = `the cluster's history has no change of ${goQuote(key)}; pass --revision or --at`;
  throw new AdminError(text);
}

interface RangeSnapshot {
  readonly kvs: readonly mvccpb.KeyValue[];
  readonly revision: number;
}

/** All keys of the range, as of one revision; 0 for the newest. @throws {AdminError | ClientError} */
async function readRangeAt({ client, options }: OpenClient, range: KeyRange, revision: number): Promise<RangeSnapshot> {
  const all: mvccpb.KeyValue[] = [];
  let from = range.key;
  for (let at = revision; ; ) {
    const request = RangeRequest.create({
      key: from,
      rangeEnd: range.rangeEnd,
      revision: BigInt(at),
      limit: BigInt(keysPerRange),
    });
    const { header, kvs, more } = await client.unary(Range, request, options);
    if (at === 0) at = header!.revision;
    all.push(...kvs);
    rejectTooMany(all.length);
    if (!more) return { kvs: all, revision: at };
    from = Buffer.concat([kvs.at(-1)!.key, Buffer.from([0])]);
  }
}

function rejectTooMany(keys: number): void {
  if (keys <= undoneKeysMax) return;
  const text = `undo supports at most ${undoneKeysMax} keys: choose a longer prefix, or restore the cluster`;
  throw new AdminError(text);
}

interface EarlierRead extends Pick<UndoOptions, "lookup" | "storeLog"> {
  readonly range: KeyRange;
  readonly revision: number;
}

/** Reads from the cluster, or from the backups if the revision is compacted. */
async function readEarlierRange(
  connection: OpenClient,
  { range, revision, lookup, storeLog }: EarlierRead,
): Promise<{ readonly kvs: readonly mvccpb.KeyValue[]; readonly backupPath: string | undefined }> {
  try {
    const { kvs } = await readRangeAt(connection, range, revision);
    return { kvs, backupPath: undefined };
  } catch (error) {
    const isCompacted = error instanceof ClientError && error.message.includes("compacted");
    if (!isCompacted) throw error;
  }
  const target = { kind: "revision", revision } as const;
  const { directory, point } = await orAdminError(findPoint(lookup, target));
  const { memberTools, readPoint } = await import("../../store/datadir/index.ts");
  // Prefer the backup directory, which has room for a store.
  const scratch = await asOwnerOf(directory, () => mkdtemp(join(directory, ".etcd-undo-"))).catch(() =>
    mkdtemp(join(tmpdir(), "etcd-undo-")),
  );
  try {
    const [key, end] = [range.key, range.rangeEnd].map((bytes) => bytes.toString("latin1"));
    const reading = { point, key: key!, end: end!, scratch };
    const kvs = await orAdminError(readPoint(reading, memberTools({ stderr: storeLog })));
    rejectTooMany(kvs.length);
    return { kvs, backupPath: point.snapshot };
  } finally {
    await removeAsOwner(scratch);
  }
}

async function orAdminError<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    const { message } = error as Error;
    throw new AdminError(message, { cause: error });
  }
}

/** @throws {AdminError} naming the keys that were modified concurrently */
export async function applyUndo({ client, options }: OpenClient, differences: readonly Difference[]): Promise<void> {
  const leases = new Set<bigint>();
  for (const id of new Set(differences.map(({ before }) => before?.lease ?? 0n))) {
    if (id === 0n) continue;
    const request = LeaseTimeToLiveRequest.create({ id });
    if ((await client.unary(LeaseTimeToLive, request, options)).ttl > 0n) leases.add(id);
  }
  let written = 0;
  for (const batch of splitIntoBatches(differences)) {
    const response = await client.unary(Txn, txnFor(batch, leases), options);
    if (!response.succeeded) {
      const names = changedSince(batch, response).map((key) => goQuote(key));
      const before = written === 0 ? "nothing was written" : `${describeReverted(written)} before that`;
      const text = `${names.join(", ")} changed concurrently, and ${before}; run the command again`;
      throw new AdminError(text);
    }
    written += batch.length;
  }
}

// Computes the writes that revert keys. Pure functions.

const { Compare, CompareResult, CompareTarget, DeleteRangeRequest, PutRequest, RequestOp } = etcdserverpb;

/** One key that differs. At least one of `before` and `now` is set. */
export interface Difference {
  readonly key: Buffer;
  readonly before: mvccpb.KeyValue | undefined;
  readonly now: mvccpb.KeyValue | undefined;
}

/** Returns the keys whose value or existence differs, in key order. */
function computeDifferences(before: readonly mvccpb.KeyValue[], now: readonly mvccpb.KeyValue[]): Difference[] {
  const present = new Map(now.map((kv) => [kv.key.toString("latin1"), kv]));
  const differences: Difference[] = [];
  for (const kv of before) {
    const name = kv.key.toString("latin1");
    const current = present.get(name);
    present.delete(name);
    if (current?.value.equals(kv.value) !== true) {
      differences.push({ key: kv.key, before: kv, now: current });
    }
  }
  for (const kv of present.values()) {
    differences.push({ key: kv.key, before: undefined, now: kv });
  }
  return differences.sort((a, b) => Buffer.compare(a.key, b.key));
}

/** Groups that fit into a transaction each. */
function splitIntoBatches(differences: readonly Difference[]): Difference[][] {
  const batches: Difference[][] = [];
  let bytes = 0;
  for (const difference of differences) {
    const size = 2 * difference.key.length + (difference.before?.value.length ?? 0);
    const current = batches.at(-1);
    if (current === undefined || current.length === keysPerTxn || bytes + size > txnBytesMax) {
      batches.push([difference]);
      bytes = size;
    } else {
      current.push(difference);
      bytes += size;
    }
  }
  return batches;
}

/**
 * Returns a transaction that reverts the batch if no key has changed since it was read. Otherwise the transaction reads
 * the keys, so that the conflicts can be reported.
 * @param leases the leases that still exist
 */
function txnFor(batch: readonly Difference[], leases: ReadonlySet<bigint>): etcdserverpb.TxnRequest {
  return etcdserverpb.TxnRequest.create({
    compare: batch.map(({ key, now }) =>
      Compare.create({
        key,
        result: CompareResult.EQUAL,
        target: CompareTarget.MOD,
        modRevision: BigInt(now?.modRevision ?? 0),
      }),
    ),
    success: batch.map(({ key, before }) => {
      if (before === undefined) {
        return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
      }
      const lease = leases.has(before.lease) ? before.lease : 0n;
      const requestPut = PutRequest.create({ key, value: before.value, lease });
      return RequestOp.create({ requestPut });
    }),
    failure: batch.map(({ key }) =>
      RequestOp.create({ requestRange: etcdserverpb.RangeRequest.create({ key, keysOnly: true }) }),
    ),
  });
}

/** The keys of a failed transaction that were modified concurrently. */
function changedSince(batch: readonly Difference[], { responses }: etcdserverpb.TxnResponse): Buffer[] {
  return batch
    .filter(({ now }, n) => {
      const found = responses[n]?.responseRange?.kvs[0];
      return (found?.modRevision ?? 0) !== (now?.modRevision ?? 0);
    })
    .map(({ key }) => key);
}
