import { type Clock, etcdError, type Timer } from "../../../platform/base/index.ts";

interface Waiter {
  check(): void;
  stop(): void;
}

/** The current leader, for code that must wait until there is one. */
export class LeaderWatch {
  readonly #leader: () => bigint;
  readonly #clock: Clock;
  readonly #waiting = new Set<Waiter>();
  #lastKnown = 0n;
  #replaced = new AbortController();
  #stopped = false;

  constructor(leader: () => bigint, clock: Clock) {
    this.#leader = leader;
    this.#clock = clock;
  }

  /** The id of the current leader, or 0n if no leader is known. */
  get leader(): bigint {
    return this.#leader();
  }

  /** Aborts when another member is known to lead. Losing the leader is not enough, because it may come back. */
  get replaced(): AbortSignal {
    this.#noteLeader();
    return this.#replaced.signal;
  }

  #noteLeader(): void {
    const { leader } = this;
    if (leader === 0n || leader === this.#lastKnown) return;
    this.#lastKnown = leader;
    this.#replaced.abort(etcdError("LeaderChanged"));
    this.#replaced = new AbortController();
  }

  /** Call this when the leader may have changed or been lost. */
  changed(): void {
    this.#noteLeader();
    for (const waiter of [...this.#waiting]) waiter.check();
  }

  stop(): void {
    this.#stopped = true;
    for (const waiter of [...this.#waiting]) waiter.stop();
  }

  /**
   * Resolves to true once `isWanted` accepts the leader, or to false after `withinMs`.
   * @throws {EtcdError} Stopped
   */
  until(isWanted: (leader: bigint) => boolean, withinMs: number): Promise<boolean> {
    if (this.#stopped) return Promise.reject(etcdError("Stopped"));
    if (isWanted(this.leader)) return Promise.resolve(true);
    return new Promise((resolve, reject) => {
      let timer: Timer;
      const end = (then: () => void): void => {
        timer.cancel();
        this.#waiting.delete(waiter);
        then();
      };
      const waiter: Waiter = {
        check: () => {
          if (isWanted(this.leader)) end(() => resolve(true));
        },
        stop: () => end(() => reject(etcdError("Stopped"))),
      };
      timer = this.#clock.after(withinMs, () => end(() => resolve(false)));
      this.#waiting.add(waiter);
    });
  }
}
