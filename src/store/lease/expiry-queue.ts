import { assert, type Clock, type MonotonicMs } from "../../platform/base/index.ts";
import { DeadlineHeap } from "./deadline-heap.ts";
import { type Lease, type LeaseTime, secondsLeft } from "./lease.ts";
import { expiredRetryMs, expiriesPerSecondMax, startStepLeases } from "./lease-limits.ts";

export interface Checkpoint {
  readonly id: bigint;
  /** Whole seconds left, rounded up; 0 clears the checkpoint. */
  readonly remainingTtl: bigint;
}

interface ExpiryQueueOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  /** The time between two checkpoints of a lease, or undefined if checkpoints are disabled. */
  readonly checkpointIntervalMs: number | undefined;
}

/** Lease expiry and checkpoint deadlines. Exists only while this member is the primary. */
export class ExpiryQueue {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #checkpointIntervalMs: number | undefined;
  readonly #expiries = new DeadlineHeap<Lease>();
  readonly #checkpoints = new DeadlineHeap<Lease>();
  /** This generator assigns deadlines to the leases that existed at promotion. It is cleared when it finishes. */
  #starting: Generator<undefined, void> | undefined;
  /** A lease that has no deadline yet counts its TTL from this time. */
  #startedMs = 0;

  constructor({ clock, checkpointIntervalMs }: ExpiryQueueOptions) {
    this.#clock = clock;
    this.#checkpointIntervalMs = checkpointIntervalMs;
  }

  /**
   * Gives every lease its TTL plus `extendMs`, so that clients have time to find the new leader. This does only the
   * first step of the work, and the caller must call `continueStart` for the rest.
   */
  addAll(leases: Iterable<Lease>, extendMs: number): void {
    this.#startedMs = this.#clock.monotonicMs() + extendMs;
    this.#starting = this.#startAll(leases);
    this.continueStart();
  }

  /**
   * Assigns the next batch of deadlines; a million at once would take a second. Until this returns false, some leases
   * cannot expire.
   */
  continueStart(): boolean {
    if (this.#starting?.next().done) this.#starting = undefined;
    return this.#starting !== undefined;
  }

  *#startAll(leases: Iterable<Lease>): Generator<undefined, void> {
    let steps = 0;
    // Most leases share a few TTLs in whole seconds, so only those few are sorted.
    const groups = new Map<number, Lease[]>();
    for (const lease of leases) {
      const group = groups.get(secondsLeft(lease));
      if (group === undefined) groups.set(secondsLeft(lease), [lease]);
      else group.push(lease);
      if (++steps % startStepLeases === 0) yield;
    }
    const deadlines = new SpreadDeadlines(expiriesPerSecondMax);
    for (const seconds of [...groups.keys()].sort((a, b) => a - b)) {
      for (const lease of groups.get(seconds)!) {
        const isWaiting = !lease.isRevoked && lease.time?.owner !== this;
        const deadlineMs = deadlines.next(this.#startedMs + seconds * 1_000);
        if (isWaiting) this.#start(lease, deadlineMs);
        if (++steps % startStepLeases === 0) yield;
      }
    }
  }

  add(lease: Lease): void {
    this.#start(lease, this.#clock.monotonicMs() + secondsLeft(lease) * 1_000);
  }

  #start(lease: Lease, deadlineMs: MonotonicMs): void {
    assert(lease.time?.owner !== this, "a lease is added once");
    const expiry = this.#expiries.add(lease, deadlineMs);
    lease.time = { owner: this, deadlineMs, expiry, checkpoint: undefined };
    this.scheduleCheckpoint(lease);
  }

  remove(lease: Lease): void {
    const time = this.#findTime(lease);
    lease.isRevoked = true;
    if (time === undefined) return;
    this.#expiries.remove(time.expiry);
    if (time.checkpoint !== undefined) this.#checkpoints.remove(time.checkpoint);
    lease.time = undefined;
  }

