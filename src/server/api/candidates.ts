import { prefixEnd } from "../../platform/base/index.ts";
import type { Identity } from "../../store/auth/index.ts";
import { type CancelReason, type ServerCall, StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { etcdserverpb, type mvccpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member, type RangeResult } from "../core/index.ts";
import { onChangesFor } from "./call-changes.ts";
import { reportWrite } from "./call-writes.ts";

// Locks and elections work alike: each candidate puts a key, named after its lease, under a common prefix. The oldest
// key (smallest create revision) wins, and the others wait until the keys before theirs are deleted (etcd:
// concurrency).
//
// Calls with the same name and lease share a key. They may run on different members, and their writes may commit in any
// order. So a call that fails deletes the key only if no other can rely on it: it has created the key, and nobody has
// written it since. A call that finds such a key rewrites it, which keeps its place in the queue.

const { RangeRequest, RequestOp, PutRequest, Compare, DeleteRangeRequest, TxnRequest } = etcdserverpb;
const { CompareResult, CompareTarget, SortOrder, SortTarget } = etcdserverpb;

/** A candidate that waits until all older candidates are gone. */
interface Waiter {
  readonly name: Buffer;
  readonly revision: number;
  readonly call: ServerCall;
  /** The identity from the start of the call. It stays valid if the token expires during the wait. */
  readonly identity: Identity;
}

/** The key of a candidate: `<name>/<lease in hex>`. A negative ID has a minus sign, as in upstream. */
export function candidateKey(name: Buffer, lease: bigint): Buffer {
  return Buffer.concat([candidatePrefix(name), Buffer.from(lease.toString(16))]);
}

export function candidatePrefix(name: Buffer): Buffer {
  return Buffer.concat([name, slash]);
}

const slash = Buffer.from("/");

/** Requests the oldest candidate, also as part of a transaction. */
export function oldestCandidate(name: Buffer): etcdserverpb.RangeRequest {
  const prefix = candidatePrefix(name);
  return RangeRequest.create({
    key: prefix,
    rangeEnd: prefixEnd(prefix),
    sortOrder: SortOrder.ASCEND,
    sortTarget: SortTarget.CREATE,
    limit: 1n,
  });
}

function getOperation(key: Buffer): etcdserverpb.RequestOp {
  return RequestOp.create({ requestRange: RangeRequest.create({ key }) });
}

export function putOperation(
  key: Buffer,
  { value, lease }: { readonly value: Buffer; readonly lease: bigint },
): etcdserverpb.RequestOp {
  return RequestOp.create({ requestPut: PutRequest.create({ key, value, lease }) });
}

/** Builds a comparison that holds if the key was created at `revision`. Revision 0 stands for a missing key. */
export function createdAt(key: Buffer, revision: number): etcdserverpb.Compare {
  return Compare.create({
    result: CompareResult.EQUAL,
    target: CompareTarget.CREATE,
    key,
    createRevision: BigInt(revision),
  });
}

interface Entry {
  readonly create: etcdserverpb.RequestOp;
  /** Runs instead of `create` if the key exists, and its creator could still delete it. */
  readonly rewrite: etcdserverpb.RequestOp;
  readonly reads?: readonly etcdserverpb.RequestOp[];
}

/** Builds the transaction that joins a queue. It succeeds if it creates the key. The results of `reads` come last. */
export function enterQueue(key: Buffer, { create, rewrite, reads = [] }: Entry): etcdserverpb.TxnRequest {
  const isUnshared = Compare.create({ result: CompareResult.EQUAL, target: CompareTarget.VERSION, key, version: 1n });
  const requestTxn = TxnRequest.create({ compare: [isUnshared], success: [rewrite] });
  return TxnRequest.create({
    compare: [createdAt(key, 0)],
    success: [create, ...reads],
    failure: [RequestOp.create({ requestTxn }), getOperation(key), ...reads],
  });
}

/** Returns the key-value that `enterQueue` has found; undefined if it has created the key. */
export function findAdopted(entered: Awaited<ReturnType<Member["kv"]["txn"]>>): mvccpb.KeyValue | undefined {
  return entered.succeeded ? undefined : firstKeyValue(entered.responses[1] as RangeResult);
}

export function firstKeyValue({ payloads: [first] }: RangeResult): mvccpb.KeyValue | undefined {
  return first === undefined ? undefined : decodePayload(first);
}

/**
 * Waits until the key created at `revision` is the oldest. If that fails, it deletes the key unless it is shared.
 * @returns a revision at which the key was the oldest; undefined if it was deleted during the wait
 */
export async function waitForTurn(
  member: Member,
  waiter: Waiter & { readonly key: Buffer },
): Promise<number | undefined> {
  const { key, revision, call, identity } = waiter;
  try {
    await waitForPredecessors(member, waiter);
    const found = await member.kv.range(RangeRequest.create({ key, keysOnly: true }), identity);
    return firstKeyValue(found)?.createRevision === revision ? found.revision : undefined;
  } catch (error) {
    const modRevision = BigInt(revision);
    const leave = TxnRequest.create({
      compare: [Compare.create({ result: CompareResult.EQUAL, target: CompareTarget.MOD, key, modRevision })],
      success: [RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) })],
    });
    reportWrite(call, await member.kv.txn(leave, identity));
    throw error;
  }
}

