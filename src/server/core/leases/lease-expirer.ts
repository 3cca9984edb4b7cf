import {
  afterAbout,
  type Clock,
  errorMessage,
  type LogFields,
  type Logger,
  Slicer,
  type Timer,
} from "../../../platform/base/index.ts";
import type { Checkpoint, Lessor } from "../../../store/lease/index.ts";
import { leaseExpiryIntervalMs, leaseRevokesInFlightMax, leaseRevokesPerPassMax } from "../options/limits.ts";

interface LeaseExpirerDeps {
  readonly state: { readonly lessor: Lessor };
  readonly clock: Clock;
  readonly logger: Logger;
  /** The raft node's term: leases found expired in one term must not be revoked in the next. */
  term(): number;
  /** Proposes the revocation; rejects if the proposal fails. */
  revoke(id: bigint): Promise<unknown>;
  /** Proposes to record these remaining TTLs (`--experimental-enable-lease-checkpoint`). */
  checkpoint(checkpoints: readonly Checkpoint[]): Promise<unknown>;
  /** Number of expired leases, for metrics. */
  expired(count: number): void;
}

/**
 * The leader revokes expired leases through the log, so that all members delete the keys at the same revision. A few
 * revocations run at a time; a failed one is repeated at the next pass. If enabled, the remaining TTLs of leases are
 * regularly recorded in the log too, so that they survive a change of leader.
 */
export class LeaseExpirer {
  readonly #deps: LeaseExpirerDeps;
  #timer: Timer | undefined;
  #stopped = false;

  constructor(deps: LeaseExpirerDeps) {
    this.#deps = deps;
    this.#arm();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #arm(): void {
    this.#timer = afterAbout(this.#deps.clock, leaseExpiryIntervalMs, () => {
      void this.#pass().then(() => {
        if (!this.#stopped) this.#arm();
      });
    });
  }

  async #pass(): Promise<void> {
    const slicer = new Slicer(this.#deps.clock);
    while (this.#deps.state.lessor.continuePromotion()) {
      if (slicer.isDue) await slicer.pause();
    }
    await this.#revokeExpired();
    await this.#checkpointDue();
  }

  async #checkpointDue(): Promise<void> {
    const { checkpoint } = this.#deps;
    const { lessor } = this.#deps.state;
    for (let due = lessor.dueCheckpoints(); due.length > 0; due = lessor.dueCheckpoints()) {
      try {
        await checkpoint(due);
      } catch (error) {
        this.#warn("failed to checkpoint leases", { count: due.length }, error);
        return;
      }
    }
  }

  async #revokeExpired(): Promise<void> {
    const { expired, term } = this.#deps;
    const foundIn = term();
    const { lessor } = this.#deps.state;
    const due = lessor.expired(leaseRevokesPerPassMax);
    if (due.length === 0) return;
    expired(due.length);
    const left = due.toReversed();
    const lanes = Array.from({ length: leaseRevokesInFlightMax }, async () => {
      for (let id = left.pop(); id !== undefined && term() === foundIn; id = left.pop()) {
        // While the lease waited for its turn, a client may have revoked it and granted a new one with the same ID.
        if (lessor.isExpired(id)) await this.#revoke(id);
      }
    });
    await Promise.all(lanes);
  }

  async #revoke(id: bigint): Promise<void> {
    try {
      await this.#deps.revoke(id);
    } catch (error) {
      this.#warn("failed to revoke lease", { "lease-id": BigInt.asUintN(64, id).toString(16) }, error);
    }
  }

  #warn(msg: string, fields: LogFields, error: unknown): void {
    const reason = errorMessage(error);
    this.#deps.logger.warn(msg, { ...fields, error: reason });
  }
}
