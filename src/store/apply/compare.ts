// The comparisons of a transaction. A comparison is true if it is true for every key in its range. A missing key
// compares as all zeros, except that a comparison of its value is always false.
import { etcdError } from "../../platform/base/index.ts";
import { etcdserverpb, mvccpb } from "../../wire/protobuf/index.ts";
import type { FoundRange, Payload, Store } from "../mvcc/index.ts";
import type { KeyTxn } from "./key-txn.ts";
import { decodePayload, keyRangeQuery } from "./range.ts";
import { ReadBudget } from "./read-budget.ts";
import type { KeySpace } from "./replicated-state.ts";
import type { Steps } from "./steps.ts";
import { allTxns } from "./txn-tree.ts";

type Compare = etcdserverpb.Compare;
const { CompareResult, CompareTarget } = etcdserverpb;

/** Evaluates a comparison of one key's revisions or version from the index. Returns undefined for other comparisons. */
export function compareInIndex(compare: Compare, txn: Pick<KeyTxn, "state">): boolean | undefined {
  const { target } = compare;
  const needsPage = target === CompareTarget.VALUE || target === CompareTarget.LEASE;
  if (needsPage || compare.rangeEnd.length > 0) return undefined;
  return holds(compare, mvccpb.KeyValue.create(txn.state(compare.key.toString("latin1"))));
}

export function* compareInSteps(compare: Compare, txn: Pick<KeyTxn, "scan">): Steps<boolean> {
  let isAny = false;
  let isHolding = true;
  yield* txn.scan(keyRangeQuery(compare), (payloads) => {
    isAny ||= payloads.length > 0;
    isHolding = holdsForAll(compare, payloads);
    return isHolding;
  });
  return isAny ? isHolding : holdsForNone(compare);
}

/** The number of keys that a comparison reads at most. */
function comparedKeys(store: Store, compare: Compare): number {
  if (compare.rangeEnd.length === 0) return 1;
  // Counting does not need pages.
  return (store.range({ ...keyRangeQuery(compare), countOnly: true }) as FoundRange).count;
}

/**
 * Every member must evaluate the comparisons of a committed transaction, however long that takes. So their size is
 * limited before it is proposed.
 * @throws {EtcdError} ResponseTooLarge
 */
export function checkComparedKeys(
  { store, readLimits }: Pick<KeySpace, "store" | "readLimits">,
  request: etcdserverpb.TxnRequest,
): void {
  const budget = new ReadBudget(store, readLimits);
  for (const txn of allTxns(request)) {
    for (const compare of txn.compare) {
      budget.scan(comparedKeys(store, compare));
      if (budget.isExceeded) throw etcdError("ResponseTooLarge");
    }
  }
}

function holdsForAll(compare: Compare, payloads: readonly Payload[]): boolean {
  return payloads.every((payload) => holds(compare, decodePayload(payload)));
}

export function holdsForNone(compare: Compare): boolean {
  return compare.target !== CompareTarget.VALUE && holds(compare, absent);
}

const absent = mvccpb.KeyValue.create();

export function holds(compare: Compare, pair: mvccpb.KeyValue): boolean {
  const order = compareWithTarget(compare, pair);
  switch (compare.result) {
    case CompareResult.EQUAL:
      return order === 0;
    case CompareResult.NOT_EQUAL:
      return order !== 0;
    case CompareResult.GREATER:
      return order > 0;
    case CompareResult.LESS:
      return order < 0;
    default:
      return true; // as in etcd: an unknown operator is true
  }
}

function compareWithTarget(compare: Compare, pair: mvccpb.KeyValue): number {
  switch (compare.target) {
    case CompareTarget.VALUE:
      return Buffer.compare(pair.value, compare.value ?? emptyValue);
    case CompareTarget.VERSION:
      return order(pair.version, compare.version ?? 0n);
    case CompareTarget.CREATE:
      return order(pair.createRevision, compare.createRevision ?? 0n);
    case CompareTarget.MOD:
      return order(pair.modRevision, compare.modRevision ?? 0n);
    case CompareTarget.LEASE:
      return order(pair.lease, compare.lease ?? 0n);
    default:
      return 0; // as etcd: an unknown target compares as equal
  }
}

const emptyValue = Buffer.alloc(0);

function order(have: number | bigint, want: bigint): number {
  return have < want ? -1 : have > want ? 1 : 0;
}
