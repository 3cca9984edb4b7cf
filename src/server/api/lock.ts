import { etcdError } from "../../platform/base/index.ts";
import { etcdserverpb, v3lockpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member, type RangeResult } from "../core/index.ts";
import {
  candidateKey,
  createdAt,
  getOperation,
  oldestCandidate,
  putOperation,
  waitForPredecessors,
} from "./candidates.ts";
import type { Caller } from "./method.ts";
import { recorded } from "./recorded-write.ts";

const { DeleteRangeRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const noValue = Buffer.alloc(0);

/**
 * v3lockpb.Lock/Lock: waits until this lease's key is the oldest under the name. Without a lease, one of 60 s is
 * created that nobody renews. A call that ends while it waits deletes its key.
 */
export async function lock(
  member: Member,
  request: v3lockpb.LockRequest,
  caller: Caller,
): Promise<v3lockpb.LockResponse> {
  const { who } = caller;
  const lease = await member.leases.forSession(request.lease, who);
  const key = candidateKey(request.name, lease);
  const owner = RequestOp.create({ requestRange: oldestCandidate(request.name) });
  const entered = await member.kv.txn(
    TxnRequest.create({
      compare: [createdAt(key, 0)],
      success: [putOperation(key, { value: noValue, lease }), owner],
      failure: [getOperation(key), owner],
    }),
    who,
  );
  const [own, oldest] = recorded(caller, entered).responses;
  const revision = entered.succeeded ? entered.revision : firstKeyValue(own as RangeResult)!.createRevision;
  const holder = firstKeyValue(oldest as RangeResult);
  if (holder === undefined || holder.createRevision === revision) {
    return v3lockpb.LockResponse.create({ header: member.header(entered.revision), key });
  }
  try {
    await waitForPredecessors(member, { name: request.name, revision, caller });
  } catch (error) {
    recorded(caller, await member.kv.deleteRange(DeleteRangeRequest.create({ key }), who));
    throw error;
  }
  const still = await member.kv.range(RangeRequest.create({ key }), who);
  if (still.payloads.length === 0) throw etcdError("LockSessionExpired");
  return v3lockpb.LockResponse.create({ header: member.header(still.revision), key });
}

/** v3lockpb.Lock/Unlock: deletes the key that Lock returned. */
export async function unlock(
  member: Member,
  request: v3lockpb.UnlockRequest,
  caller: Pick<Caller, "who" | "recordWrite">,
): Promise<v3lockpb.UnlockResponse> {
  if (request.key.length === 0) throw etcdError("EmptyKey");
  const deletion = DeleteRangeRequest.create({ key: request.key });
  const deleted = recorded(caller, await member.kv.deleteRange(deletion, caller.who));
  return v3lockpb.UnlockResponse.create({ header: member.header(deleted.revision) });
}

function firstKeyValue(result: RangeResult) {
  const first = result.payloads[0];
  return first === undefined ? undefined : decodePayload(first);
}
