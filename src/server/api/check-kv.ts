import { etcdError } from "../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { hasFilter } from "../core/index.ts";
import { hasDuplicateKey } from "./duplicate-keys.ts";

const { SortOrder, SortTarget } = etcdserverpb;

// Checks that need only the request, so that an invalid one costs the cluster nothing. They throw etcd's client errors.

export function checkRange(request: etcdserverpb.RangeRequest): void {
  if (request.key.length === 0) throw etcdError("EmptyKey");
  if (request.sortOrder < 0 || request.sortOrder > 2) throw etcdError("InvalidSortOption");
  if (request.sortTarget < 0 || request.sortTarget > 4) throw etcdError("InvalidSortOption");
}

/**
 * @throws {StatusError} Unimplemented, for options that etcd does not stream; or as `checkRange`
 */
export function checkRangeStream(request: etcdserverpb.RangeRequest): void {
  checkRange(request);
  const isDescending = request.sortOrder === SortOrder.DESCEND;
  // As in etcd, a sort target other than the key is accepted if no sort order is set.
  if (isDescending || (request.sortTarget !== SortTarget.KEY && request.sortOrder !== SortOrder.NONE)) {
    throw unimplemented("RangeStream does not support custom sort orders");
  }
  if (hasFilter(request)) throw unimplemented("RangeStream does not support revision filters");
}

function unimplemented(message: string): StatusError {
  return new StatusError(StatusCode.unimplemented, message);
}

export function checkPut(request: etcdserverpb.PutRequest): void {
  if (request.key.length === 0) throw etcdError("EmptyKey");
  if (request.ignoreValue && request.value.length > 0) throw etcdError("ValueProvided");
  if (request.ignoreLease && request.lease !== 0n) throw etcdError("LeaseProvided");
}

export function checkDeleteRange(request: etcdserverpb.DeleteRangeRequest): void {
  if (request.key.length === 0) throw etcdError("EmptyKey");
}

/** @param operationsMax - `--max-txn-ops`; a nested transaction gets what the outer one left. */
export function checkTxn(request: etcdserverpb.TxnRequest, operationsMax: number): void {
  checkOperations(request, operationsMax);
  if (hasDuplicateKey(request.success) || hasDuplicateKey(request.failure)) throw etcdError("DuplicateKey");
  checkKeptKeys(request, undefined);
}

/**
 * Rejects a put that keeps the value or lease of a key after an open-ended delete of that key. The check for duplicate
 * keys does not cover such deletes, and upstream members panic when they apply the put.
 * @param deletedFrom - the lowest start key of an open-ended delete that may run before this transaction
 * @returns the lowest such key after this transaction
 */
function checkKeptKeys(
  { success, failure }: etcdserverpb.TxnRequest,
  deletedFrom: Buffer | undefined,
): Buffer | undefined {
  let lowest = deletedFrom;
  for (const branch of [success, failure]) {
    let from = deletedFrom;
    for (const { requestPut: put, requestDeleteRange: deletion, requestTxn } of branch) {
      if (requestTxn !== undefined) from = checkKeptKeys(requestTxn, from);
      if (deletion?.rangeEnd.equals(openEnd)) from = lower(from, deletion.key);
      const isKeeping = put !== undefined && (put.ignoreValue || put.ignoreLease);
      if (isKeeping && from !== undefined && put.key.compare(from) >= 0) {
        throw etcdError("KeyNotFound");
      }
    }
    lowest = lower(lowest, from);
  }
  return lowest;
}

const openEnd = Buffer.of(0);

function lower(a: Buffer | undefined, b: Buffer | undefined): Buffer | undefined {
  return a === undefined || (b !== undefined && b.compare(a) < 0) ? b : a;
}

function checkOperations(request: etcdserverpb.TxnRequest, operationsMax: number): void {
  const operations = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (operations > operationsMax) throw etcdError("TooManyOps");
  for (const compare of request.compare) {
    if (compare.key.length === 0) throw etcdError("EmptyKey");
  }
  for (const operation of request.success) checkOperation(operation, operationsMax - operations);
  for (const operation of request.failure) checkOperation(operation, operationsMax - operations);
}

function checkOperation(operation: etcdserverpb.RequestOp, operationsMax: number): void {
  if (operation.requestRange !== undefined) checkRange(operation.requestRange);
  else if (operation.requestPut !== undefined) checkPut(operation.requestPut);
  else if (operation.requestDeleteRange !== undefined) checkDeleteRange(operation.requestDeleteRange);
  else if (operation.requestTxn !== undefined) checkOperations(operation.requestTxn, operationsMax);
  else throw etcdError("KeyNotFound");
}
