// The requests that write keys: put, delete and transaction.
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { type ClientPresence, inKeyTxn, type KeyTxn, needsExisting, writePut } from "./key-txn.ts";
import type { KeySpace } from "./replicated-state.ts";
import type { DeleteRangeResult, OperationResult, PutResult, TxnResult } from "./results.ts";
import { begin, type Steps, type Unfinished } from "./steps.ts";
import { checkKey, checkLease, checkOperations, choosePath, type Path, rangeCostKeys } from "./txn-path.ts";

type TxnRequest = etcdserverpb.TxnRequest;

export function put(
  space: KeySpace,
  request: etcdserverpb.PutRequest,
  responding: ClientPresence,
): PutResult | Unfinished<PutResult> {
  // As in upstream etcd, a plain put checks the lease before the key, whereas a transaction checks the key first.
  checkLease(space, request);
  checkKey(request, (key) => space.store.state(key) !== undefined);
  if (request.prevKv || needsExisting(request)) {
    return begin(inKeyTxn(space, responding, (txn) => txn.put(request)));
  }
  const { value, lease } = request;
  const write = space.store.write();
  writePut(space, write, { key: request.key.toString("latin1"), value, lease });
  return { kind: "put", revision: write.end().revision, previous: undefined };
}

export function deleteRange(
  space: KeySpace,
  request: etcdserverpb.DeleteRangeRequest,
  responding: ClientPresence,
): DeleteRangeResult | Unfinished<DeleteRangeResult> {
  return begin(inKeyTxn(space, responding, (txn) => txn.deleteRange(request)));
}

/** What can fail on the chosen path is checked before anything is written, so that the transaction fails as a whole. */
export function txn(
  space: KeySpace,
  request: TxnRequest,
  responding: ClientPresence,
): TxnResult | Unfinished<TxnResult> {
  // `runTxn` is not an inline generator, because V8 would build a prototype and a hidden class for each request.
  return begin(inKeyTxn(space, responding, (keyTxn) => runTxn(space, keyTxn, request)));
}

function* runTxn(space: KeySpace, keyTxn: KeyTxn, request: TxnRequest): Steps<TxnResult> {
  const path = yield* choosePath(keyTxn, request);
  const operations: etcdserverpb.RequestOp[] = [];
  for (const item of path) if (item.kind === "operation") operations.push(item.operation);
  const isLong = operations.length > space.stepKeys;
  if (isLong) yield;
  checkOperations(space, keyTxn, operations);
  if (operations.length > 1) space.metrics.etcd_mvcc_txn_total.inc();
  if (isLong) yield;
  return yield* runPath(keyTxn, path);
}

function* runPath(keyTxn: KeyTxn, path: Path): Steps<TxnResult> {
  const open: { readonly succeeded: boolean; readonly responses: OperationResult[] }[] = [];
  for (let at = 0; ; at++) {
    const item = path[at]!;
    let result: OperationResult | undefined;
    if (item.kind === "begin") open.push({ succeeded: item.succeeded, responses: [] });
    else if (item.kind === "end") {
      const { succeeded, responses } = open.pop()!;
      result = { kind: "txn", revision: keyTxn.revision, succeeded, responses };
      if (open.length === 0) return result;
    } else {
      const { requestRange, requestPut, requestDeleteRange } = item.operation;
      const isRanged = ((requestRange ?? requestDeleteRange)?.rangeEnd.length ?? 0) > 0;
      if (keyTxn.isDue(isRanged ? rangeCostKeys : 1)) yield;
      if (requestPut !== undefined) result = yield* keyTxn.put(requestPut);
      else if (requestRange !== undefined) result = yield* keyTxn.range(requestRange);
      else if (requestDeleteRange !== undefined) {
        result = yield* keyTxn.deleteRange(requestDeleteRange);
      }
    }
    if (result !== undefined) open.at(-1)!.responses.push(result);
  }
}
