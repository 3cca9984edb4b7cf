// Lists the revisions of a key by watching it from the oldest revision that is not compacted.
import { setTimeout as pause } from "node:timers/promises";
import { type Client, WatchCanceled } from "../../client/core/index.ts";
import { type CallOptions, type KeyRange, readInParts } from "../../client/light/index.ts";
import { etcdserverpb, mvccpb, services } from "../../wire/protobuf/index.ts";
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
  readonly client: Client;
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

/** The revision of the last delete in the range; undefined if there was none since the last compaction. */
export async function findLastDelete({ client, options }: OpenClient, range: KeyRange): Promise<number | undefined> {
  const { header } = await client.unary(Range, RangeRequest.create({ key: range.key, countOnly: true }), options);
  const end = { revision: header?.revision ?? 0, last: undefined };
  for (let startRevision = 1; ; ) {
    try {
      let last: number | undefined;
      for await (const { kv } of watchChanges({ client, options }, { ...range, startRevision, noPut: true }, end))
        last = kv!.modRevision;
      return last;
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

type WatchedRange = Parameters<Client["watch"]>[0] & { readonly startRevision: number };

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
      await pause(checkMs, undefined, { signal });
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

async function* watchUntilEnd(client: Client, range: WatchedRange, end: End): AsyncGenerator<mvccpb.Event> {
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
    await pause(catchUpMs);
    client.requestProgress();
  }
}

function toKeyChange({ modRevision, value }: mvccpb.KeyValue, type: Change["type"]): KeyChange {
  return { revision: modRevision, type, bytes: value.length };
}
