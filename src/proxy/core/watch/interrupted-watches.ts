import type { ClientSession, History, MemberPool } from "../members/member-pool.ts";

/**
 * Counts the watchers of one client connection that the proxy has ended because no member was available. Clients
 * recreate them at their old revisions, which refer to different events if the cluster was restored in the meantime.
 */
export class InterruptedWatches {
  readonly #session: ClientSession;
  readonly #pool: Pick<MemberPool, "history">;

  constructor(session: ClientSession, pool: Pick<MemberPool, "history">) {
    this.#session = session;
    this.#pool = pool;
  }

  add(count: number, history: History): void {
    if (count === 0) return;
    const before = this.#session.interrupted;
    this.#session.interrupted = { history: before?.history ?? history, count: count + (before?.count ?? 0) };
  }

  /**
   * Treats a new watcher with a start revision as the replacement of an interrupted one.
   * @returns whether the cluster was restored or recovered since the interruption
   */
  takeIsStale(): boolean {
    const { interrupted } = this.#session;
    if (interrupted === undefined) return false;
    const { count, history } = interrupted;
    this.#session.interrupted = count > 1 ? { count: count - 1, history } : undefined;
    return history !== this.#pool.history;
  }
}
