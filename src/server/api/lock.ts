import { etcdError } from "../../platform/base/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import { etcdserverpb, v3lockpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member, type RangeResult } from "../core/index.ts";
import { identify } from "./call-credentials.ts";
import { reportWrite } from "./call-writes.ts";
import {
  candidateKey,
  createdAt,
  getOperation,
  oldestCandidate,
  putOperation,
  waitForPredecessors,
} from "./candidates.ts";

const { DeleteRangeRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const noValue = Buffer.alloc(0);

/**
 * v3lockpb.Lock/Lock: waits until this lease's key is the oldest under the name. Without a lease, one of 60 s is
 * created that nobody renews. A call that ends while it waits deletes its key.
 */
export async function lock(
  member: Member,
  request: v3lockpb.LockRequest,
  call: ServerCall,
): Promise<v3lockpb.LockResponse> {
  const identity = identify(member, call);
  const lease = await member.leases.forSession(request.lease, identity);
  const key = candidateKey(request.name, lease);
  const owner = RequestOp.create({ requestRange: oldestCandidate(request.name) });
  const entered = await member.kv.txn(
    TxnRequest.create({
      compare: [createdAt(key, 0)],
      success: [putOperation(key, { value: noValue, lease }), owner],
      failure: [getOperation(key), owner],
    }),
    identity,
  );
  const [own, oldest] = reportWrite(call, entered).responses;
  const revision = entered.succeeded ? entered.revision : firstKeyValue(own as RangeResult)!.createRevision;
  const holder = firstKeyValue(oldest as RangeResult);
  if (holder === undefined || holder.createRevision === revision) {
    return v3lockpb.LockResponse.create({ header: member.header(entered.revision), key });
  }
  try {
    await waitForPredecessors(member, { name: request.name, revision, call, identity });
  } catch (error) {
    reportWrite(call, await member.kv.deleteRange(DeleteRangeRequest.create({ key }), identity));
    throw error;
  }
  const still = await member.kv.range(RangeRequest.create({ key }), identity);
  if (still.payloads.length === 0) throw etcdError("LockSessionExpired");
  return v3lockpb.LockResponse.create({ header: member.header(still.revision), key });
}

/** v3lockpb.Lock/Unlock: deletes the key that Lock returned. */
export async function unlock(
  member: Member,
  request: v3lockpb.UnlockRequest,
  call: ServerCall,
): Promise<v3lockpb.UnlockResponse> {
  if (request.key.length === 0) throw etcdError("EmptyKey");
  const deletion = DeleteRangeRequest.create({ key: request.key });
  const deleted = reportWrite(call, await member.kv.deleteRange(deletion, identify(member, call)));
  return v3lockpb.UnlockResponse.create({ header: member.header(deleted.revision) });
}

function firstKeyValue(result: RangeResult) {
  const first = result.payloads[0];
  return first === undefined ? undefined : decodePayload(first);
}
