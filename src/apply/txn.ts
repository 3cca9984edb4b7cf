import { BackendError } from "../backend/index.ts";
import { etcdError } from "../base/index.ts";
import {
  CompactedError,
  type Found,
  FutureRevisionError,
  type Missing,
  openEnd,
  type Payload,
  type RangeQuery,
  type Store,
  singleKey,
  type WriteTxn,
} from "../mvcc/index.ts";
import { type etcdserverpb, PlainPuts } from "../wire/protobuf/index.ts";
import { compareHolds, compareInSteps, compareQuery } from "./compare.ts";
import { clampToNumber, decode, rangeQuery, shapeInSteps, shapeRange } from "./range.ts";
import type { KeySpace } from "./replicated-state.ts";
import type {
  DeleteRangeResult,
  OperationResult,
  PutResult,
  RangeResult,
  TxnResult,
} from "./results.ts";
import type { Steps } from "./steps.ts";

type Compare = etcdserverpb.Compare;
type PutRequest = etcdserverpb.PutRequest;
type DeleteRangeRequest = etcdserverpb.DeleteRangeRequest;
type RequestOp = etcdserverpb.RequestOp;
type TxnRequest = etcdserverpb.TxnRequest;

/** The branches that a transaction and its nested ones took. */
interface Path {
  readonly succeeded: boolean;
  readonly operations: readonly RequestOp[];
  /** One for each nested transaction among `operations`, in their order. */
  readonly nested: readonly Path[];
}

/** For a request that reads nothing. */
const noQueries: readonly RangeQuery[] = [];

export function put(space: KeySpace, request: PutRequest): PutResult {
  checkKey(request);
  checkLease(space, request);
  const txn = space.store.write();
  try {
    return runPut(space, { txn, request });
  } finally {
    txn.end();
  }
}

/** A transaction of plain puts cannot fail. */
export function putAll(space: KeySpace, puts: PlainPuts): TxnResult {
  const { lessor, metrics, store } = space;
  const { keys } = puts;
  const txn = store.write();
  for (let n = 0; n < keys.length; n++) {
    const key = keys[n]!;
    txn.put(key, puts.value(n), 0n);
    lessor.attach(0n, key);
  }
  if (keys.length > 1) metrics.etcd_mvcc_txn_total.inc();
  metrics.etcd_mvcc_put_total.inc(keys.length);
  metrics.etcd_debugging_mvcc_total_put_size_in_bytes.inc(puts.pairBytes);
  const { revision } = txn;
  txn.end();
  const response: PutResult = { kind: "put", revision, previous: undefined };
  const responses = Array<PutResult>(keys.length).fill(response);
  return { kind: "txn", revision, succeeded: true, responses };
}

export function deleteRange(
  space: KeySpace,
  request: DeleteRangeRequest,
): Steps<DeleteRangeResult> {
  return inWriteTxn(space, (txn) => runDeleteRange(space, { txn, request }));
}

/**
 * Runs a whole transaction. All comparisons of the tree see the state before it. What can fail on the chosen path is checked before
 * anything is written, so that it fails as a whole; errors of puts come first.
 */
export function txn(space: KeySpace, request: TxnRequest): Steps<TxnResult> {
  return inWriteTxn(space, (write) => runTxn(space, write, request));
}

function* runTxn(space: KeySpace, write: WriteTxn, request: TxnRequest): Steps<TxnResult> {
  const { stepKeys } = space;
  const path = yield* choosePath(request, { view: write, stepKeys });
  const operations = countOperations(path);
  const isLong = operations > stepKeys;
  if (isLong) yield;
  checkPuts(space, { write, path, deletedFrom: undefined });
  checkRanges(space.store, path);
  if (operations > 1) space.metrics.etcd_mvcc_txn_total.inc();
  if (isLong) yield;
  return yield* runPath(space, { write, path, progress: { operations: 0 } });
}

/**
 * Whether all comparisons hold in the current state, for a transaction that has only ranges: it needs no log entry. "missing": pages that the
 * comparisons read must be loaded first.
 */
export function comparisonsHold(store: Store, compares: readonly Compare[]): boolean | Missing {
  const missing = store.missingFor(compares.map(compareQuery));
  if (missing.length > 0) return { kind: "missing", pages: missing };
  const range = (query: RangeQuery): Found => store.range(query) as Found;
  return compares.every((compare) => compareHolds(compare, { range }));
}

/** @throws {EtcdError} Compacted, FutureRev */
export function checkRevisions(
  store: Pick<Store, "currentRevision" | "compactRevision">,
  ranges: readonly etcdserverpb.RangeRequest[],
): void {
  for (const { revision } of ranges) checkRevision(store, revision);
}

/** Ranges whose pages a request reads while it is applied; they are loaded first. */
export function queriesOfPut(request: PutRequest): readonly RangeQuery[] {
  return readsPrevious(request) ? [currentKey(request.key.toString("latin1"))] : noQueries;
}

export function queriesOfDeleteRange(request: DeleteRangeRequest): RangeQuery[] {
  return request.prevKv ? [deletedRange(request)] : [];
}

