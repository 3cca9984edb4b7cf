import { etcdError } from "../../platform/base/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import { etcdserverpb, v3lockpb } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { identify } from "./call-credentials.ts";
import { reportWrite } from "./call-writes.ts";
import { candidateKey, waitForTurn } from "./candidates.ts";

const { DeleteRangeRequest } = etcdserverpb;

/**
 * v3lockpb.Lock/Lock: waits until this lease's key is the oldest under the name. Without a lease, one of 60 s is
 * created that nobody renews. The key is deleted once all its calls have failed.
 */
export async function lock(
  member: Member,
  request: v3lockpb.LockRequest,
  call: ServerCall,
): Promise<v3lockpb.LockResponse> {
  const identity = identify(member, call);
  const lease = await member.leases.forSession(request.lease, identity);
  const key = candidateKey(request.name, lease);
  const turn = await waitForTurn(member, { name: request.name, key, lease, call, identity });
  if (turn === undefined) throw etcdError("LockSessionExpired");
  return v3lockpb.LockResponse.create({ header: member.header(turn.oldestAt), key });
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
