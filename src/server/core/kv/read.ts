import { etcdError, smallCallBytes } from "../../../platform/base/index.ts";
import {
  DeferredReads,
  hasFilter,
  type RangeResult,
  type ResponseRoom,
  rangeQuery,
  shapeRange,
  sizeOfField,
} from "../../../store/apply/index.ts";
import {
  type FoundRange,
  type HeldHistory,
  heldStepBytes,
  heldStepRecords,
  isMissing,
  type Missing,
  type RangeQuery,
  type Store,
} from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { fill, type LargeReads, type ReadClient } from "./large-reads.ts";

type RangeRequest = etcdserverpb.RangeRequest;

/** The maximum number of key-values that are read and encoded without yielding. They take about 3 ms. */
const directRecordsMax = 12_000;
/** The lower limit for requests that must decode each key-value, to filter, sort or return only keys. */
const directShapedRecordsMax = 2_000;
/** A read of at most this many key-values and at most `smallCallBytes` is served without waiting for a turn. */
const smallRecordsMax = 32;
/** A read that lacks more pages than this counts as large. */
const smallReadPagesMax = 4;

export interface ReadDeps {
  readonly store: Store;
  readonly largeReads: LargeReads;
  readonly client?: ReadClient | undefined;
}

/**
 * Reads a range of the current state. Small ranges in memory are served at once; large ones are read in steps at one
 * revision, and pages that are not in memory are loaded, while other requests are served.
 * @throws {EtcdError | CompactedError | FutureRevisionError}
 */
export function readRange(deps: ReadDeps, request: RangeRequest): RangeResult | Promise<RangeResult> {
  return readNow(deps, request, !deps.largeReads.turns.isUsedUp);
}

function readNow(deps: ReadDeps, request: RangeRequest, hasTurn: boolean): RangeResult | Promise<RangeResult> {
  const result = tryRead(deps, request, hasTurn);
  return isMissing(result) ? readCold(deps, request, result) : result;
}

/** Loads the few pages that a small read lacks, without queueing behind large reads. */
async function readCold(deps: ReadDeps, request: RangeRequest, { pages }: Missing): Promise<RangeResult> {
  const { store, largeReads, client } = deps;
  const bytes = pages.reduce((sum, page) => sum + store.sizeOf(page), 0);
  // A page of ordinary size counts as cache memory. It is not reserved, so it cannot cause a small call's rejection.
  const reservedBytes = bytes > smallCallBytes ? bytes : 0;
  if (reservedBytes > 0) await client?.memory.grow(reservedBytes);
  return await store
    .whenLoaded(() => tryRead(deps, request, !largeReads.turns.isUsedUp))
    .finally(() => client?.memory.shrink(reservedBytes));
}

/** @returns `Missing` only for a small read */
function tryRead(
  deps: ReadDeps,
  request: RangeRequest,
  hasTurn: boolean,
): RangeResult | Promise<RangeResult> | Missing {
  const { store, largeReads, client } = deps;
  const { turns } = largeReads;
  const query = rangeQuery(request);
  const wanted = query.limit > 0 ? query.limit : Number.MAX_SAFE_INTEGER;
  const first = store.range({ ...query, limit: Math.min(wanted, smallRecordsMax) });
  if (first.kind === "missing" && first.pages.length <= smallReadPagesMax) return first;
  const records =
    first.kind === "missing" ? Number.POSITIVE_INFINITY : query.countOnly ? 0 : Math.min(first.count, wanted);
  const isWhole = first.kind === "found" && records <= smallRecordsMax;
  if (isWhole && sizeOfField(first.payloads) <= smallCallBytes) return shapeRange(request, first);
  if (records > (isShaped(request) ? directShapedRecordsMax : directRecordsMax)) {
    return largeReads.whenFree(() => readLarge(deps, request), client);
  }
  if (!hasTurn && records > 1) {
    return turns.later(() => {
      if (client?.isCancelled) throw etcdError("Canceled");
      return readNow(deps, request, true);
    });
  }
  const whole = isWhole ? first : store.range(query);
  const bytes = whole.kind === "found" ? sizeOfField(whole.payloads) : Number.POSITIVE_INFINITY;
  const { memory, keptBytesMax } = largeReads.roomOf(client);
  const isDirect = whole.kind === "found" && bytes <= keptBytesMax && memory.tryGrow(bytes);
  turns.spend(Math.max(records / heldStepRecords, isDirect ? bytes / heldStepBytes : 0));
  if (isDirect) return { ...shapeRange(request, whole), reservedBytes: bytes };
  if (whole.kind === "missing" && whole.pages.length <= smallReadPagesMax) return whole;
  return largeReads.whenFree(() => readLarge(deps, request), client);
}

function isShaped(request: RangeRequest): boolean {
  return request.keysOnly || hasFilter(request) || request.sortTarget !== etcdserverpb.SortTarget.KEY;
}

/** Reads at the revision that is current when it is called. */
export function readLarge(
  { store, largeReads, client }: ReadDeps,
  request: RangeRequest,
  room: ResponseRoom = largeReads.roomOf(client),
): Promise<RangeResult> {
  const { query, totals, held } = openRange(store, request);
  const reads = new DeferredReads(held, undefined);
  if (!query.countOnly) reads.add({ request, query, fill: (selection) => Object.assign(totals, selection) });
  return largeReads.run(fill(totals, reads.run(room)), { reads, client, isAdmitted: true });
}

interface OpenRange {
  readonly query: RangeQuery;
  /** The response without its key-values. */
  readonly totals: RangeResult;
  readonly held: HeldHistory;
}

/** Fixes the revision of a range, and holds the history from there. @throws {CompactedError | FutureRevisionError} */
export function openRange(store: Store, request: RangeRequest): OpenRange {
  const asked = rangeQuery(request);
  // Counting does not need pages.
  const { revision, count } = store.range({ ...asked, countOnly: true }) as FoundRange;
  const query = asked.revision > 0 ? asked : { ...asked, revision };
  const totals: RangeResult = { kind: "range", revision, payloads: [], more: false, count };
  return { query, totals, held: store.hold(query.revision) };
}
