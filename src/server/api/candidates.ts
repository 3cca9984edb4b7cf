import { EtcdError, prefixEnd } from "../../platform/base/index.ts";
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
// order. The member that has written the key last deletes it once all its own calls have failed. That never takes the
// key from a client that holds it:
// - A key that was never rewritten has only its creator's calls, because another member rewrites it before using it.
// - A rewritten key is deleted only while an older one exists, so that no call can have succeeded with it.
// Release 1.3 rewrites a key only once, so the second rule cannot be replaced by another rewrite.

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

interface Candidate {
  readonly name: Buffer;
  readonly key: Buffer;
  readonly lease: bigint;
  /** Without one, a new key is empty and an existing key keeps its value. */
  readonly value?: Buffer;
  readonly call: ServerCall;
  readonly identity: Identity;
}

/** A candidate's key as a transaction has left it. */
interface Position {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly isOldest: boolean;
  readonly hasValue: boolean;
  /** The revision of the store. */
  readonly revision: number;
}

/** The calls at one member that use one key. It is dropped before the key's deletion is proposed. */
interface KeyUsers {
  calls: number;
  /** The member's latest write of the key, unless a call has succeeded with that key or found it deleted. */
  written: (Position & { readonly candidate: Candidate }) | undefined;
}

/** The revisions of a successful call. */
interface Turn {
  readonly createRevision: number;
  readonly enteredAt: number;
  readonly oldestAt: number;
}

const keyUsers = new WeakMap<Member, Map<string, KeyUsers>>();

/** An election may drop the proposal that deletes a key. Repeating it is safe, as it compares the mod revision. */
const leaveAttemptsMax = 3;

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

/**
 * Joins the queue, and waits until the key is the oldest.
 * @returns undefined if the key was deleted during the wait
 */
export async function waitForTurn(member: Member, candidate: Candidate): Promise<Turn | undefined> {
  const { name, key, call, identity } = candidate;
  const byKey = keyUsers.getOrInsertComputed(member, () => new Map());
  const id = key.toString("latin1");
  const users = byKey.getOrInsert(id, { calls: 0, written: undefined });
  users.calls++;
  let cancellation: Error | undefined;
  const stopListening = onCancelled(call, (reason) => {
    cancellation = reason;
  });
  const enter = async (rewrites: boolean): Promise<Position> => {
    const { hasWritten, ...position } = await enterQueue(member, candidate, { rewrites });
    if (hasWritten || position.modRevision === users.written?.modRevision) users.written = { ...position, candidate };
    if (cancellation !== undefined) throw cancellation;
    return position;
  };
  try {
    // The rewrite is a second step, so that a cancelled call that commits late leaves its repetition's key alone.
    const entered = await enter(false);
    const isPermanent = entered.isOldest && entered.modRevision !== entered.createRevision;
    const isUsable = entered.hasValue && (isPermanent || entered.modRevision === users.written?.modRevision);
    const { createRevision, isOldest, revision } = isUsable ? entered : await enter(true);
    let oldestAt: number | undefined = revision;
    if (!isOldest) {
      await waitForPredecessors(member, { name, revision: createRevision, call, identity });
      const found = await member.kv.range(RangeRequest.create({ key, keysOnly: true }), identity);
      if (cancellation !== undefined) throw cancellation;
      oldestAt = firstKeyValue(found)?.createRevision === createRevision ? found.revision : undefined;
    }
    if (users.written?.createRevision === createRevision) users.written = undefined;
    if (oldestAt === undefined) return undefined;
    return { createRevision, enteredAt: Math.max(entered.revision, createRevision), oldestAt };
  } finally {
    stopListening();
    if (--users.calls === 0) {
      byKey.delete(id);
      const { written } = users;
      if (written !== undefined) await leaveQueue(member, written.candidate, written);
    }
  }
}

/** Creates the key if it is missing. */
async function enterQueue(
  member: Member,
  { name, key, lease, value, call, identity }: Candidate,
  { rewrites }: { readonly rewrites: boolean },
): Promise<Position & { readonly hasWritten: boolean }> {
  const put = putOperation(key, { value: value ?? Buffer.alloc(0), lease });
  const touch = RequestOp.create({ requestPut: PutRequest.create({ key, ignoreValue: true, ignoreLease: true }) });
  const own = RequestOp.create({ requestRange: RangeRequest.create({ key }) });
  const oldest = RequestOp.create({ requestRange: { ...oldestCandidate(name), keysOnly: true } });
  const request = TxnRequest.create({
    compare: [createdAt(key, 0)],
    success: [put, oldest],
    failure: rewrites ? [value === undefined ? touch : put, own, oldest] : [own, oldest],
  });
  const { succeeded, responses, revision } = reportWrite(call, await member.kv.txn(request, identity));
  const found = succeeded ? undefined : firstKeyValue(responses.at(-2) as RangeResult);
  const createRevision = found?.createRevision ?? revision;
  return {
    createRevision,
    modRevision: found?.modRevision ?? revision,
    isOldest: firstKeyValue(responses.at(-1) as RangeResult)?.createRevision === createRevision,
    hasValue: found === undefined || value === undefined || found.value.equals(value),
    revision,
    hasWritten: succeeded || rewrites,
  };
}

/** Deletes the key, unless it has been written since, or a call at another member may have succeeded with it. */
async function leaveQueue(
  member: Member,
  { name, key, call, identity }: Candidate,
  { createRevision, modRevision }: Position,
): Promise<void> {
  const remove = RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
  const prefix = candidatePrefix(name);
  const isOldest = Compare.create({
    ...createdAt(prefix, createRevision - 1),
    result: CompareResult.GREATER,
    rangeEnd: prefixEnd(prefix),
  });
  const removeUnlessOldest = RequestOp.create({
    requestTxn: TxnRequest.create({ compare: [isOldest], failure: [remove] }),
  });
  const isUnchanged = Compare.create({
    result: CompareResult.EQUAL,
    target: CompareTarget.MOD,
    key,
    modRevision: BigInt(modRevision),
  });
  const success = [modRevision === createRevision ? remove : removeUnlessOldest];
  for (let attempt = 1; ; attempt++) {
    try {
      reportWrite(call, await member.kv.txn(TxnRequest.create({ compare: [isUnchanged], success }), identity));
      return;
    } catch (error) {
      // A client that still waits gets the error at once, so that it can try another member.
      if (!(error instanceof EtcdError && call.isCancelled) || attempt === leaveAttemptsMax) throw error;
    }
  }
}

function firstKeyValue({ payloads: [first] }: RangeResult): mvccpb.KeyValue | undefined {
  return first === undefined ? undefined : decodePayload(first);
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
