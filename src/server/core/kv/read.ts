import type { Cancellable, Clock, Semaphore } from "../../../platform/base/index.ts";
import { type RangeResult, rangeQuery, shapeRange } from "../../../store/apply/index.ts";
import { type Found, isMissing, type Missing, type Store } from "../../../store/mvcc/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { OpenRange, sliceRecordsMax } from "./open-range.ts";

/** Large ranges read concurrently: each may hold as many key-values as there are keys. */
export const largeReadsMax = 8;
export const largeReadsWaitingMax = 100_000;

/** A read that lacks more pages than this counts as large. */
const smallReadPagesMax = 4;

export interface ReadDeps {
  readonly store: Store;
  readonly clock: Clock;
  readonly largeReads: Semaphore;
  readonly caller?: Cancellable | undefined;
}

/**
 * Reads a range of the current state. Small ranges in memory are served at once; large ones are read in slices at one
 * revision, and pages that are not in memory are loaded, while other requests are served.
 * @throws {EtcdError | CompactedError | FutureRevisionError}
 */
export function readRange(deps: ReadDeps, request: etcdserverpb.RangeRequest): RangeResult | Promise<RangeResult> {
  const result = tryRead(deps, request);
  return isMissing(result) ? readCold(deps, request) : result;
}

/** A read of a few evicted values does not wait for its turn among the large ones. */
async function readCold(deps: ReadDeps, request: etcdserverpb.RangeRequest): Promise<RangeResult> {
  return await deps.store.whenLoaded(() => tryRead(deps, request));
}

/** @returns `Missing` only for a small read */
function tryRead(
  { store, clock, largeReads, caller }: ReadDeps,
  request: etcdserverpb.RangeRequest,
): RangeResult | Promise<RangeResult> | Missing {
  const query = rangeQuery(request);
  const wanted = query.limit > 0 ? query.limit : Number.MAX_SAFE_INTEGER;
  const first = store.range({ ...query, limit: Math.min(wanted, sliceRecordsMax) });
  if (first.kind === "found" && isWhole(first, wanted)) return shapeRange(request, first);
  if (first.kind === "missing" && first.pages.length <= smallReadPagesMax) return first;
  return largeReads.run(() => new OpenRange(store, request).read(clock), caller);
}

function isWhole(response: Found, wanted: number): boolean {
  const all = Math.min(response.count, wanted);
  return response.payloads.length === all || response.payloads.length === 0;
}
