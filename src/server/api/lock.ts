import { etcdError } from "../../platform/base/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import { etcdserverpb, v3lockpb } from "../../wire/protobuf/index.ts";
import type { Member, RangeResult } from "../core/index.ts";
import { identify } from "./call-credentials.ts";
import { reportWrite } from "./call-writes.ts";
import {
  candidateKey,
  enterQueue,
  findAdopted,
  firstKeyValue,
  oldestCandidate,
  putOperation,
  waitForTurn,
} from "./candidates.ts";

const { DeleteRangeRequest, PutRequest, RequestOp } = etcdserverpb;
const noValue = Buffer.alloc(0);

/**
 * v3lockpb.Lock/Lock: waits until this lease's key is the oldest under the name. Without a lease, one of 60 s is
 * created that nobody renews. A call that ends while it waits deletes its key, unless another call shares it.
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
    enterQueue(key, {
      create: putOperation(key, { value: noValue, lease }),
      rewrite: RequestOp.create({ requestPut: PutRequest.create({ key, ignoreValue: true, ignoreLease: true }) }),
      reads: [owner],
    }),
    identity,
  );
  reportWrite(call, entered);
  const revision = findAdopted(entered)?.createRevision ?? entered.revision;
  const holder = firstKeyValue(entered.responses.at(-1) as RangeResult);
  if (holder === undefined || holder.createRevision === revision) {
    return v3lockpb.LockResponse.create({ header: member.header(entered.revision), key });
  }
  const heldAt = await waitForTurn(member, { name: request.name, key, revision, call, identity });
  if (heldAt === undefined) throw etcdError("LockSessionExpired");
  return v3lockpb.LockResponse.create({ header: member.header(heldAt), key });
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