/** Resolves when no candidate older than `revision` is left; rejects if the call ends first. */
export async function waitForPredecessors(member: Member, { name, revision, call, identity }: Waiter): Promise<void> {
  for (;;) {
    const predecessor = await findPredecessor(member, { name, revision, call, identity });
    if (predecessor === undefined) return;
    await waitForDelete(member, { ...predecessor, call });
  }
}

/**
 * The next older candidate. Its key is a copy, because a view would keep a page of the store in memory during the wait.
 */
interface Predecessor {
  readonly key: string;
  readonly createRevision: mvccpb.KeyValue["createRevision"];
}

async function findPredecessor(member: Member, { name, revision, identity }: Waiter): Promise<Predecessor | undefined> {
  const request = RangeRequest.create({
    ...oldestCandidate(name),
    sortOrder: SortOrder.DESCEND,
    maxCreateRevision: BigInt(revision - 1),
    keysOnly: true,
  });
  const [last] = (await member.kv.range(request, identity)).payloads;
  if (last === undefined) return undefined;
  const { key, createRevision } = decodePayload(last);
  return { key: key.toString("latin1"), createRevision };
}

/** Resolves when this key is deleted or recreated. */
async function waitForDelete(
  member: Member,
  { key, createRevision, call }: Predecessor & { readonly call: ServerCall },
): Promise<void> {
  const isGone = (): boolean => {
    const state = member.kv.keyState(key);
    return state !== "changing" && state?.createRevision !== createRevision;
  };
  if (isGone()) return;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const stopListening = onChangesFor({ kv: member.kv, call }, (_revision, written) => {
    const isListed = written !== undefined && written.span === undefined;
    const mayBeGone = !isListed || written.changes.some((change) => change.key === key);
    if (mayBeGone && isGone()) resolve();
  });
  // Rejects at once if the call is already cancelled.
  const stopWaiting = onCancelled(call, reject);
  try {
    await promise;
  } finally {
    stopListening();
    stopWaiting();
  }
}

/** Runs `listener` with the reason if the caller cancels or times out before `stop` is called. @returns `stop` */
function onCancelled(call: Pick<ServerCall, "onCancel">, listener: (reason: Error) => void): () => void {
  let isListening = true;
  call.onCancel((reason) => {
    if (isListening) listener(cancellationError(reason));
  });
  return () => {
    isListening = false;
  };
}

function cancellationError(reason: CancelReason): Error {
  return reason === "deadline"
    ? new StatusError(StatusCode.deadlineExceeded, "context deadline exceeded")
    : new StatusError(StatusCode.cancelled, "context canceled");
}
