import { EtcdError, prefixEnd } from "../../platform/base/index.ts";
import type { Identity } from "../../store/auth/index.ts";
import { type CancelReason, type ServerCall, StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { etcdserverpb, type mvccpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member, type RangeResult } from "../core/index.ts";
import { reportWrite } from "./call-writes.ts";
import { allCandidates, candidatePrefix, permissionForQueue, waitForOldest } from "./candidate-queue.ts";
import { StreamAccess } from "./stream-access.ts";

// Locks and elections work alike: each candidate puts a key, named after its lease, under a common prefix. The oldest
// key (smallest create revision) wins, and the others wait until the keys before theirs are deleted (etcd:
// concurrency).
//
// Calls with the same name and lease share a key. They may run on different members, and their writes may commit in any
// order. The member that has written the key last deletes it once all its own calls have failed. That never takes the
// key from a client that holds it:
// - A key that was never rewritten has only its creator's calls, because another member rewrites it before using it.
// - A rewritten key is deleted only while an older one exists, so that no call can have succeeded with it.

const { RangeRequest, RequestOp, PutRequest, Compare, DeleteRangeRequest, TxnRequest } = etcdserverpb;
const { CompareResult, CompareTarget } = etcdserverpb;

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
  /** Whether there is no other candidate. */
  readonly isAlone: boolean;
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
  const { name, key, call } = candidate;
  const byKey = keyUsers.getOrInsertComputed(member, () => new Map());
  const id = key.toString("latin1");
  const users = byKey.getOrInsert(id, { calls: 0, written: undefined });
  users.calls++;
  const ended = new AbortController();
  const { signal } = ended;
  call.onCancel((reason) => ended.abort(cancellationError(reason)));
  const enter = async (identity: Identity, rewrites: boolean): Promise<Position> => {
    if (rewrites) signal.throwIfAborted();
    const { hasWritten, ...position } = await enterQueue(member, { ...candidate, identity }, { rewrites });
    if (hasWritten || position.modRevision === users.written?.modRevision) users.written = { ...position, candidate };
    return position;
  };
  const isPermanent = async ({ createRevision, modRevision, isAlone }: Position): Promise<boolean> =>
    modRevision !== createRevision &&
    (isAlone || (await waitForOldest(member, { name, revision: 0, signal })) === createRevision);
  try {
    // The rewrite is a second step, so that a cancelled call that commits late leaves its repetition's key alone.
    const entered = await enter(candidate.identity, false);
    const access = guardAccess(member, candidate, (error) => ended.abort(error));
    const isOwnWrite = entered.modRevision === users.written?.modRevision;
    const isUsable = entered.hasValue && (isOwnWrite || (await isPermanent(entered)));
    const { createRevision, isAlone, revision } = isUsable ? entered : await enter(access.identity, true);
    let oldestAt: number | undefined = revision;
    if (!isAlone) {
      await waitForOldest(member, { name, revision: createRevision, signal });
      const found = await member.kv.range(RangeRequest.create({ key, keysOnly: true }), access.identity);
      oldestAt = firstKeyValue(found)?.createRevision === createRevision ? found.revision : undefined;
    }
    signal.throwIfAborted();
    if (users.written?.createRevision === createRevision) users.written = undefined;
    if (oldestAt === undefined) return undefined;
    return { createRevision, enteredAt: Math.max(entered.revision, createRevision), oldestAt };
  } finally {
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
  // A count reads no keys, unlike a search for the oldest. It also requires the permission to read the queue.
  const count = RequestOp.create({ requestRange: { ...allCandidates(name), countOnly: true } });
  const request = TxnRequest.create({
    compare: [createdAt(key, 0)],
    success: [put, count],
    failure: rewrites ? [value === undefined ? touch : put, own, count] : [own, count],
  });
  const { succeeded, responses, revision } = reportWrite(call, await member.kv.txn(request, identity));
  const found = succeeded ? undefined : firstKeyValue(responses.at(-2) as RangeResult);
  const createRevision = found?.createRevision ?? revision;
  return {
    createRevision,
    modRevision: found?.modRevision ?? revision,
    isAlone: (responses.at(-1) as RangeResult).count === 1,
    hasValue: found === undefined || value === undefined || found.value.equals(value),
    revision,
    hasWritten: succeeded || rewrites,
  };
}

/** Deletes the key, unless it has been written since, or a call at another member may have succeeded with it. */
async function leaveQueue(
  member: Member,
  { name, key, call }: Candidate,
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
      reportWrite(
        call,
        await member.kv.txn(TxnRequest.create({ compare: [isUnchanged], success }), member.users.itself),
      );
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

/** Checks the user's permissions now, and after each change. A later denial goes to `fail`. @throws {EtcdError} */
function guardAccess(
  member: Member,
  { name, key, call, identity }: Candidate,
  fail: (error: unknown) => void,
): StreamAccess {
  const { metadata, peer } = call;
  const access = new StreamAccess(member, { metadata, peer, abort: fail, onOver: (stop) => call.onOver(stop) });
  const review = (): void => {
    access.requireUser();
    const denial =
      access.findDenial(permissionForQueue(name)) ??
      access.findDenial({ to: "write", key: key.toString("latin1"), end: "" });
    if (denial !== undefined) throw denial;
  };
  access.accept(identity);
  if (member.users.isAuthEnabled) review();
  access.onChanges(review);
  return access;
}

function cancellationError(reason: CancelReason): Error {
  return reason === "deadline"
    ? new StatusError(StatusCode.deadlineExceeded, "context deadline exceeded")
    : new StatusError(StatusCode.cancelled, "context canceled");
}
