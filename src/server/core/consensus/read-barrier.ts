import { afterAbout, type Clock, etcdError, type Timer } from "../../../platform/base/index.ts";
import type { ReadIndexResult } from "../../../raft/index.ts";

/** The raft node's functions for linearizable reads. */
export interface ReadIndexSource {
  /** True if the commit index can be used directly: the leader is the only voter, and has committed in its term. */
  readonly leadsAlone: boolean;
  readonly committed: number;
  /** Requests a confirmed index; the response is passed to `ReadBarrier.confirmed` with the same context. */
  readIndex(context: Buffer): ReadIndexResult;
}

interface Waiter {
  readonly deadlineMs: number;
  /** If false, the waiter is resolved as soon as the read index is confirmed, even if it is not applied yet. */
  readonly needsApply: boolean;
  resolve(): void;
  reject(error: Error): void;
}

interface Round {
  /** The context of each attempt. All were sent after the waiters arrived, so any response confirms the round. */
  readonly contexts: Buffer[];
  readonly waiters: Waiter[];
}

/** Interval at which a round without a response is retried (etcd: readIndexRetryTime). */
const retryMs = 500;
/**
 * Reads that may wait for a confirmation or for being applied; above it clients get "too many requests". They may all
 * resume in one iteration of the event loop.
 */
export const waitersMax = 100_000;
/** `confirm` may exceed `waitersMax` by this number, so that a flood of reads cannot make lease renewals fail. */
const confirmReserve = 20_000;

/**
 * Makes reads linearizable: a read waits until this member has applied everything that was committed when the read
 * arrived, as confirmed by a quorum (raft thesis 6.4). Concurrent readers share a round; readers that arrive during a
 * round use the next one.
 */
export class ReadBarrier {
  readonly #source: ReadIndexSource;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #nextId: () => bigint;
  #applied: number;
  #confirmedIndex = 0;
  #round: Round | undefined;
  #next: Waiter[] = [];
  /** Confirmed readers by the index they wait for. */
  #confirmed: { readonly index: number; readonly waiters: readonly Waiter[] }[] = [];
  #waiting = 0;
  #slowRounds = 0;
  #failedReads = 0;
  #timer: Timer | undefined;

  constructor(
    source: ReadIndexSource,
    options: {
      readonly clock: Clock;
      readonly timeoutMs: number;
      readonly applied: number;
      /** Generates the context that matches a response to its round. It must be unique in the cluster. */
      nextId(): bigint;
    },
  ) {
    this.#source = source;
    this.#clock = options.clock;
    this.#timeoutMs = options.timeoutMs;
    this.#applied = options.applied;
    this.#nextId = () => options.nextId();
  }

  /** Number of rounds that had to be repeated. */
  get slowRounds(): number {
    return this.#slowRounds;
  }

  /** Number of reads that timed out. */
  get failedReads(): number {
    return this.#failedReads;
  }

