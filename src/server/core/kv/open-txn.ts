import type { Clock } from "../../../platform/base/index.ts";
import {
  checkRevisions,
  comparedKeys,
  compareInSlices,
  comparisonsHold,
  keyRangeQuery,
} from "../../../store/apply/index.ts";
import type { Cursor, Missing, Store } from "../../../store/mvcc/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { OpenRange, sliceRecordsMax } from "./open-range.ts";

type Compare = etcdserverpb.Compare;

interface Choice {
  readonly succeeded: boolean;
  readonly ranges: readonly OpenRange[];
}

/** A transaction with only ranges, all at the revision when it was opened. */
export interface OpenTxn {
  readonly revision: number;
  /** Number of key-values that are still to be read, at most. */
  readonly pairs: number;
  /** @throws {EtcdError | CompactedError | FutureRevisionError} */
  choose(clock: Clock): Choice | Promise<Choice>;
  /** May be called while a read is in progress. */
  close(): void;
}

/**
 * Synchronous, so that comparisons and ranges see the same state. "missing": pages that the comparisons read must be
 * loaded first.
 * @throws {EtcdError | CompactedError | FutureRevisionError}
 */
export function openTxn(store: Store, request: etcdserverpb.TxnRequest): OpenTxn | Missing {
  const compared = request.compare.reduce((sum, compare) => sum + comparedKeys(store, compare), 0);
  if (compared > sliceRecordsMax) return new LongTxn(store, request, compared);
  const succeeded = comparisonsHold(store, request.compare);
  if (typeof succeeded === "object") return succeeded;
  const branch = new Branch(store, succeeded ? request.success : request.failure);
  const choice = { succeeded, ranges: branch.ranges };
  return { revision: store.currentRevision, pairs: branch.pairs, choose: () => choice, close: () => branch.close() };
}

class Branch {
  readonly #ranges: OpenRange[] = [];
  readonly #error: unknown;

  constructor(store: Store, operations: readonly etcdserverpb.RequestOp[]) {
    const requests = operations.map(({ requestRange }) => requestRange!);
    try {
      checkRevisions(store, requests);
      for (const request of requests) this.#ranges.push(new OpenRange(store, request));
    } catch (error) {
      this.close();
      this.#error = error;
    }
  }

  /** @throws the error of a range that cannot be read */
  get ranges(): readonly OpenRange[] {
    if (this.#error !== undefined) throw this.#error;
    return this.#ranges;
  }

  get pairs(): number {
    return this.#ranges.reduce((sum, range) => sum + range.pairs, 0);
  }

  close(): void {
    for (const range of this.#ranges) range.close();
  }
}

/**
 * Compares more keys than one event loop tick has time for. The state changes meanwhile, so both branches are opened
 * first.
 */
class LongTxn implements OpenTxn {
  readonly revision: number;
  readonly pairs: number;
  readonly #comparisons: readonly { readonly compare: Compare; readonly cursor: Cursor }[];
  readonly #success: Branch;
  readonly #failure: Branch;

  constructor(store: Store, { compare: compares, success, failure }: etcdserverpb.TxnRequest, compared: number) {
    this.revision = store.currentRevision;
    this.#comparisons = compares.map((compare) => ({ compare, cursor: store.cursor(keyRangeQuery(compare)) }));
    this.#success = new Branch(store, success);
    this.#failure = new Branch(store, failure);
    this.pairs = compared + Math.max(this.#success.pairs, this.#failure.pairs);
  }

  async choose(clock: Clock): Promise<Choice> {
    const succeeded = await this.#compare(clock);
    return { succeeded, ranges: (succeeded ? this.#success : this.#failure).ranges };
  }

  async #compare(clock: Clock): Promise<boolean> {
    for (const { compare, cursor } of this.#comparisons) {
      const nextSlice = async () => {
        await clock.yield();
        return cursor.next(sliceRecordsMax);
      };
      if (!(await compareInSlices(compare, nextSlice))) return false;
    }
    return true;
  }

  close(): void {
    for (const { cursor } of this.#comparisons) cursor.close();
    this.#success.close();
    this.#failure.close();
  }
}
