import type { Clock, Timer } from "../../../platform/base/index.ts";

interface FirstElectionDeps {
  readonly clock: Clock;
  readonly electionTicks: number;
  /** The id of the current leader, or 0n if no leader is known. */
  leader(): bigint;
  /** Number of other members that are reachable. */
  activePeers(): number;
  tick(): void;
}

/** Interval and duration of the search for other members (etcd: adjustTicks). */
const pollIntervalMs = 50;
const pollMaxMs = 5_000;
/** Reachable members needed for an election. */
const activePeersMin = 2;
/** The election timer is advanced up to this many ticks before the timeout, so that a leader can still be heard. */
const ticksLeft = 2;

/**
 * Shortens the first election timeout: a member that has just started and has reached others need not wait the full
 * time, as a leader would have sent a message by then (etcd: --initial-election-tick-advance).
 */
export class FirstElection {
  readonly #deps: FirstElectionDeps;
  #leftMs = pollMaxMs;
  #timer: Timer | undefined;

  constructor(deps: FirstElectionDeps) {
    this.#deps = deps;
    this.#arm();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #arm(): void {
    this.#timer = this.#deps.clock.after(pollIntervalMs, () => {
      const { leader, activePeers, electionTicks, tick } = this.#deps;
      this.#leftMs -= pollIntervalMs;
      if (leader() !== 0n) return;
      if (activePeers() >= activePeersMin) {
        for (let n = 0; n < electionTicks - ticksLeft; n++) tick();
      } else if (this.#leftMs > 0) {
        this.#arm();
      }
    });
  }
}