  /**
   * Returns undefined if the caller may read at once. Otherwise returns a promise that resolves when the local state is
   * recent enough, or rejects with an error for the client.
   */
  wait(): Promise<void> | undefined {
    const { leadsAlone, committed } = this.#source;
    if (leadsAlone && this.#applied >= committed) return undefined;
    return this.#enqueue(true);
  }

  /** Like `wait`, but resolves with an index that has been confirmed, whether or not it is applied. */
  async confirm(): Promise<number> {
    if (this.#source.leadsAlone) return this.#source.committed;
    await this.#enqueue(false);
    return this.#confirmedIndex;
  }

  #enqueue(needsApply: boolean): Promise<void> {
    const { leadsAlone, committed } = this.#source;
    const places = needsApply ? waitersMax : waitersMax + confirmReserve;
    if (this.#waiting >= places) return Promise.reject(etcdError("RequestTooManyRequests"));
    this.#waiting++;
    const response = new Promise<void>((resolve, reject) => {
      const deadlineMs = this.#clock.monotonicMs() + this.#timeoutMs;
      const waiter = { deadlineMs, needsApply, resolve, reject };
      if (leadsAlone) this.#await(committed, [waiter]);
      else this.#next.push(waiter);
    });
    if (this.#round === undefined && this.#next.length > 0) this.#startRound();
    this.#arm();
    return response.finally(() => {
      this.#waiting--;
    });
  }

  /** A quorum has confirmed: reads of this round may be served once `index` is applied. */
  confirmed(index: number, context: Buffer): void {
    const round = this.#round;
    if (round === undefined || !round.contexts.some((sent) => sent.equals(context))) return;
    this.#round = undefined;
    this.#confirmedIndex = Math.max(this.#confirmedIndex, index);
    for (const waiter of round.waiters) if (!waiter.needsApply) waiter.resolve();
    this.#await(
      index,
      round.waiters.filter(({ needsApply }) => needsApply),
    );
    if (this.#next.length > 0) this.#startRound();
  }

  applied(index: number): void {
    this.#applied = index;
    if (this.#confirmed.length === 0) return;
    const ready = this.#confirmed.filter((group) => group.index <= index);
    this.#confirmed = this.#confirmed.filter((group) => group.index > index);
    for (const group of ready) for (const waiter of group.waiters) waiter.resolve();
  }

  /**
   * Restarts the current round, because the old leader will not respond to it. etcd fails such reads with "leader
   * changed". Retrying is just as safe, as they have not read anything yet.
   */
  leaderChanged(): void {
    this.#restartRound();
  }

  #restartRound(): void {
    this.#next = [...(this.#round?.waiters ?? []), ...this.#next];
    this.#round = undefined;
    if (this.#next.length > 0) this.#startRound();
  }

  stop(): void {
    this.#timer?.cancel();
    const groups = [this.#round?.waiters ?? [], this.#next, ...this.#confirmed.map((g) => g.waiters)];
    this.#round = undefined;
    this.#next = [];
    this.#confirmed = [];
    for (const waiter of groups.flat()) waiter.reject(etcdError("Stopped"));
  }

  #await(index: number, waiters: readonly Waiter[]): void {
    if (index > this.#applied) this.#confirmed.push({ index, waiters });
    else for (const waiter of waiters) waiter.resolve();
  }

  #startRound(): void {
    this.#round = { contexts: [], waiters: this.#next };
    this.#next = [];
    this.#request(this.#round);
  }

  /**
   * Every attempt has a new context. Upstream leaders may use it in their heartbeats, where a
   * repeated one can cause a stale read (see `ReadOnlyQueue`).
   */
  #request(round: Round): void {
    const context = Buffer.alloc(8);
    context.writeBigUInt64BE(this.#nextId());
    round.contexts.push(context);
    this.#source.readIndex(context);
  }

  #arm(): void {
    this.#timer ??= afterAbout(this.#clock, retryMs, () => {
      this.#timer = undefined;
      this.#dropOverdue();
      if (this.#round !== undefined) {
        this.#slowRounds++;
        // A round ends when its readers have timed out, which limits the number of its contexts.
        if (this.#round.waiters.length > 0) this.#request(this.#round);
        else this.#restartRound();
      }
      if (this.#waiting > 0) this.#arm();
    });
  }

  #dropOverdue(): void {
    const nowMs = this.#clock.monotonicMs();
    const split = (waiters: readonly Waiter[], kind: "Timeout" | "TimeoutWaitAppliedIndex") => {
      const late = waiters.filter((waiter) => waiter.deadlineMs <= nowMs);
      for (const waiter of late) waiter.reject(etcdError(kind));
      this.#failedReads += late.length;
      return waiters.filter((waiter) => waiter.deadlineMs > nowMs);
    };
    if (this.#round !== undefined) {
      this.#round = { ...this.#round, waiters: split(this.#round.waiters, "Timeout") };
    }
    this.#next = split(this.#next, "Timeout");
    this.#confirmed = this.#confirmed
      .map(({ index, waiters }) => ({ index, waiters: split(waiters, "TimeoutWaitAppliedIndex") }))
      .filter((group) => group.waiters.length > 0);
  }
}
