import { type Clock, EtcdError, etcdError } from "../../../platform/base/index.ts";
import type { Metrics } from "../../../platform/host/index.ts";
import {
  checkComparedKeys,
  type DeleteRangeResult,
  estimateCost,
  type OperationResult,
  type PutResult,
  permissionForRange,
  permissionsForTxn,
  type RangeResult,
  type RequestKind,
  type ResultOf,
  rangeQuery,
  type TxnResult,
} from "../../../store/apply/index.ts";
import { anonymous, type Identity, type RequiredPermission } from "../../../store/auth/index.ts";
import type { FoundRange, HeldHistory, KeyState, Reading } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import { withoutInvertedRanges } from "../kv/inverted-ranges.ts";
import { LargeReads, type ReadClient } from "../kv/large-reads.ts";
import type { PacedReader } from "../kv/paced-reader.ts";
import { RangeParts } from "../kv/range-parts.ts";
import { readRange } from "../kv/read.ts";
import { rethrowForClient } from "../kv/read-error.ts";
import { readTxn } from "../kv/read-txn.ts";
import { RequestTimer, RequestTimers } from "../kv/request-timer.ts";
import { withRevisionChecks } from "../kv/revision-checks.ts";
import { finishCompaction } from "../maintenance/compaction-runner.ts";
import type { ChangesListener, LiveState } from "../state-machine/live-state.ts";
import { PrefixSize } from "../state-machine/prefix-size.ts";
import type { MemberUsers } from "../users/member-users.ts";
import { CostlyTxns } from "./costly-txns.ts";
import type { MemberAlarms } from "./member-alarms.ts";

/** A write is proposed again for at most this long, if changes of users or roles keep overtaking it. */
const repeatMsMax = 5_000;

interface MemberKvDeps {
  readonly state: LiveState;
  readonly proposer: Pick<Proposer, "request">;
  readonly barrier: Pick<ReadBarrier, "wait">;
  readonly users: Pick<MemberUsers, "confirm">;
  readonly alarms: Pick<MemberAlarms, "raise">;
  readonly clock: Clock;
  readonly metrics: Pick<Metrics, "stages">;
}

/**
 * Reads and writes the key space. The default identity, `anonymous`, has no permissions while authentication is
 * enabled.
 *
 * A request may name the `client` that waits for it. A large read is then dropped from its queue if that client
 * cancels, and the result may refer to key-values that are read from the store only while the response is sent.
 */
export class MemberKv {
  readonly #deps: MemberKvDeps;
  readonly #large: LargeReads;
  readonly #costlyTxns: CostlyTxns;
  readonly #timers: Readonly<Record<"range" | "readonlyTxn" | "storeRead", RequestTimer>>;

