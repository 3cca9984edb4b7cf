import { type Clock, EtcdError, etcdError, type Logger, type MonotonicMs } from "../../../platform/base/index.ts";
import type { LeaderWatch } from "./leader-watch.ts";

/** A request that only the leader can serve. */
export interface LeaderCall<Response> {
  /** Describes the request, for messages. */
  readonly what: string;
  /** Serves the request locally if this member is the leader; otherwise returns undefined. */
  runLocally(): Promise<Response | undefined>;
  forwardTo(leader: bigint): Promise<Response>;
  /** Whether the error is the leader's response. Other errors are retried. */
  isFinal(error: EtcdError): boolean;
}

interface Deps {
  readonly ownId: bigint;
  readonly leaderWatch: LeaderWatch;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Timeout for a request. */
  readonly timeoutMs: number;
}

/** Delay before a retry when the leader does not respond or has changed (etcd: 50 ms). */
const retryMs = 50;

/** Sends requests to the current leader, which may be this member. */
export class LeaderClient {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** @throws {EtcdError} the leader's error; NoLeader, Timeout, Stopped. */
  async call<Response>(call: LeaderCall<Response>): Promise<Response> {
    const { clock, ownId, timeoutMs } = this.#deps;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      const own = await call.runLocally();
      if (own !== undefined) return own;
      const leader = await this.#leaderBefore(deadlineMs);
      const response = leader === ownId ? undefined : await this.#tryOnce(call, leader);
      if (response !== undefined) return response;
      if (clock.monotonicMs() >= deadlineMs) throw etcdError("Timeout");
      await new Promise<void>((resolve) => clock.after(retryMs, resolve));
    }
  }

  async #leaderBefore(deadlineMs: MonotonicMs): Promise<bigint> {
    const { leaderWatch, clock } = this.#deps;
    const leftMs = Math.max(0, deadlineMs - clock.monotonicMs());
    if (!(await leaderWatch.until((leader) => leader !== 0n, leftMs))) throw etcdError("NoLeader");
    return leaderWatch.leader;
  }

  async #tryOnce<Response>(call: LeaderCall<Response>, leader: bigint): Promise<Response | undefined> {
    try {
      return await call.forwardTo(leader);
    } catch (error) {
      if (error instanceof EtcdError && call.isFinal(error)) throw error;
      this.#deps.logger.debug("the leader did not respond; retrying", {
        what: call.what,
        leader: leader.toString(16),
        error: error instanceof Error ? error.message : String(error),
      });
      return undefined;
    }
  }
}
