// Lists the revisions of a key by watching it from the oldest revision that is not compacted.
import { WatchCanceled } from "../../client/core/index.ts";
import { type CallOptions, type KeyRange, readInParts } from "../../client/light/index.ts";
import { etcdserverpb, mvccpb, services } from "../../wire/protobuf/index.ts";
import { system, type WatchClient } from "../system.ts";
import type { Change } from "./writers.ts";

const { Range } = services["etcdserverpb.KV"];
const { RangeRequest } = etcdserverpb;

/**
 * Servers before 3.4.25 and 3.5.8 respond to a progress request before a new watch has caught up, which takes up to
 * 100 ms.
 */
const catchUpMs = 200;
const checkMs = 1_000;

export interface KeyChange extends Change {
  /** Size of the value. */
  readonly bytes: number;
}

export interface OpenClient {
  readonly client: WatchClient;
  readonly options: CallOptions;
}

/** The revisions of a key that no compaction has removed, in order. */
export async function readKeyHistory({ client, options }: OpenClient, key: Buffer): Promise<KeyChange[]> {
  const at = async (revision: number) => {
    const request = RangeRequest.create({ key, revision: BigInt(revision) });
    const { kvs, header } = await client.unary(Range, request, options);
    return { kv: kvs[0], revision: header?.revision ?? 0 };
  };
  const now = await at(0);
  const end = { revision: now.revision, last: now.kv?.modRevision };
  try {
    return await changesFrom({ client, options }, { key, startRevision: 1 }, end);
  } catch (error) {
    const compacted = error instanceof WatchCanceled ? error.response.compactRevision : 0;
    if (compacted === 0) throw error;
    const { kv } = await at(compacted);
    const later = await changesFrom({ client, options }, { key, startRevision: compacted }, end);
    const isListed = kv === undefined || kv.modRevision >= compacted;
    return isListed ? later : [toKeyChange(kv, "PUT"), ...later];
  }
}

/** The keys of a range that one revision has deleted. */
export interface Deletion {
  readonly revision: number;
  /** One character per byte. */
  readonly keys: string[];
  /** The lease that all of them had; 0 if there is no such lease, or it is unknown. */
  lease: bigint;
}

/** The last deletion that cannot be the end of a lease, and all later ones, as far as they are not compacted. */
export async function listLastDeletions({ client, options }: OpenClient, range: KeyRange): Promise<Deletion[]> {
  const { header } = await client.unary(Range, RangeRequest.create({ key: range.key, countOnly: true }), options);
  const end = { revision: header?.revision ?? 0, last: undefined };
  for (let startRevision = 1; ;) {
    try {
      const deletions: Deletion[] = [];
      const watched = { ...range, startRevision, noPut: true, prevKv: true };
      for await (const { kv, prevKv } of watchChanges({ client, options }, watched, end)) {
        const [revision, lease] = [kv!.modRevision, prevKv?.lease ?? 0n];
        if (deletions.at(-1)?.revision !== revision) deletions.push({ revision, keys: [], lease });
        const last = deletions.at(-1)!;
        last.keys.push(kv!.key.toString("latin1"));
        if (last.lease !== lease) last.lease = 0n;
        if (last.lease === 0n) deletions.splice(0, deletions.length - 1);
      }
      return deletions;
    } catch (error) {
      const compacted = error instanceof WatchCanceled ? error.response.compactRevision : 0;
      if (compacted <= startRevision) throw error;
      startRevision = compacted;
    }
  }
}

/**
 * All stored revisions in the range, deletions included, in no particular order.
 * @throws {WatchCanceled} if a compaction overtakes the scan
 */
export async function* scanRevisions(
  { client, options }: OpenClient,
  range: Parameters<typeof readInParts>[1]["range"],
): AsyncGenerator<mvccpb.KeyValue> {
  const { header } = await client.unary(Range, RangeRequest.create({ key: range.key, countOnly: true }), options);
  const end = { revision: header?.revision ?? 0, last: undefined };
  const watchFrom = (startRevision: number) => watchChanges({ client, options }, { ...range, startRevision }, end);
  let hasBegun = false;
  try {
    for await (const { kv } of watchFrom(1)) {
      hasBegun = true;
      yield kv!;
    }
  } catch (error) {
    const revision = error instanceof WatchCanceled ? error.response.compactRevision : 0;
    if (revision === 0 || hasBegun) throw error;
    for await (const { kvs } of readInParts(client, { range, revision, isKeysOnly: false }, options)) yield* kvs;
    for await (const { kv } of watchFrom(revision + 1)) yield kv!;
  }
}

interface End {
  /** Later changes are ignored. */
  readonly revision: number;
  /** Revision of the last put; undefined if the key does not exist. */
  readonly last: number | undefined;
}

type WatchedRange = Parameters<WatchClient["watch"]>[0] & { readonly startRevision: number };

function changesFrom(open: OpenClient, range: WatchedRange, end: End): Promise<KeyChange[]> {
  return Array.fromAsync(watchChanges(open, range, end), ({ type, kv }) =>
    toKeyChange(kv!, type === mvccpb.EventType.DELETE ? "DELETE" : "PUT"),
  );
}

/**
 * A watch waits through any outage, and may be silent for long while it scans the history. So the timeout applies to
 * reads beside it.
 */
async function* watchChanges(
  { client, options }: OpenClient,
  range: WatchedRange,
  end: End,
): AsyncGenerator<mvccpb.Event> {
  const over = new AbortController();
  const signal = AbortSignal.any([over.signal, options.signal ?? over.signal]);
  const checkCluster = async (): Promise<never> => {
    for (;;) {
      await system().sleep(checkMs, signal);
      await client.unary(Range, RangeRequest.create({ key: range.key, countOnly: true }), { ...options, signal });
    }
  };
  checkCluster().catch((error: unknown) => over.abort(error));
  try {
    yield* watchUntilEnd(client, { ...range, signal }, end);
    signal.throwIfAborted();
  } finally {
    over.abort();
  }
}

async function* watchUntilEnd(client: WatchClient, range: WatchedRange, end: End): AsyncGenerator<mvccpb.Event> {
  if ((end.last ?? end.revision) < range.startRevision) return;
  let quietResponses = 0;
  if (end.last === undefined) client.requestProgress();
  for await (const { events } of client.watch(range)) {
    quietResponses = events.length === 0 ? quietResponses + 1 : 0;
    yield* events.filter(({ kv }) => kv!.modRevision <= end.revision);
    if ((events.at(-1)?.kv?.modRevision ?? 0) >= (end.last ?? end.revision)) return;
    if (end.last !== undefined) continue;
    if (quietResponses === 2) return;
    if (events.length > 0) continue;
    await system().sleep(catchUpMs);
    client.requestProgress();
  }
}

function toKeyChange({ modRevision, value }: mvccpb.KeyValue, type: Change["type"]): KeyChange {
  return { revision: modRevision, type, bytes: value.length };
}