export function queriesOfTxn(request: TxnRequest): readonly RangeQuery[] {
  if (request instanceof PlainPuts) return noQueries;
  const queries = request.compare.map(compareQuery);
  for (const operation of [...request.success, ...request.failure]) {
    if (operation.requestRange !== undefined) queries.push(rangeQuery(operation.requestRange));
    if (operation.requestPut !== undefined) queries.push(...queriesOfPut(operation.requestPut));
    if (operation.requestDeleteRange !== undefined) {
      queries.push(...queriesOfDeleteRange(operation.requestDeleteRange));
    }
    if (operation.requestTxn !== undefined) queries.push(...queriesOfTxn(operation.requestTxn));
  }
  return queries;
}

/** Deletes keys in one revision, in this order; the lessor releases each when it is read. Returns the store's revision after it. */
export function deleteKeys(space: KeySpace, keys: Iterable<string>): Steps<number> {
  return inWriteTxn(space, (txn) => runDeleteKeys(space, txn, keys));
}

function* runDeleteKeys(space: KeySpace, txn: WriteTxn, keys: Iterable<string>): Steps<number> {
  let deleted = 0;
  for (const key of keys) {
    if (deleted > 0 && deleted % space.stepKeys === 0) yield;
    txn.deleteRange(key, singleKey);
    deleted++;
  }
  return txn.revision;
}

/** `run` should not be an inline generator function: V8 would build a prototype and a hidden class for each request. */
function* inWriteTxn<Result>(
  space: KeySpace,
  run: (txn: WriteTxn) => Steps<Result>,
): Steps<Result> {
  const txn = space.store.write();
  try {
    return yield* run(txn);
  } finally {
    txn.end();
  }
}

interface Choice {
  readonly view: Pick<WriteTxn, "range" | "rangeStep">;
  readonly stepKeys: number;
}

function* choosePath(request: TxnRequest, choice: Choice): Steps<Path> {
  const { view, stepKeys } = choice;
  let succeeded = true;
  for (const compare of request.compare) {
    succeeded =
      compare.rangeEnd.length === 0
        ? compareHolds(compare, view)
        : yield* compareInSteps(compare, view, stepKeys);
    if (!succeeded) break;
  }
  const operations = succeeded ? request.success : request.failure;
  const nested: Path[] = [];
  for (const { requestTxn } of operations) {
    if (requestTxn !== undefined) nested.push(yield* choosePath(requestTxn, choice));
  }
  return { succeeded, operations, nested };
}

interface Check {
  readonly write: WriteTxn;
  readonly path: Path;
  /** The lowest key from which an earlier open-ended delete removes everything. */
  readonly deletedFrom: string | undefined;
}

/** @returns `deletedFrom` after the path. */
function checkPuts(space: KeySpace, { write, path, deletedFrom }: Check): string | undefined {
  let nestedAt = 0;
  for (const { requestPut, requestDeleteRange, requestTxn } of path.operations) {
    if (requestPut !== undefined) {
      checkKey(requestPut);
      if (needsExisting(requestPut)) {
        const key = requestPut.key.toString("latin1");
        const isDeleted = deletedFrom !== undefined && key >= deletedFrom;
        if (isDeleted || write.state(key) === undefined) throw etcdError("KeyNotFound");
      }
      checkLease(space, requestPut);
    }
    if (requestDeleteRange !== undefined) {
      const { key, end } = deletedRange(requestDeleteRange);
      if (end === openEnd && (deletedFrom === undefined || key < deletedFrom)) deletedFrom = key;
    }
    if (requestTxn !== undefined) {
      deletedFrom = checkPuts(space, { write, path: path.nested[nestedAt++]!, deletedFrom });
    }
  }
  return deletedFrom;
}

function countOperations({ operations, nested }: Path): number {
  return nested.reduce(
    (sum, path) => sum + countOperations(path),
    operations.length - nested.length,
  );
}

function checkRanges(store: Store, path: Path): void {
  let nestedAt = 0;
  for (const { requestRange, requestTxn } of path.operations) {
    if (requestRange !== undefined) checkRevision(store, requestRange.revision);
    if (requestTxn !== undefined) checkRanges(store, path.nested[nestedAt++]!);
  }
}

/** In a transaction, a negative revision does not mean the current one, but a compacted one. */
function checkRevision(
  store: Pick<Store, "currentRevision" | "compactRevision">,
  asked: bigint,
): void {
  const revision = clampToNumber(asked);
  if (revision === 0) return;
  if (revision > store.currentRevision) throw etcdError("FutureRev");
  if (revision < store.compactRevision) throw etcdError("Compacted");
}

/** The API refuses empty keys. If one is in the log nevertheless, it must not stop every member that applies it. */
function checkKey(request: PutRequest): void {
  if (request.key.length === 0) throw etcdError("EmptyKey");
}

function checkLease(space: KeySpace, request: PutRequest): void {
  if (request.lease !== 0n && !space.lessor.has(request.lease)) throw etcdError("LeaseNotFound");
}

