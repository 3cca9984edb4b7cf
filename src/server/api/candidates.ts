import { prefixEnd } from "../../platform/base/index.ts";
import { etcdserverpb, type mvccpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member } from "../core/index.ts";
import { onChangesFor } from "./call-changes.ts";
import { type Caller, onCancelled } from "./method.ts";

// Locks and elections work alike: each candidate puts a key, named after its lease, under a common prefix. The oldest
// key (smallest create revision) wins, and the others wait until the keys before theirs are deleted (etcd:
// concurrency).

const { RangeRequest, RequestOp, PutRequest, Compare } = etcdserverpb;
const { CompareResult, CompareTarget, SortOrder, SortTarget } = etcdserverpb;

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

export function getOperation(key: Buffer): etcdserverpb.RequestOp {
  return RequestOp.create({ requestRange: RangeRequest.create({ key }) });
}

export function putOperation(
  key: Buffer,
  { value, lease }: { readonly value: Buffer; readonly lease: bigint },
): etcdserverpb.RequestOp {
  return RequestOp.create({ requestPut: PutRequest.create({ key, value, lease }) });
}

/** True if the key was created at `revision`; 0 stands for a missing key. */
export function createdAt(key: Buffer, revision: number): etcdserverpb.Compare {
  return Compare.create({
    result: CompareResult.EQUAL,
    target: CompareTarget.CREATE,
    key,
    createRevision: BigInt(revision),
  });
}

/** Resolves when no candidate older than `revision` is left; rejects if the call ends first. */
export async function waitForPredecessors(
  member: Member,
  { name, revision, caller }: { readonly name: Buffer; readonly revision: number; readonly caller: Caller },
): Promise<void> {
  for (;;) {
    const predecessor = await findPredecessor(member, { name, revision, caller });
    if (predecessor === undefined) return;
    await waitForDelete(member, { ...predecessor, caller });
  }
}

/** It has no views of the store's pages, which a long wait would keep in memory. */
interface Predecessor {
  readonly key: string;
  readonly createRevision: mvccpb.KeyValue["createRevision"];
}

async function findPredecessor(
  member: Member,
  { name, revision, caller }: { readonly name: Buffer; readonly revision: number; readonly caller: Caller },
): Promise<Predecessor | undefined> {
  const request = RangeRequest.create({
    ...oldestCandidate(name),
    sortOrder: SortOrder.DESCEND,
    maxCreateRevision: BigInt(revision - 1),
    keysOnly: true,
  });
  const [last] = (await member.kv.range(request, caller.who)).payloads;
  if (last === undefined) return undefined;
  const { key, createRevision } = decodePayload(last);
  return { key: key.toString("latin1"), createRevision };
}

/** Resolves when this key is deleted or recreated. */
async function waitForDelete(
  member: Member,
  { key, createRevision, caller }: Predecessor & { readonly caller: Caller },
): Promise<void> {
  const isGone = (): boolean => {
    const state = member.kv.keyState(key);
    return state !== "changing" && state?.createRevision !== createRevision;
  };
  if (isGone()) return;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const stopListening = onChangesFor({ kv: member.kv, caller }, (_revision, written) => {
    const isListed = written !== undefined && written.span === undefined;
    const mayBeGone = !isListed || written.changes.some((change) => change.key === key);
    if (mayBeGone && isGone()) resolve();
  });
  // Rejects at once if the call is already cancelled.
  const stopWaiting = onCancelled(caller, reject);
  try {
    await promise;
  } finally {
    stopListening();
    stopWaiting();
  }
}
