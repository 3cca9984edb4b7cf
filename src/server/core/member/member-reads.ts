import { type Clock, etcdError } from "../../../platform/base/index.ts";
import type { Metrics } from "../../../platform/host/index.ts";
import {
  clientError,
  permissionForRange,
  permissionsForTxn,
  type RangeResult,
  rangeQuery,
  type TxnResult,
} from "../../../store/apply/index.ts";
import type { Identity, RequiredPermission } from "../../../store/auth/index.ts";
import type { Found } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import { LargeReads, type ReadClient } from "../kv/large-reads.ts";
import { RangeParts } from "../kv/range-parts.ts";
import { readRange } from "../kv/read.ts";
import { readTxn } from "../kv/read-txn.ts";
import { RequestTimer, RequestTimers } from "../kv/request-timer.ts";
import type { LiveState } from "../state-machine/live-state.ts";

interface MemberReadsDeps {
  readonly state: LiveState;
  readonly barrier: ReadBarrier;
  readonly clock: Clock;
  readonly metrics: Pick<Metrics, "stages">;
}

/** The requests for keys that need no log entry. */
export class MemberReads {
  readonly #deps: MemberReadsDeps;
  readonly large: LargeReads;
  readonly #timers: Readonly<Record<"range" | "readonlyTxn" | "storeRead", RequestTimer>>;

  constructor(deps: MemberReadsDeps) {
    this.#deps = deps;
    const { state, clock } = deps;
    const { metrics } = state;
    const timers = new RequestTimers(clock, metrics);
    this.#timers = {
      range: timers.find("range"),
      readonlyTxn: timers.find("readonlyTxn"),
      storeRead: new RequestTimer(clock, (success) => metrics.etcd_server_range_duration_seconds.labels(success)),
    };
    this.large = new LargeReads(clock);
  }

  /** Returns synchronously if possible, and returns a promise only if it must wait. */
  range(
    request: etcdserverpb.RangeRequest,
    who: Identity,
    client: ReadClient | undefined,
  ): RangeResult | Promise<RangeResult> {
    const { barrier, clock } = this.#deps;
    const startedMs = clock.monotonicMs();
    const timer = this.#timers.range;
    const read = () => timer.measure(startedMs, () => this.#rangeNow(request, who, client));
    const ready = request.serializable ? undefined : barrier.wait();
    if (ready === undefined) return read();
    return ready.then(read, (error: unknown) => {
      timer.failed(startedMs);
      throw error;
    });
  }

  #rangeNow(
    request: etcdserverpb.RangeRequest,
    who: Identity,
    client: ReadClient | undefined,
  ): RangeResult | Promise<RangeResult> {
    if (!this.#deps.state.auth.isEnabled) return this.#read(request, client);
    return this.#readFor(who, [permissionForRange(request)], () => this.#read(request, client));
  }

  /**
   * Checks the caller's permissions, then reads. Fails if the auth revision has changed by the time the result is
   * ready.
   */
  #readFor<Result>(
    who: Identity,
    needs: readonly RequiredPermission[],
    read: () => Result | Promise<Result>,
  ): Result | Promise<Result> {
    const { state } = this.#deps;
    const { revision } = who;
    for (const need of needs) state.auth.check(who, need);
    const isCurrent = (result: Result): Result => {
      if (revision !== state.auth.revision) throw etcdError("AuthOldRevision");
      return result;
    };
    const result = read();
    return result instanceof Promise ? result.then(isCurrent) : isCurrent(result);
  }

  #read(request: etcdserverpb.RangeRequest, client: ReadClient | undefined): RangeResult | Promise<RangeResult> {
    const { state, clock } = this.#deps;
    state.metrics.etcd_mvcc_range_total.inc();
    try {
      const deps = { store: state.store, largeReads: this.large, client };
      const result = this.#timers.storeRead.measure(clock.monotonicMs(), () => readRange(deps, request));
      return result instanceof Promise ? this.#timedRead(result).catch(rethrowForClient) : result;
    } catch (error) {
      throw clientError(error);
    }
  }

  /** An asynchronous read involves many pages. */
  async #timedRead<T>(read: Promise<T>): Promise<T> {
    const { clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    const result = await read;
    const nowMs = clock.monotonicMs();
    metrics.stages.took("read", nowMs - startMs, nowMs);
    return result;
  }

  /** The response in parts, for a request that does not filter. */
  async rangeParts(request: etcdserverpb.RangeRequest, who: Identity, client: ReadClient): Promise<RangeParts> {
    const { barrier, state } = this.#deps;
    if (!request.serializable) await barrier.wait();
    const checkAccess = (): void => state.auth.check(who, permissionForRange(request));
    checkAccess();
    state.metrics.etcd_mvcc_range_total.inc();
    return RangeParts.open({ store: state.store, largeReads: this.large, client, checkAccess }, request);
  }

  /** The current number of keys in a range. Counting needs no pages. */
  count({ key, rangeEnd }: Pick<etcdserverpb.RangeRequest, "key" | "rangeEnd">): number {
    const query = rangeQuery(etcdserverpb.RangeRequest.create({ key, rangeEnd, countOnly: true }));
    return (this.#deps.state.store.range(query) as Found).count;
  }

  /** A transaction with only ranges. */
  txn(request: etcdserverpb.TxnRequest, who: Identity, client: ReadClient | undefined): TxnResult | Promise<TxnResult> {
    const startedMs = this.#deps.clock.monotonicMs();
    return this.#timers.readonlyTxn.measure(startedMs, () => this.#readonlyTxn(request, who, client));
  }

  async #readonlyTxn(
    request: etcdserverpb.TxnRequest,
    who: Identity,
    client: ReadClient | undefined,
  ): Promise<TxnResult> {
    if (!isSerializable(request)) await this.#deps.barrier.wait();
    const { auth, lessor } = this.#deps.state;
    if (!auth.isEnabled) return this.#readTxn(request, client);
    return this.#readFor(who, permissionsForTxn(request, lessor), () => this.#readTxn(request, client));
  }

  #readTxn(request: etcdserverpb.TxnRequest, client: ReadClient | undefined): Promise<TxnResult> {
    const { state } = this.#deps;
    return readTxn({ state, largeReads: this.large, client }, request).catch(rethrowForClient);
  }
}

function isSerializable(request: etcdserverpb.TxnRequest): boolean {
  return [...request.success, ...request.failure].every((op) => op.requestRange?.serializable);
}

function rethrowForClient(error: unknown): never {
  throw clientError(error);
}
