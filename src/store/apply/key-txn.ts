import { assert, etcdError } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import {
  continueAt,
  type FoundRange,
  type KeyState,
  type Payload,
  type RangeQuery,
  singleKey,
  type WriteTxn,
} from "../mvcc/index.ts";
import { DeferredReads, sizeOfField } from "./deferred-reads.ts";
import { decodePayload, keyRangeQuery, rangeQuery, shapeRange } from "./range.ts";
import { ReadBudget } from "./read-budget.ts";
import type { KeySpace } from "./replicated-state.ts";
import type { DeleteRangeResult, OperationResult, PutResult, RangeResult } from "./results.ts";
import { type Steps, whenLoaded } from "./steps.ts";

type PutRequest = etcdserverpb.PutRequest;

/** Copying this much of a value is as much work as touching a key. */
const valueBytesPerKey = 2048;

/** A range without options. */
const plainRange = etcdserverpb.RangeRequest.create();

/** Whether a client of this member waits for the response to an entry. */
export interface ClientPresence {
  readonly hasClient: boolean;
}

/** Runs `operations` as one revision. @throws {EtcdError} also AppliedWithoutResponse, after everything was written */
export function* inKeyTxn<Result>(
  space: KeySpace,
  { hasClient }: ClientPresence,
  operations: (txn: KeyTxn) => Steps<Result>,
): Steps<Result> {
  const budget = hasClient ? new ReadBudget(space.store, space.readLimits) : undefined;
  const write = space.store.write();
  const txn = new KeyTxn(space, { write, budget });
  let result: Result;
  try {
    result = yield* operations(txn);
  } catch (error) {
    // An error after a write is a bug. The transaction then stays open, so that nobody sees its partial writes.
    if (write.revision === space.store.currentRevision) write.end();
    throw error;
  }
  const createdRevision = write.revision > space.store.currentRevision ? write.revision : undefined;
  write.end();
  const reads = txn.deferredReads;
  if (budget?.isExceeded) {
    reads?.held.release();
    throw etcdError("AppliedWithoutResponse", { createdRevision });
  }
  return reads === undefined
    ? result
    : Object.assign(result as OperationResult & Result, { deferred: { reads, createdRevision } });
}

/**
 * Runs the key-value operations of one raft entry. Reads for the response run only if a client of this member is
 * waiting and its read budget is not exceeded, so the writes must never depend on them. Reads beyond `directBytes` are
 * deferred until the entry has been applied.
 */
export class KeyTxn {
  readonly #space: KeySpace;
  readonly #write: WriteTxn;
  readonly #budget: ReadBudget | undefined;
  /** The number of keys touched since `isDue` last returned true. */
  #work = 0;
  /** The number of bytes that may still be read for the response before further reads are deferred. */
  #directBytes: number;
  deferredReads: DeferredReads | undefined;

  constructor(
    space: KeySpace,
    { write, budget }: { readonly write: WriteTxn; readonly budget: ReadBudget | undefined },
  ) {
    this.#space = space;
    this.#write = write;
    this.#budget = budget;
    this.#directBytes = space.readLimits.directBytes;
  }

  get revision(): number {
    return this.#write.revision;
  }

