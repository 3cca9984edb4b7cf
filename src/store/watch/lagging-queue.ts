import { Queue } from "../../platform/base/index.ts";
import { watchersPerRound } from "./limits.ts";
import type { Watcher } from "./watcher.ts";

/**
 * Unsynced watchers queued to read the history. Cancelled ones are skipped. They are served in rounds, in order of
 * arrival. Each round is sorted by revision and key, so that watchers that need the same events follow each other.
 */
export class LaggingQueue {
  /** The number of the current round. */
  round = 0;
  readonly #waiting = new Queue<Watcher>();
  /** The rest of the current round, with the next watcher last. */
  readonly #current: Watcher[] = [];

  add(watcher: Watcher): void {
    this.#waiting.push(watcher);
  }

  /** The next watcher that is still behind; it stays first until `shift`. */
  first(): Watcher | undefined {
    const current = this.#current;
    while (current.at(-1)?.state.kind === "cancelled") current.pop();
    if (current.length === 0) this.#beginRound();
    return current.at(-1);
  }

  shift(): void {
    this.#current.pop();
  }

  #beginRound(): void {
    this.round++;
    while (this.#current.length < watchersPerRound) {
      const watcher = this.#waiting.shift();
      if (watcher === undefined) break;
      if (watcher.state.kind !== "cancelled") this.#current.push(watcher);
    }
    this.#current.sort(compareWatchers).reverse();
  }
}

function compareWatchers(a: Watcher, b: Watcher): number {
  const [keyA, keyB] = [a.group.range.key, b.group.range.key];
  return readNextRevision(a) - readNextRevision(b) || (keyA === keyB ? 0 : keyA < keyB ? -1 : 1);
}

function readNextRevision({ state }: Watcher): number {
  return state.kind === "catching-up" ? state.nextRevision : 0;
}