  constructor(deps: MemberKvDeps) {
    this.#deps = deps;
    const { state, clock } = deps;
    const { metrics } = state;
    const timers = new RequestTimers(clock, metrics);
    this.#timers = {
      range: timers.find("range"),
      readonlyTxn: timers.find("readonlyTxn"),
      storeRead: new RequestTimer(clock, (success) => metrics.etcd_server_range_duration_seconds.labels(success)),
    };
    this.#large = new LargeReads(clock);
    this.#costlyTxns = new CostlyTxns({ countKeys: (range) => this.#count(range), catchUp: () => deps.barrier.wait() });
  }

  put(request: etcdserverpb.PutRequest, identity?: Identity, client?: ReadClient): Promise<PutResult> {
    const applied = this.write({ put: request }, identity);
    return request.prevKv ? this.#complete(applied, client) : applied;
  }

  deleteRange(
    request: etcdserverpb.DeleteRangeRequest,
    identity?: Identity,
    client?: ReadClient,
  ): Promise<DeleteRangeResult> {
    return this.#complete(this.write({ deleteRange: request }, identity), client);
  }

  #complete<Result extends OperationResult>(applied: Promise<Result>, client?: ReadClient): Promise<Result> {
    return applied.then((result) => this.#large.complete(result, client));
  }

  /** A transaction with only ranges does not need the log. */
  async txn(request: etcdserverpb.TxnRequest, identity: Identity = anonymous, client?: ReadClient): Promise<TxnResult> {
    if (isReadOnly(request)) return this.#timedReadonlyTxn(request, identity, client);
    return withRevisionChecks(identity === anonymous ? request : withoutInvertedRanges(request), (txn) => {
      const applied = this.#costlyTxns.run(txn, () => this.write({ txn }, identity), client);
      return this.#complete(applied, client);
    });
  }

  /** With `physical`, resolves once this member has durably removed the revisions. */
  async compact(request: etcdserverpb.CompactionRequest): Promise<void> {
    const { state, proposer } = this.#deps;
    await proposer.request({ compaction: request });
    if (request.physical) await finishCompaction(state);
  }

  /**
   * Proposes a request. If it would exceed the quota, it is rejected before it reaches the log, and raises NOSPACE.
   *
   * An entry has no effect if any user or role has changed since its permissions were checked. It is then checked and
   * proposed again, unless the change has made the caller's token expire.
   */
  write<Fields extends Partial<etcdserverpb.InternalRaftRequest>>(
    fields: Fields,
    identity: Identity = anonymous,
  ): Promise<ResultOf<keyof Fields & RequestKind>> {
    const write = () => this.#writeOnce(fields, identity);
    return identity === anonymous || identity.expiresWithRevision ? write() : this.#repeatIfOvertaken(write);
  }

  async #repeatIfOvertaken<Result>(write: () => Promise<Result>): Promise<Result> {
    const { clock } = this.#deps;
    for (let endMs: number | undefined; ;) {
      try {
        return await write();
      } catch (error) {
        endMs ??= clock.monotonicMs() + repeatMsMax;
        if (!(error instanceof EtcdError && error.kind === "AuthOldRevision") || clock.monotonicMs() >= endMs)
          throw error;
      }
    }
  }

  async #writeOnce<Fields extends Partial<etcdserverpb.InternalRaftRequest>>(
    fields: Fields,
    identity: Identity,
  ): Promise<ResultOf<keyof Fields & RequestKind>> {
    const { state, proposer, users, alarms } = this.#deps;
    const late = users.confirm(identity, fields);
    if (late !== undefined) await late;
    if (fields.txn !== undefined) checkComparedKeys(state, fields.txn);
    if (!state.quota.hasRoomFor(estimateCost(fields))) {
      // The client gets this error even if the alarm could not be raised.
      await alarms.raise(etcdserverpb.AlarmType.NOSPACE).catch(() => undefined);
      throw etcdError("NoSpace");
    }
    return proposer.request(fields, identity);
  }

  /** Returns synchronously if possible, and returns a promise only if it must wait. */
  range(
    request: etcdserverpb.RangeRequest,
    identity: Identity = anonymous,
    client?: ReadClient,
  ): RangeResult | Promise<RangeResult> {
    const { barrier, clock } = this.#deps;
    const startedMs = clock.monotonicMs();
    const timer = this.#timers.range;
    const read = () => timer.measure(startedMs, () => this.#rangeNow(request, identity, client));
    const ready = request.serializable ? undefined : barrier.wait();
    if (ready === undefined) return read();
    return ready.then(read, (error: unknown) => {
      timer.failed(startedMs);
      throw error;
    });
  }

  /** A serializable read for the member itself, which needs no permission. */
  rangeUnchecked(request: etcdserverpb.RangeRequest): RangeResult | Promise<RangeResult> {
    return this.#read(request, undefined);
  }

  #rangeNow(
    request: etcdserverpb.RangeRequest,
    identity: Identity,
    client: ReadClient | undefined,
  ): RangeResult | Promise<RangeResult> {
    if (!this.#deps.state.auth.isEnabled) return this.#read(request, client);
    return this.#readFor(identity, [permissionForRange(request)], () => this.#read(request, client));
  }

  /** Checks the caller's permissions before the read, and again after it if it has paused. */
  #readFor<Result>(
    identity: Identity,
    needs: readonly RequiredPermission[],
    read: () => Result | Promise<Result>,
  ): Result | Promise<Result> {
    const { state } = this.#deps;
    const check = (): void => {
      for (const need of needs) state.auth.check(identity, need);
    };
    check();
    const result = read();
    if (!(result instanceof Promise)) return result;
    return result.then((ready: Result) => {
      check();
      return ready;
    });
  }

  #read(request: etcdserverpb.RangeRequest, client: ReadClient | undefined): RangeResult | Promise<RangeResult> {
    const { state, clock } = this.#deps;
    state.metrics.etcd_mvcc_range_total.inc();
    try {
      const deps = { store: state.store, largeReads: this.#large, client };
      const result = this.#timers.storeRead.measure(clock.monotonicMs(), () => readRange(deps, request));
      return result instanceof Promise ? this.#timedRead(result).catch(rethrowForClient) : result;
    } catch (error) {
      rethrowForClient(error);
    }
  }

  /** Records the duration of a read that could not be served synchronously. */
  async #timedRead<T>(read: Promise<T>): Promise<T> {
    const { clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    const result = await read;
    const nowMs = clock.monotonicMs();
    metrics.stages.took("read", nowMs - startMs, nowMs);
    return result;
  }

  /** The response in parts, for a request that does not filter. */
  async rangeParts(request: etcdserverpb.RangeRequest, identity: Identity, client: ReadClient): Promise<RangeParts> {
    const { barrier, state } = this.#deps;
    if (!request.serializable) await barrier.wait();
    const checkAccess = (): void => state.auth.check(identity, permissionForRange(request));
    checkAccess();
    state.metrics.etcd_mvcc_range_total.inc();
    return RangeParts.open({ store: state.store, largeReads: this.#large, client, checkAccess }, request);
  }

  /** The current number of keys in a range. Counting needs no pages. */
  #count({ key, rangeEnd }: Pick<etcdserverpb.RangeRequest, "key" | "rangeEnd">): number {
    const query = rangeQuery(etcdserverpb.RangeRequest.create({ key, rangeEnd, countOnly: true }));
    return (this.#deps.state.store.range(query) as FoundRange).count;
  }

  #timedReadonlyTxn(
    request: etcdserverpb.TxnRequest,
    identity: Identity,
    client: ReadClient | undefined,
  ): TxnResult | Promise<TxnResult> {
    const startedMs = this.#deps.clock.monotonicMs();
    return this.#timers.readonlyTxn.measure(startedMs, () => this.#readonlyTxn(request, identity, client));
  }

  async #readonlyTxn(
    request: etcdserverpb.TxnRequest,
    identity: Identity,
    client: ReadClient | undefined,
  ): Promise<TxnResult> {
    if (!isSerializable(request)) await this.#deps.barrier.wait();
    const { auth, lessor } = this.#deps.state;
    if (!auth.isEnabled) return this.#readTxn(request, client);
    return this.#readFor(identity, permissionsForTxn(request, lessor), () => this.#readTxn(request, client));
  }

  #readTxn(request: etcdserverpb.TxnRequest, client: ReadClient | undefined): Promise<TxnResult> {
    const { state } = this.#deps;
    return readTxn({ state, largeReads: this.#large, client }, request).catch(rethrowForClient);
  }

  /** Returns a reader that shares the event loop fairly with all other large reads. See `ReadTurns`. */
  pace<Item>(reading: Reading<Item>, held: HeldHistory): PacedReader<Item> {
    return this.#large.pace(reading, held);
  }

  /** See `Store.state`. */
  keyState(key: string): KeyState | "changing" | undefined {
    return this.#deps.state.store.state(key);
  }

  /** See `LiveState.onChanges`. */
  onChanges(listener: ChangesListener): () => void {
    return this.#deps.state.onChanges(listener);
  }

  /** Tracks the size of a prefix. The caller must stop it. */
  sizeBelow(prefix: string): PrefixSize {
    return new PrefixSize(this.#deps.state, prefix);
  }

  /** For health checks: resolves when a read succeeds. */
  async checkRead({ serializable }: { readonly serializable: boolean }): Promise<void> {
    if (!serializable) await this.#deps.barrier.wait();
    this.keyState("");
  }
}

function isReadOnly(request: etcdserverpb.TxnRequest): boolean {
  return [...request.success, ...request.failure].every((op) => op.requestRange !== undefined);
}

function isSerializable(request: etcdserverpb.TxnRequest): boolean {
  return [...request.success, ...request.failure].every((op) => op.requestRange?.serializable);
}
