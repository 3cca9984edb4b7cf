import type { ChangesFound } from "../mvcc/index.ts";
import { WatchEvent } from "./event.ts";
import type { WatchRange } from "./watcher.ts";

/** Sorting a slice by key costs about as much as filtering it this many times. */
const filtersPerSort = 12;

/** The events of the revisions from `from` to just before `next`, which several watchers may select from. */
export class HistorySlice {
  readonly from: number;
  readonly next: number;
  /** An upper bound on the size of the prev_kv encodings that the slice's events have cached. */
  encodedBytes = 0;
  readonly #events: readonly WatchEvent[];
  #filters = 0;
  /** The positions in `#events`, in the order of their keys. */
  #byKey: Uint32Array | undefined;

  constructor(from: number, { changes, next }: ChangesFound) {
    this.from = from;
    this.next = next;
    this.#events = changes.map((change) => new WatchEvent(change));
  }

  covers(revision: number): boolean {
    return this.from <= revision && revision < this.next;
  }

  /** A lower bound on the changes of all keys. A lookup sees only some, but each revision has at least one. */
  get changeCount(): number {
    return Math.max(this.#events.length, this.next - this.from);
  }

  /** The events of the range, in the order of the history. */
  findEvents(range: WatchRange): WatchEvent[] {
    const events = this.#events;
    if (this.#filters++ < filtersPerSort) return events.filter(({ change }) => range.holds(change.key));
    const keyAt = (position: number): string => events[position]!.change.key;
    this.#byKey ??= Uint32Array.from(events.keys()).sort((a, b) => (keyAt(a) < keyAt(b) ? -1 : 1));
    const byKey = this.#byKey;
    let first = 0;
    for (let end = byKey.length; first < end;) {
      const middle = (first + end) >>> 1;
      if (keyAt(byKey[middle]!) < range.key) first = middle + 1;
      else end = middle;
    }
    let end = first;
    while (end < byKey.length && range.holds(keyAt(byKey[end]!))) end++;
    const found: WatchEvent[] = [];
    for (const position of byKey.slice(first, end).sort()) found.push(events[position]!);
    return found;
  }
}
