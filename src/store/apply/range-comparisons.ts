// The comparisons of ranges in a committed transaction. Every member must evaluate them, and all later writes wait for
// that. A request of a few kilobytes can compare the same large range a hundred times, so once the comparisons have
// become costly, the remaining ones share one pass over the key space. They all see the state before the transaction,
// so the order in which they are evaluated does not change their results.
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { type Key, openEnd } from "../mvcc/index.ts";
import { compareInSteps, holds, holdsForNone } from "./compare.ts";
import { compareKeys, sortInSteps } from "./item-steps.ts";
import type { KeyTxn } from "./key-txn.ts";
import { decodePayload, keyRangeQuery } from "./range.ts";
import type { Steps } from "./steps.ts";
import { allTxns } from "./txn-tree.ts";

type Compare = etcdserverpb.Compare;
type Scanner = Pick<KeyTxn, "scan">;

/** Until they have read this much, comparisons are evaluated singly, so those that are never reached cost nothing. */
const singleBytesMax = 1024 * 1024;
/** The shared pass pauses after it has tested key-values this many times. */
const stepTests = 16_384;

export class RangeComparisons {
  readonly #txn: Scanner;
  readonly #request: etcdserverpb.TxnRequest;
  readonly #results = new Map<Compare, boolean>();
  #readBytes = 0;

  constructor(txn: Scanner, request: etcdserverpb.TxnRequest) {
    this.#txn = txn;
    this.#request = request;
  }

  /** @param compare - a comparison with a range end, from the request or one of its nested transactions */
  *evaluate(compare: Compare): Steps<boolean> {
    const results = this.#results;
    if (this.#readBytes <= singleBytesMax) results.set(compare, yield* this.#compareSingly(compare));
    else if (!results.has(compare)) {
      const all = allTxns(this.#request).flatMap((txn) => txn.compare);
      const rest = all.filter((other) => other.rangeEnd.length > 0 && !results.has(other));
      for (const [other, result] of yield* compareInOnePass(rest, this.#txn)) results.set(other, result);
    }
    return results.get(compare)!;
  }

  #compareSingly(compare: Compare): Steps<boolean> {
    return compareInSteps(compare, {
      scan: (query, visit) =>
        this.#txn.scan(query, (payloads) => {
          for (const { start, end } of payloads) this.#readBytes += end - start;
          return visit(payloads);
        }),
    });
  }
}

/** A key at which the range of a comparison begins or ends. */
interface Boundary {
  readonly key: Key;
  readonly compare: Compare;
  readonly isStart: boolean;
}

interface Pass {
  readonly txn: Scanner;
  /** The comparisons that cover the current keys, and have held for all earlier ones. */
  readonly active: Set<Compare>;
  readonly results: Map<Compare, boolean>;
}

/** Evaluates comparisons of ranges, and reads each key-value at most once. */
export function* compareInOnePass(compares: readonly Compare[], txn: Scanner): Steps<ReadonlyMap<Compare, boolean>> {
  const results = new Map(compares.map((compare) => [compare, holdsForNone(compare)]));
  const active = new Set<Compare>();
  const boundaries = yield* sortInSteps(compares.flatMap(listBoundaries), compareKeys);
  for (const [at, { key, compare, isStart }] of boundaries.entries()) {
    if (isStart) active.add(compare);
    else active.delete(compare);
    const end = boundaries[at + 1]?.key;
    // An interval that ends at "\0" is skipped. It contains no keys, but a query would treat that end as unbounded.
    if (end !== key && end !== openEnd) yield* testKeys({ key, end: end ?? openEnd }, { txn, active, results });
  }
  return results;
}

function listBoundaries(compare: Compare): Boundary[] {
  const { key, end } = keyRangeQuery(compare);
  const start = { key, compare, isStart: true };
  if (end === openEnd) return [start];
  return key < end ? [start, { key: end, compare, isStart: false }] : [];
}

/** Tests the key-values between two neighbouring boundaries. */
function* testKeys({ key, end }: { key: Key; readonly end: Key }, { txn, active, results }: Pass): Steps<void> {
  while (active.size > 0) {
    const limit = Math.ceil(stepTests / active.size);
    let count = 0;
    yield* txn.scan({ key, end, limit, revision: 0, countOnly: false }, (payloads) => {
      if (payloads.length === 0) return true;
      const keyValues = payloads.map(decodePayload);
      for (const compare of active) {
        const isHolding = keyValues.every((keyValue) => holds(compare, keyValue));
        results.set(compare, isHolding);
        if (!isHolding) active.delete(compare);
      }
      count += keyValues.length;
      key = `${keyValues.at(-1)!.key.toString("latin1")}\0`;
      return active.size > 0;
    });
    yield;
    if (count < limit) return;
  }
}
