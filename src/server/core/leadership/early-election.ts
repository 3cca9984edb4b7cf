import type { Clock, Timer } from "../../../platform/base/index.ts";
import { electionHoldTimeouts, heldCallsMax } from "../options/limits.ts";

interface Election {
  readonly outcome: PromiseWithResolvers<boolean>;
  readonly timer: Timer;
  calls: number;
}

/**
 * Holds calls that require a leader during an election that no timeout of this member has started: the leader's process
 * has exited, or a message has ended its term, as in a leadership transfer. Watches move here from the old leader at
 * just this time. Rejecting them would end them, and Kubernetes would read all its objects again.
 */
export class EarlyElection {
  readonly #clock: Clock;
  readonly #holdMs: number;
  #election: Election | undefined;

  constructor({ clock, electionTimeoutMs }: { readonly clock: Clock; readonly electionTimeoutMs: number }) {
    this.#clock = clock;
    this.#holdMs = electionHoldTimeouts * electionTimeoutMs;
  }

  get isRunning(): boolean {
    return this.#election !== undefined;
  }

  begin(): void {
    this.#election ??= {
      outcome: Promise.withResolvers(),
      timer: this.#clock.after(this.#holdMs, () => this.end({ hasLeader: false })),
      calls: 0,
    };
  }

  end({ hasLeader }: { readonly hasLeader: boolean }): void {
    const election = this.#election;
    this.#election = undefined;
    election?.timer.cancel();
    election?.outcome.resolve(hasLeader);
  }

  /**
   * Resolves to whether a leader was elected. The result is false at once if no early election is running, or if
   * `heldCallsMax` calls are already waiting.
   */
  hold(): Promise<boolean> {
    const election = this.#election;
    if (election === undefined || election.calls === heldCallsMax) return Promise.resolve(false);
    election.calls++;
    return election.outcome.promise;
  }
}
