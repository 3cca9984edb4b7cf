import type { ClientSession, History, MemberPool } from "../members/member-pool.ts";

/**
 * Watchers that the proxy has ended on one client connection, for lack of a member. Clients create them again at their
 * old revisions, which mean something else if the cluster was restored meanwhile.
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

  /** Counts a new watcher with a start revision as one of them. @returns whether that is of an earlier history */
  takeIsStale(): boolean {
    const { interrupted } = this.#session;
    if (interrupted === undefined) return false;
    const { count, history } = interrupted;
    this.#session.interrupted = count > 1 ? { count: count - 1, history } : undefined;
    return history !== this.#pool.history;
  }
}
