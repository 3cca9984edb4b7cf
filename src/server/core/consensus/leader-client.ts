import { type Clock, EtcdError, errorMessage, etcdError, type Logger, sleep } from "../../../platform/base/index.ts";
import type { LeaderWatch } from "./leader-watch.ts";

/** A request that only the leader can serve. */
export interface LeaderCall<Response> {
  /** Describes the request, for messages. */
  readonly what: string;
  /** Serves the request locally if this member is the leader; otherwise returns undefined. */
  runLocally(): Promise<Response | undefined>;
  /** `replaced` aborts when there is a new leader. A request that is safe to repeat must then stop waiting. */
  forwardTo(leader: bigint, replaced: AbortSignal): Promise<Response>;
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
    const { clock, leaderWatch, ownId, timeoutMs } = this.#deps;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      const own = await call.runLocally();
      if (own !== undefined) return own;
      const leftMs = Math.max(0, deadlineMs - clock.monotonicMs());
      if (!(await leaderWatch.until((leader) => leader !== 0n, leftMs))) throw etcdError("NoLeader");
      const response = leaderWatch.leader === ownId ? undefined : await this.#forward(call);
      if (response !== undefined) return response;
      if (clock.monotonicMs() >= deadlineMs) throw etcdError("Timeout");
      await sleep(clock, retryMs);
    }
  }

  async #forward<Response>(call: LeaderCall<Response>): Promise<Response | undefined> {
    const { leader, replaced } = this.#deps.leaderWatch;
    try {
      return await call.forwardTo(leader, replaced);
    } catch (error) {
      if (error instanceof EtcdError && call.isFinal(error)) throw error;
      this.#deps.logger.debug("the leader did not respond; retrying", {
        what: call.what,
        leader: leader.toString(16),
        error: errorMessage(error),
      });
      return undefined;
    }
  }
}
