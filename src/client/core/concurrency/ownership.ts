import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { type CallOptions, prefixRange } from "../../light/index.ts";
import type { Session } from "./session.ts";

const { Txn } = services["etcdserverpb.KV"];
const {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  TxnRequest,
} = etcdserverpb;

export type CancelOptions = Pick<CallOptions, "signal" | "failsOnStall">;

/** The part of a session that a `QueueSlot` needs. */
export type Holder = Pick<Session, "client" | "leaseId">;

/**
 * A session's key in a queue: there is one per session and queue. After a failed attempt, its deletion may still
 * commit at any time, so the next attempt needs a new session.
 */
export interface QueueSlot {
  readonly session: Holder;
  /** `<name>/` */
  readonly prefix: Buffer;
  /** `<name>/<lease in hexadecimal>` */
  readonly key: Buffer;
}

export function createQueueSlot(session: Holder, name: string): QueueSlot {
  const prefix = Buffer.from(`${name}/`);
  const lease = session.leaseId.toString(16);
  return { session, prefix, key: Buffer.concat([prefix, Buffer.from(lease)]) };
}

function wasCreatedAt(key: Buffer, revision: number): etcdserverpb.Compare {
  return Compare.create({
    result: CompareResult.EQUAL,
    target: CompareTarget.CREATE,
    key,
    createRevision: BigInt(revision),
  });
}

/** The oldest key under the prefix: its session is the owner. */
export function oldestUnder(prefix: Buffer): etcdserverpb.RangeRequest {
  return RangeRequest.create({
    ...prefixRange(prefix),
    limit: 1n,
    sortOrder: SortOrder.ASCEND,
    sortTarget: SortTarget.CREATE,
  });
}

interface Claim {
  readonly header: etcdserverpb.ResponseHeader | undefined;
  /** Create revision of the key, whether new or existing. */
  readonly revision: number;
  /** The key's value, if the key already existed. */
  readonly value: Buffer | undefined;
  /** The create revision of the oldest key under the prefix, read after the session's key was created. */
  readonly oldestRevision: number | undefined;
}

/** Creates the session's key unless it exists, and returns the owner. @throws {ClientError} */
export async function claim(
  { session, prefix, key }: QueueSlot,
  value: Buffer,
  options: CancelOptions,
): Promise<Claim> {
  const requestPut = PutRequest.create({ key, value, lease: session.leaseId });
  const oldest = RequestOp.create({ requestRange: oldestUnder(prefix) });
  const request = TxnRequest.create({
    compare: [wasCreatedAt(key, 0)],
    success: [RequestOp.create({ requestPut }), oldest],
    failure: [RequestOp.create({ requestRange: RangeRequest.create({ key }) }), oldest],
  });
  const { header, succeeded, responses } = await session.client.unary(Txn, request, options);
  const own = succeeded ? undefined : responses[0]?.responseRange?.kvs[0];
  return {
    header,
    revision: own?.createRevision ?? header?.revision ?? 0,
    value: own?.value,
    oldestRevision: responses[1]?.responseRange?.kvs[0]?.createRevision,
  };
}

/** Runs `operation` if the session's key is still the one created at `revision`. @throws {ClientError} */
export function ifOwner(
  { session, key, revision }: QueueSlot & { readonly revision: number },
  operation: etcdserverpb.RequestOp,
  time: CallOptions = {},
): Promise<etcdserverpb.TxnResponse> {
  const request = TxnRequest.create({ compare: [wasCreatedAt(key, revision)], success: [operation] });
  return session.client.unary(Txn, request, time);
}

export function deletion(key: Buffer): etcdserverpb.RequestOp {
  return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
}

export function replacement(key: Buffer, value: Buffer, lease: bigint): etcdserverpb.RequestOp {
  return RequestOp.create({ requestPut: PutRequest.create({ key, value, lease }) });
}