  get #isResponding(): boolean {
    return this.#budget !== undefined && !this.#budget.isExceeded;
  }

  /** Counts work. True if it is time to yield. */
  isDue(keys: number): boolean {
    this.#work += keys;
    if (this.#work < this.#space.stepKeys) return false;
    this.#work = 0;
    return true;
  }

  state(key: string): KeyState | undefined {
    return this.#write.state(key);
  }

  /** Passes the range's key-values to `visit` in its order, in steps, until it returns false. */
  *scan(query: RangeQuery, visit: (payloads: readonly Payload[]) => boolean): Steps<void> {
    if (query.end === singleKey) {
      visit((yield* whenLoaded(() => this.#write.range(query))).payloads);
      return;
    }
    let left = query.limit > 0 ? query.limit : Number.POSITIVE_INFINITY;
    for (let rest = query; ;) {
      const keysMax = Math.min(this.#space.stepKeys, left);
      const { payloads, nextKey } = yield* whenLoaded(() => this.#write.rangeStep(rest, keysMax));
      left -= payloads.length;
      if (!visit(payloads) || nextKey === undefined || left === 0) {
        if (this.isDue(payloads.length)) yield;
        return;
      }
      rest = continueAt(rest, nextKey);
      yield;
    }
  }

  /** @returns undefined if no response will be sent */
  *range(request: etcdserverpb.RangeRequest): Steps<RangeResult | undefined> {
    const budget = this.#budget;
    if (budget === undefined || budget.isExceeded) return undefined;
    this.#space.metrics.etcd_mvcc_range_total.inc();
    const query = rangeQuery(request);
    const payloads = query.countOnly ? [] : yield* this.#readDirect(query);
    const isCut = payloads === undefined || query.countOnly || (query.limit > 0 && payloads.length === query.limit);
    const count = isCut ? yield* this.#count(query) : payloads.length;
    const result = shapeRange(request, { kind: "found", revision: this.revision, count, payloads: payloads ?? [] });
    budget.scan(payloads?.length ?? 0);
    this.#respond(result.payloads);
    if (payloads === undefined) this.#defer({ request, query, fill: (selection) => Object.assign(result, selection) });
    return result;
  }

  /** @returns undefined if the read must be deferred */
  *#readDirect(query: RangeQuery): Steps<readonly Payload[] | undefined> {
    if (this.#directBytes <= 0) return undefined;
    const payloads: Payload[] = [];
    yield* this.scan(query, (step) => {
      payloads.push(...step);
      this.#directBytes -= sizeOfField(step);
      return this.#directBytes > 0;
    });
    return this.#directBytes > 0 ? payloads : undefined;
  }

  #respond(payloads: readonly Payload[]): void {
    this.#budget?.respond(payloads.length, sizeOfField(payloads));
  }

  /** Schedules a read for after the entry. It will not see the writes that the transaction makes from now on. */
  #defer(range: Parameters<DeferredReads["add"]>[0]): void {
    const { store } = this.#space;
    const { query } = range;
    this.deferredReads ??= new DeferredReads(store.hold(store.currentRevision), this.#budget);
    if (query.revision > 0) this.deferredReads.held.include(query.revision);
    this.deferredReads.add(query.revision > 0 ? range : { ...range, query: { ...query, ...this.#write.moment } });
  }

  /** Counting needs no pages. At a past revision it examines each key that has changed since. */
  *#count(query: RangeQuery): Steps<number> {
    const { count } = this.#write.range({ ...query, countOnly: true }) as FoundRange;
    if (query.revision > 0) {
      this.#budget?.scan(count);
      yield;
    }
    return count;
  }

  /** The key must exist if the request sets ignore_value or ignore_lease. */
  *put(request: PutRequest): Steps<PutResult> {
    const key = request.key.toString("latin1");
    const query = { key, end: singleKey, revision: 0, limit: 0, countOnly: false };
    let { value, lease } = request;
    if (needsExisting(request)) {
      const [payload] = (yield* whenLoaded(() => this.#write.range(query))).payloads;
      assert(payload !== undefined, "puts are checked before anything is written");
      const existing = decodePayload(payload);
      this.#work += Math.floor(existing.value.length / valueBytesPerKey);
      if (request.ignoreValue) value = existing.value;
      if (request.ignoreLease) lease = existing.lease;
    }
    const result = { kind: "put" as const, revision: 0, previous: undefined as Payload | undefined };
    if (request.prevKv) {
      yield* this.#readPrevious(query, ({ payloads, stored }) =>
        Object.assign(result, { previous: payloads[0] }, stored && { stored }),
      );
    }
    writePut(this.#space, this.#write, { key, value, lease });
    result.revision = this.revision;
    return result;
  }

  /** Calls `fill` with the range's current key-values, now or after the entry, unless no response will be sent. */
  *#readPrevious(query: RangeQuery, fill: (found: Pick<RangeResult, "payloads" | "stored">) => void): Steps<void> {
    if (!this.#isResponding) return;
    const payloads = yield* this.#readDirect(query);
    if (payloads === undefined) {
      this.#defer({ request: plainRange, query, fill });
      return;
    }
    this.#respond(payloads);
    fill({ payloads });
  }

  *deleteRange(request: etcdserverpb.DeleteRangeRequest): Steps<DeleteRangeResult> {
    const { lessor, metrics, stepKeys } = this.#space;
    const range = keyRangeQuery(request);
    const result = { kind: "deleteRange" as const, revision: 0, deleted: 0, previous: [] as readonly Payload[] };
    metrics.etcd_mvcc_delete_total.inc();
    if (request.prevKv) {
      yield* this.#readPrevious(range, ({ payloads, stored }) =>
        Object.assign(result, { previous: payloads }, stored && { stored }),
      );
    }
    for (let { key } = range; ;) {
      const { keys, next } = this.#write.deleteRange(key, range.end, stepKeys);
      for (const gone of keys) lessor.detach(gone);
      result.deleted += keys.length;
      if (next === undefined) {
        this.#work += keys.length;
        result.revision = this.revision;
        return result;
      }
      key = next;
      yield;
    }
  }

  /**
   * Deletes the keys of a revoked lease in order, and returns the new revision. The lessor's iterator detaches them.
   */
  *deleteKeys(keys: Iterable<string>): Steps<number> {
    let deleted = 0;
    for (const key of keys) {
      if (deleted > 0 && deleted % this.#space.stepKeys === 0) yield;
      this.#write.deleteRange(key, singleKey);
      deleted++;
    }
    return this.revision;
  }
}

export function writePut(
  { lessor, metrics }: KeySpace,
  write: WriteTxn,
  { key, value, lease }: { readonly key: string; readonly value: Buffer; readonly lease: bigint },
): void {
  write.put(key, value, lease);
  metrics.etcd_mvcc_put_total.inc();
  metrics.etcd_debugging_mvcc_total_put_size_in_bytes.inc(key.length + value.length);
  lessor.attach(lease, key);
}

export function needsExisting(request: PutRequest): boolean {
  return request.ignoreValue || request.ignoreLease;
}
