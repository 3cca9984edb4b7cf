// This file selects and validates the operations that a transaction will run, before anything is written.
import { etcdError } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { openEnd, type Store } from "../mvcc/index.ts";
import { compareInIndex, compareInSteps } from "./compare.ts";
import { type KeyTxn, needsExisting } from "./key-txn.ts";
import { clampToNumber, keyRangeQuery } from "./range.ts";
import { RangeComparisons } from "./range-comparisons.ts";
import type { KeySpace } from "./replicated-state.ts";
import type { Steps } from "./steps.ts";

type RequestOp = etcdserverpb.RequestOp;
type PutRequest = etcdserverpb.PutRequest;
type Revisions = Pick<Store, "currentRevision" | "compactRevision">;

/** The chosen branches of a transaction and its nested ones as a flat list, in the order of execution. */
export type Path = readonly PathItem[];

type PathItem =
  | { readonly kind: "begin"; readonly succeeded: boolean }
  | { readonly kind: "operation"; readonly operation: RequestOp }
  | { readonly kind: "end" };

const end: PathItem = { kind: "end" };

/** The work of finding a range in the index, counted in keys. */
export const rangeCostKeys = 16;

/** Selects the branches to run. All comparisons, including nested ones, see the state before the transaction. */
export function* choosePath(txn: KeyTxn, request: etcdserverpb.TxnRequest): Steps<Path> {
  const path: PathItem[] = [];
  /** The stack holds the operations still to visit. An undefined item marks the end of a transaction. */
  const stack: (RequestOp | undefined)[] = [];
  let entered: etcdserverpb.TxnRequest | undefined = request;
  let ranges: RangeComparisons | undefined;
  do {
    if (entered !== undefined) {
      let succeeded = true;
      for (const compare of entered.compare) {
        const isRange = compare.rangeEnd.length > 0;
        if (txn.isDue(isRange ? rangeCostKeys : 1)) yield;
        if (isRange) {
          ranges ??= new RangeComparisons(txn, request);
          succeeded = yield* ranges.evaluate(compare);
        } else succeeded = compareInIndex(compare, txn) ?? (yield* compareInSteps(compare, txn));
        if (!succeeded) break;
      }
      path.push({ kind: "begin", succeeded });
      const operations: readonly RequestOp[] = succeeded ? entered.success : entered.failure;
      stack.push(undefined);
      for (let at = operations.length - 1; at >= 0; at--) stack.push(operations[at]);
    }
    const operation = stack.pop();
    entered = operation?.requestTxn;
    if (operation === undefined) path.push(end);
    else if (entered === undefined) path.push({ kind: "operation", operation });
  } while (stack.length > 0);
  return path;
}

/**
 * Validates the selected operations. An error in a put takes precedence over an error in a range.
 * @throws {EtcdError} the error that fails the whole transaction
 */
export function checkOperations(space: KeySpace, txn: KeyTxn, operations: readonly RequestOp[]): void {
  // Only open-ended deletes are tracked, because the API rejects a put that follows any other delete of its key.
  let deletedFrom: string | undefined;
  for (const { requestPut, requestDeleteRange } of operations) {
    if (requestPut !== undefined) {
      checkKey(requestPut, (key) => {
        const isDeleted = deletedFrom !== undefined && key >= deletedFrom;
        return !isDeleted && txn.state(key) !== undefined;
      });
      checkLease(space, requestPut);
    }
    if (requestDeleteRange !== undefined) {
      const { key, end } = keyRangeQuery(requestDeleteRange);
      if (end === openEnd && (deletedFrom === undefined || key < deletedFrom)) deletedFrom = key;
    }
  }
  for (const { requestRange } of operations) {
    if (requestRange !== undefined) checkRevision(space.store, requestRange.revision);
  }
}

/** @throws {EtcdError} EmptyKey, KeyNotFound */
export function checkKey(request: PutRequest, exists: (key: string) => boolean): void {
  // The API rejects empty keys. If one is in the log nevertheless, it must not stop every member that applies it.
  if (request.key.length === 0) throw etcdError("EmptyKey");
  if (needsExisting(request) && !exists(request.key.toString("latin1"))) {
    throw etcdError("KeyNotFound");
  }
}

/** @throws {EtcdError} LeaseNotFound */
export function checkLease({ lessor }: KeySpace, { lease }: PutRequest): void {
  if (lease !== 0n && !lessor.has(lease)) throw etcdError("LeaseNotFound");
}

/** @throws {EtcdError} Compacted, FutureRev */
export function checkRevisions(store: Revisions, ranges: readonly etcdserverpb.RangeRequest[]): void {
  for (const { revision } of ranges) checkRevision(store, revision);
}

/** In a transaction, only 0 skips this check. A negative revision fails if it is below the compact revision. */
function checkRevision(store: Revisions, requested: bigint): void {
  const revision = clampToNumber(requested);
  if (revision === 0) return;
  if (revision > store.currentRevision) throw etcdError("FutureRev");
  if (revision < store.compactRevision) throw etcdError("Compacted");
}
