import type { Clock, Logger, Timer } from "../../../platform/base/index.ts";
import { unixNs, type V2Store } from "../../../store/v2store/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { RaftView } from "../consensus/raft-view.ts";
import { proposeV2, type V2ProposalDeps } from "./propose-v2.ts";

const { Request } = etcdserverpb;

interface ExpiryDeps extends V2ProposalDeps {
  readonly state: { readonly v2: Pick<V2Store, "nextExpirationNs"> };
  readonly raft: Pick<RaftView, "isLeader">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The minimum time between two SYNC proposals of a member, as in etcd. */
const intervalMs = 500;
/** Upstream members from 3.6 on have no v2 store: if one leads, a follower proposes the expiry after this delay. */
const followerDelayMs = 3_000;
const nsPerMs = 1_000_000n;

/**
 * Removes expired nodes from the v2 store. The removal goes through the log, so that all members apply it at the same
 * point.
 */
export class V2Expiry {
  readonly #deps: ExpiryDeps;
  #timer: Timer | undefined;
  /** The expiration that the timer is for. */
  #nextNs: bigint | undefined;
  #isProposing = false;
  #stopped = false;

  constructor(deps: ExpiryDeps) {
    this.#deps = deps;
  }

  /** Call this when entries were applied. */
  applied(): void {
    const next = this.#deps.state.v2.nextExpirationNs;
    if (next === this.#nextNs || this.#isProposing || this.#stopped) return;
    this.#arm(0);
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #arm(atLeastMs: number): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const { state, clock } = this.#deps;
    this.#nextNs = state.v2.nextExpirationNs;
    if (this.#nextNs === undefined || this.#stopped) return;
    const leftMs = Number((this.#nextNs - unixNs(clock)) / nsPerMs) + 1;
    const delayMs = Math.min(Math.max(leftMs, atLeastMs), timerMsMax);
    this.#timer = clock.after(delayMs, () => void this.#check());
  }

  async #check(): Promise<void> {
    const { state, raft, clock, logger } = this.#deps;
    const next = state.v2.nextExpirationNs;
    const time = unixNs(clock);
    const delayNs = raft.isLeader ? 0n : BigInt(followerDelayMs) * nsPerMs;
    if (next !== undefined && next + delayNs <= time) {
      this.#isProposing = true;
      try {
        await proposeV2(this.#deps, Request.create({ method: "SYNC", time }));
      } catch (error) {
        logger.warn("failed to expire keys of the v2 store", { error: String(error) });
      }
      this.#isProposing = false;
    }
    this.#arm(intervalMs);
  }
}

/** The wall clock may be corrected while a timer runs. */
const timerMsMax = 10_000;
