import type { Revision } from "../backend/index.ts";
import type { EntryId, EntryTable } from "./entry-table.ts";
import { type OlderList, olderAt, olderRevision } from "./older-revision-lists.ts";
import { compareRevisions } from "./revision.ts";

/** A revision of a key. A `place` just after its earlier revisions stands for the newest one. */
interface KeyRevision extends Revision {
  readonly id: EntryId;
  readonly older: OlderList;
  readonly place: number;
}

const noRevisions: OlderList = [];

/**
 * Iterates over the revisions of several keys in the order of the history. The cost does not depend on how many of them
 * remain unread. Any change of the index invalidates it.
 */
export class RevisionMerge {
  readonly #table: EntryTable;
  /** A binary min-heap with the next revision of each key. */
  readonly #heap: KeyRevision[];

  /** Each key must have a revision at or after `from`. */
  constructor(table: EntryTable, { ids, from }: { readonly ids: readonly EntryId[]; readonly from: number }) {
    this.#table = table;
    this.#heap = ids.map((id) => {
      const older = table.older(id) ?? noRevisions;
      return this.#read({ id, older }, olderAt(older, from - 1) + 2);
    });
    for (let at = (ids.length >>> 1) - 1; at >= 0; at--) this.#siftDown(this.#heap[at]!, at);
  }

  /** Returns undefined at the end. */
  next(): Revision | undefined {
    const heap = this.#heap;
    const first = heap[0];
    if (first === undefined) return undefined;
    const successor = first.place < first.older.length ? this.#read(first, first.place + 2) : heap.pop()!;
    if (heap.length > 0) this.#siftDown(successor, 0);
    return first;
  }

  #read({ id, older }: Pick<KeyRevision, "id" | "older">, place: number): KeyRevision {
    if (place === older.length) return { main: this.#table.mod(id), sub: this.#table.sub(id), id, older, place };
    const { main, sub } = olderRevision(older, place);
    return { main, sub, id, older, place };
  }

  #siftDown(item: KeyRevision, at: number): void {
    const heap = this.#heap;
    for (let child = 2 * at + 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && compareRevisions(heap[child + 1]!, heap[child]!) < 0) child++;
      if (compareRevisions(item, heap[child]!) < 0) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = item;
  }
}
