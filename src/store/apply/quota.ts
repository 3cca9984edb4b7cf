import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { allTxns } from "./txn-tree.ts";

/** etcd's default quota: `--quota-backend-bytes 0`. */
export const quotaDefaultBytes = 2 * 1024 * 1024 * 1024;
/** Estimated overhead of a key-value. */
const keyValueOverheadBytes = 256;
export const leaseCostBytes = 64;

/** Enforces `--quota-backend-bytes`. A setting of 0 selects the default, and a negative one disables the quota. */
export class Quota {
  readonly limitBytes: number;
  readonly #sizeBytes: () => number;

  constructor(settingBytes: number, sizeBytes: () => number) {
    this.limitBytes = settingBytes === 0 ? quotaDefaultBytes : settingBytes;
    this.#sizeBytes = sizeBytes;
  }

  /** Requests that add nothing always have room: deleting and compacting must work on a full store. */
  hasRoomFor(costBytes: number): boolean {
    if (this.limitBytes < 0 || costBytes === 0) return true;
    return this.#sizeBytes() + costBytes < this.limitBytes;
  }
}

export function costOfPut(request: etcdserverpb.PutRequest): number {
  return keyValueOverheadBytes + request.key.length + request.value.length;
}

/** The cost of the more expensive branch, including nested transactions. */
export function costOfTxn(request: etcdserverpb.TxnRequest): number {
  const txns = allTxns(request);
  if (txns.length === 1) return costOfLevel(request, noCosts);
  const costs = new Map<etcdserverpb.TxnRequest, number>();
  for (const txn of txns.toReversed()) costs.set(txn, costOfLevel(txn, costs));
  return costs.get(request)!;
}

type NestedCosts = ReadonlyMap<etcdserverpb.TxnRequest, number>;
const noCosts: NestedCosts = new Map();

function costOfLevel({ success, failure }: etcdserverpb.TxnRequest, nested: NestedCosts): number {
  return Math.max(costOfBranch(success, nested), costOfBranch(failure, nested));
}

function costOfBranch(operations: readonly etcdserverpb.RequestOp[], nestedCosts: NestedCosts): number {
  let cost = 0;
  for (const { requestPut, requestTxn } of operations) {
    if (requestPut !== undefined) cost += costOfPut(requestPut);
    if (requestTxn !== undefined) cost += nestedCosts.get(requestTxn)!;
  }
  return cost;
}

/**
 * Whether all puts are in nested transactions. Upstream 3.4 does not count those, and applies them while NOSPACE is
 * raised.
 */
export function hasOnlyNestedPuts({ success, failure }: etcdserverpb.TxnRequest): boolean {
  return [...success, ...failure].every(({ requestPut }) => requestPut === undefined);
}