interface Run {
  readonly write: WriteTxn;
  readonly path: Path;
  /** Counts the operations of the whole transaction. */
  readonly progress: { operations: number };
}

function* runPath(space: KeySpace, { write, path, progress }: Run): Steps<TxnResult> {
  const responses: OperationResult[] = [];
  let nestedAt = 0;
  for (const operation of path.operations) {
    if (++progress.operations % space.stepKeys === 0) yield;
    if (operation.requestRange !== undefined) {
      space.metrics.etcd_mvcc_range_total.inc();
      responses.push(yield* runRange(space, { write, request: operation.requestRange }));
    } else if (operation.requestPut !== undefined) {
      responses.push(runPut(space, { txn: write, request: operation.requestPut }));
    } else if (operation.requestDeleteRange !== undefined) {
      const request = operation.requestDeleteRange;
      responses.push(yield* runDeleteRange(space, { txn: write, request }));
    } else if (operation.requestTxn !== undefined) {
      responses.push(yield* runPath(space, { write, path: path.nested[nestedAt++]!, progress }));
    }
  }
  return { kind: "txn", revision: write.revision, succeeded: path.succeeded, responses };
}

function* runRange(
  { stepKeys }: KeySpace,
  { write, request }: { readonly write: WriteTxn; readonly request: etcdserverpb.RangeRequest },
): Steps<RangeResult> {
  const query = rangeQuery(request);
  const limit = query.limit > 0 ? query.limit : Number.POSITIVE_INFINITY;
  const isShort = query.end === "" || query.countOnly || limit <= stepKeys;
  if (isShort) return shapeRange(request, write.range(query));
  const payloads: Payload[] = [];
  let { key } = query;
  for (;;) {
    const pairsMax = Math.min(stepKeys, limit - payloads.length);
    const step = write.rangeStep({ ...query, key }, pairsMax);
    for (const payload of step.payloads) payloads.push(payload);
    if (step.nextKey === undefined || payloads.length === limit) break;
    key = step.nextKey;
    yield;
  }
  const isWhole = payloads.length < limit;
  const count = isWhole ? payloads.length : write.range({ ...query, countOnly: true }).count;
  const found = { kind: "found", revision: write.revision, count, payloads } as const;
  return payloads.length <= stepKeys
    ? shapeRange(request, found)
    : yield* shapeInSteps(request, found);
}

function runPut(
  space: KeySpace,
  { txn, request }: { txn: WriteTxn; request: PutRequest },
): PutResult {
  const key = request.key.toString("latin1");
  const previous = readsPrevious(request) ? txn.range(currentKey(key)).payloads[0] : undefined;
  let { value, lease } = request;
  if (needsExisting(request)) {
    if (previous === undefined) throw etcdError("KeyNotFound");
    const pair = decode(previous);
    if (request.ignoreValue) value = pair.value;
    if (request.ignoreLease) lease = pair.lease;
  }
  txn.put(key, value, lease);
  space.metrics.etcd_mvcc_put_total.inc();
  space.metrics.etcd_debugging_mvcc_total_put_size_in_bytes.inc(key.length + value.length);
  space.lessor.attach(lease, key);
  return {
    kind: "put",
    revision: txn.revision,
    previous: request.prevKv ? previous : undefined,
  };
}

function* runDeleteRange(
  space: KeySpace,
  { txn, request }: { readonly txn: WriteTxn; readonly request: DeleteRangeRequest },
): Steps<DeleteRangeResult> {
  const range = deletedRange(request);
  const limit = space.stepKeys;
  const previous: Payload[] = [];
  let deleted = 0;
  space.metrics.etcd_mvcc_delete_total.inc();
  for (let { key } = range; ; ) {
    if (request.prevKv) previous.push(...txn.range({ ...range, key, limit }).payloads);
    const { keys, next } = txn.deleteRange(key, range.end, limit);
    for (const gone of keys) space.lessor.detach(gone);
    deleted += keys.length;
    if (next === undefined) break;
    key = next;
    yield;
  }
  return { kind: "deleteRange", revision: txn.revision, deleted, previous };
}

function deletedRange(request: DeleteRangeRequest): RangeQuery {
  return {
    key: request.key.toString("latin1"),
    end: request.rangeEnd.toString("latin1"),
    revision: 0,
    limit: 0,
    countOnly: false,
  };
}

function currentKey(key: string): RangeQuery {
  return { key, end: "", revision: 0, limit: 1, countOnly: false };
}

function needsExisting(request: PutRequest): boolean {
  return request.ignoreValue || request.ignoreLease;
}

function readsPrevious(request: PutRequest): boolean {
  return request.prevKv || needsExisting(request);
}

/** Converts the store's errors about revisions to client errors; other errors are unchanged. */
export function clientError(error: unknown): unknown {
  if (error instanceof CompactedError) return etcdError("Compacted");
  if (error instanceof FutureRevisionError) return etcdError("FutureRev");
  // A leader's snapshot arrived while a page was read: a retried request sees the new state.
  if (error instanceof BackendError && error.code === "superseded") {
    return etcdError("LeaderChanged", { cause: error });
  }
  return error;
}
