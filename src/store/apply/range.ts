import { etcdserverpb, mvccpb } from "../../wire/protobuf/index.ts";
import {
  type FoundRange,
  type Payload,
  type RangeQuery,
  readCreateRevision,
  readModRevision,
  readValue,
  readVersion,
  withoutValue,
} from "../mvcc/index.ts";
import type { RangeResult } from "./results.ts";

type RangeRequest = etcdserverpb.RangeRequest;
const { SortOrder, SortTarget } = etcdserverpb;

/**
 * Builds the store's query for a range request. It asks for one key-value more than the limit, to learn whether there
 * are more. Filters need the whole range, and so does a sort order for any target but the key. As in etcd, a sort
 * target without a sort order sorts only the key-values that the limited query returns.
 */
export function rangeQuery(request: RangeRequest): RangeQuery {
  const isSorted = request.sortOrder !== SortOrder.NONE && findSorting(request) !== undefined;
  const needsAll = isSorted || hasFilter(request);
  const limit = clampToNumber(request.limit);
  return {
    key: request.key.toString("latin1"),
    end: request.rangeEnd.toString("latin1"),
    revision: clampToNumber(request.revision),
    limit: needsAll || limit <= 0 ? 0 : limit + 1,
    countOnly: request.countOnly,
    isDescending: request.sortTarget === SortTarget.KEY && request.sortOrder === SortOrder.DESCEND,
    ignoresValues: request.keysOnly && request.sortTarget !== SortTarget.VALUE,
  };
}

/** The query for all current keys of a comparison or a delete. */
export function keyRangeQuery({ key, rangeEnd }: Pick<RangeRequest, "key" | "rangeEnd">): RangeQuery {
  const end = rangeEnd.toString("latin1");
  return { key: key.toString("latin1"), end, revision: 0, limit: 0, countOnly: false };
}

/** Converts to the nearest safe integer. Revisions and counts never reach the limits, so comparisons stay correct. */
export function clampToNumber(value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER - 1)) return Number.MAX_SAFE_INTEGER - 1;
  if (value < BigInt(Number.MIN_SAFE_INTEGER)) return Number.MIN_SAFE_INTEGER;
  return Number(value);
}

/** Filters, sorts and limits the key-values found. If they are many, use `DeferredReads`. */
export function shapeRange(request: RangeRequest, found: FoundRange): RangeResult {
  const isWanted = buildFilter(request);
  let payloads = found.payloads;
  if (isWanted !== undefined) payloads = payloads.filter(isWanted);
  const order = findSorting(request);
  if (order !== undefined) {
    const sorted = payloads.map((payload) => ({ payload, by: order.by(payload) }));
    payloads = sorted.sort(order.compare).map((item) => item.payload);
  }
  const limit = readLimit(request);
  const more = payloads.length > limit;
  const shown = more ? payloads.slice(0, limit) : payloads;
  const returned = request.keysOnly ? shown.map(withoutValue) : shown;
  return { kind: "range", revision: found.revision, payloads: returned, more, count: found.count };
}

/** The maximum number of key-values in the response. */
export function readLimit({ limit }: RangeRequest): number {
  return limit > 0n ? clampToNumber(limit) : Number.POSITIVE_INFINITY;
}

export function hasFilter(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0n ||
    request.maxModRevision !== 0n ||
    request.minCreateRevision !== 0n ||
    request.maxCreateRevision !== 0n
  );
}

/** Returns a predicate for the request's revision filters, or undefined if it has none. */
export function buildFilter(request: RangeRequest): ((payload: Payload) => boolean) | undefined {
  if (!hasFilter(request)) return undefined;
  const hasMod = buildBounds(request.minModRevision, request.maxModRevision);
  const hasCreate = buildBounds(request.minCreateRevision, request.maxCreateRevision);
  return (payload) => hasMod(readModRevision(payload)) && hasCreate(readCreateRevision(payload));
}

/** A bound of 0 is not set. */
function buildBounds(min: bigint, max: bigint): (revision: number) => boolean {
  const [low, high] = [Number(min), max === 0n ? Number.POSITIVE_INFINITY : Number(max)];
  return (revision) => revision >= low && revision <= high;
}

interface SortItem {
  readonly by: number | Buffer;
}

export interface Sorting {
  by(payload: Payload): SortItem["by"];
  compare(a: SortItem, b: SortItem): number;
}

/** Returns undefined for an order by key, in which the store returns the key-values itself. */
export function findSorting({ sortTarget, sortOrder }: RangeRequest): Sorting | undefined {
  const by = sortedBy[sortTarget];
  return by && { by, compare: sortOrder === SortOrder.DESCEND ? descending : ascending };
}

const sortedBy: Readonly<Record<number, Sorting["by"]>> = {
  [SortTarget.VERSION]: readVersion,
  [SortTarget.CREATE]: readCreateRevision,
  [SortTarget.MOD]: readModRevision,
  [SortTarget.VALUE]: readValue,
};

function descending(a: SortItem, b: SortItem): number {
  return ascending(b, a);
}

function ascending({ by: a }: SortItem, { by: b }: SortItem): number {
  return typeof a === "number" ? a - (b as number) : Buffer.compare(a, b as Buffer);
}

export function decodePayload(payload: Payload): mvccpb.KeyValue {
  return mvccpb.KeyValue.decode(payload.bytes, payload.start, payload.end);
}