  /** Resets the deadline to the full TTL from now. */
  renew(lease: Lease): void {
    const deadlineMs = this.#clock.monotonicMs() + lease.ttlSeconds * 1_000;
    const time = this.#findTime(lease);
    if (time === undefined) this.#start(lease, deadlineMs);
    else time.deadlineMs = deadlineMs;
  }

  /** Returns the time until the lease expires, which is zero or negative once it has expired. */
  remainingMs(lease: Lease): number {
    return this.deadlineMs(lease) - this.#clock.monotonicMs();
  }

  deadlineMs(lease: Lease): number {
    return this.#findTime(lease)?.deadlineMs ?? this.#startedMs + secondsLeft(lease) * 1_000;
  }

  /** Returns the lease's timing state, or undefined if this queue has not given it a deadline yet (see `addAll`). */
  #findTime({ time }: Lease): LeaseTime | undefined {
    return time?.owner === this ? time : undefined;
  }

  /** Returns up to `max` expired leases. A lease that is not revoked within `expiredRetryMs` is returned again. */
  expired(max: number): Lease[] {
    const nowMs = this.#clock.monotonicMs();
    const found: Lease[] = [];
    for (let node = this.#expiries.first; found.length < max; node = this.#expiries.first) {
      if (node === undefined || node.atMs > nowMs) break;
      const lease = node.item;
      const time = this.#findTime(lease)!;
      const isExpired = time.deadlineMs <= nowMs;
      if (isExpired) found.push(lease);
      this.#expiries.remove(node);
      time.expiry = this.#expiries.add(lease, isExpired ? nowMs + expiredRetryMs : time.deadlineMs);
    }
    return found;
  }

  /** Short leases need no checkpoint: they would expire before it is due. */
  scheduleCheckpoint(lease: Lease): void {
    if (this.#checkpointIntervalMs === undefined) return;
    const time = this.#findTime(lease);
    if (time === undefined) return;
    if (time.checkpoint !== undefined) this.#checkpoints.remove(time.checkpoint);
    time.checkpoint = undefined;
    if (secondsLeft(lease) * 1_000 <= this.#checkpointIntervalMs) return;
    const atMs = this.#clock.monotonicMs() + this.#checkpointIntervalMs;
    time.checkpoint = this.#checkpoints.add(lease, atMs);
  }

  /** Up to `max` checkpoints that are due. Each lease is due again after the next interval. */
  dueCheckpoints(max: number): Checkpoint[] {
    const nowMs = this.#clock.monotonicMs();
    const due: Checkpoint[] = [];
    for (let node = this.#checkpoints.first; due.length < max; node = this.#checkpoints.first) {
      if (node === undefined || node.atMs > nowMs) break;
      const lease = node.item;
      this.scheduleCheckpoint(lease);
      const remainingTtlSeconds = Math.ceil(this.remainingMs(lease) / 1_000);
      // Expired leases are about to be revoked, and one that has (nearly) its full TTL needs no checkpoint.
      if (remainingTtlSeconds <= 0 || remainingTtlSeconds >= lease.ttlSeconds) continue;
      due.push({ id: lease.id, remainingTtl: BigInt(remainingTtlSeconds) });
    }
    return due;
  }
}

/**
 * Moves ascending deadlines later where needed, so that at most `perSecondMax` of them lie within less than a second.
 */
export class SpreadDeadlines {
  readonly #perSecondMax: number;
  /** Ring buffer of the last `perSecondMax` deadlines. */
  readonly #lastMs: number[] = [];
  #count = 0;

  constructor(perSecondMax: number) {
    this.#perSecondMax = perSecondMax;
  }

  next(wantedMs: number): number {
    const place = this.#count++ % this.#perSecondMax;
    const earliestMs = (this.#lastMs[place] ?? Number.NEGATIVE_INFINITY) + 1_000;
    const deadlineMs = Math.max(wantedMs, earliestMs);
    this.#lastMs[place] = deadlineMs;
    return deadlineMs;
  }
}
