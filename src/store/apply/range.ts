import { etcdserverpb, mvccpb } from "../../wire/protobuf/index.ts";
import { type FoundRange, type Payload, type RangeQuery, withoutValue } from "../mvcc/index.ts";
import type { RangeResult } from "./results.ts";

type RangeRequest = etcdserverpb.RangeRequest;
const { SortOrder, SortTarget } = etcdserverpb;

/**
 * Builds the store's query for a range request. It asks for one key-value more than the limit, to learn whether there
 * are more. Filters and an explicit sort order need the whole range. As in etcd, a sort target without a sort order
 * sorts only the key-values that the limited query returns.
 */
export function rangeQuery(request: RangeRequest): RangeQuery {
  const isSorted = request.sortOrder !== SortOrder.NONE && resolveOrder(request) !== "as found";
  const needsAll = isSorted || hasFilter(request);
  const limit = clampToNumber(request.limit);
  return {
    key: request.key.toString("latin1"),
    end: request.rangeEnd.toString("latin1"),
    revision: clampToNumber(request.revision),
    limit: needsAll || limit <= 0 ? 0 : limit + 1,
    countOnly: request.countOnly,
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
  const order = resolveOrder(request);
  if (order === "backwards") payloads = payloads.toReversed();
  else if (order !== "as found") {
    const sorted = payloads.map((payload) => sortItem(payload, order));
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
  const within = (value: number, min: bigint, max: bigint): boolean =>
    (min === 0n || value >= min) && (max === 0n || value <= max);
  return (payload) => {
    const pair = decodePayload(payload);
    return (
      within(pair.modRevision, request.minModRevision, request.maxModRevision) &&
      within(pair.createRevision, request.minCreateRevision, request.maxCreateRevision)
    );
  };
}

/** A key-value and its sort value. */
interface SortItem {
  readonly payload: Payload;
  readonly by: number | Buffer;
}

export interface Sorting {
  by(pair: mvccpb.KeyValue): number | Buffer;
  compare(a: Pick<SortItem, "by">, b: Pick<SortItem, "by">): number;
}

/** The order of key-values that a request wants; the store returns them in key order. */
export function resolveOrder(request: RangeRequest): "as found" | "backwards" | Sorting {
  const descending = request.sortOrder === SortOrder.DESCEND;
  const by = sortedBy[request.sortTarget];
  if (by === undefined) {
    const isByKey = request.sortTarget === SortTarget.KEY;
    return isByKey && descending ? "backwards" : "as found";
  }
  return { by, compare: descending ? (a, b) => ascending(b, a) : ascending };
}

function sortItem(payload: Payload, { by }: Sorting): SortItem {
  return { payload, by: by(decodePayload(payload)) };
}

const sortedBy: Readonly<Record<number, Sorting["by"]>> = {
  [SortTarget.VERSION]: (pair) => pair.version,
  [SortTarget.CREATE]: (pair) => pair.createRevision,
  [SortTarget.MOD]: (pair) => pair.modRevision,
  [SortTarget.VALUE]: (pair) => pair.value,
};

function ascending({ by: a }: Pick<SortItem, "by">, { by: b }: Pick<SortItem, "by">): number {
  return typeof a === "number" ? a - (b as number) : Buffer.compare(a, b as Buffer);
}

export function decodePayload(payload: Payload): mvccpb.KeyValue {
  return mvccpb.KeyValue.decode(payload.bytes, payload.start, payload.end);
}
