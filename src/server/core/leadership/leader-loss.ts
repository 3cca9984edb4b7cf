import { afterAbout, type Clock, type Timer } from "../../../platform/base/index.ts";

interface LeaderLossDeps {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  /** The id of the current leader, or 0n if no leader is known. */
  leader(): bigint;
}

/** Number of election timeouts without a leader after which a member counts as isolated (etcd: maxNoLeaderCnt). */
const electionTimeoutsMax = 3;

/**
 * Notifies clients that do not want to stay connected to an isolated member. It waits a while: moving a running stream
 * to another member costs a client more than a rejected call.
 */
export class LeaderLoss {
  readonly #deps: LeaderLossDeps;
  readonly #listeners = new Set<() => void>();
  #leaderless = 0;
  #timer: Timer | undefined;

  constructor(deps: LeaderLossDeps) {
    this.#deps = deps;
    this.#arm();
  }

  /** `listener` runs once, when the leader is lost. Returns an unsubscribe function. */
  onLoss(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#listeners.clear();
  }

  #arm(): void {
    const { clock, electionTimeoutMs, leader } = this.#deps;
    this.#timer = afterAbout(clock, electionTimeoutMs, () => {
      this.#arm();
      this.#leaderless = leader() === 0n ? this.#leaderless + 1 : 0;
      if (this.#leaderless < electionTimeoutsMax) return;
      const listeners = [...this.#listeners];
      this.#listeners.clear();
      for (const listener of listeners) listener();
    });
  }
}
