import { hashOfKey, ShardedMap } from "../../platform/base/index.ts";

/** When a node expires. */
interface Expiration {
  readonly path: string;
  readonly atNs: bigint;
  /** Place in the heap. */
  place: number;
}

/**
 * The nodes with a TTL, the next one to expire first: a binary heap. Nodes that expire at the same moment leave it in
 * the same order as in upstream etcd (Go's container/heap), so that members agree on the indexes of their events.
 */
export class Expirations {
  readonly #heap: Expiration[] = [];
  readonly #byPath = new ShardedMap<string, Expiration>(hashOfKey);

  /** The next node to expire. */
  get first(): Pick<Expiration, "path" | "atNs"> | undefined {
    return this.#heap[0];
  }

  /** Sets or replaces a node's expiration time. Passing undefined removes it. */
  set(path: string, atNs: bigint | undefined): void {
    this.delete(path);
    if (atNs === undefined) return;
    const added = { path, atNs, place: this.#heap.length };
    this.#byPath.set(path, added);
    this.#heap.push(added);
    this.#siftUp(added.place);
  }

  delete(path: string): void {
    const found = this.#byPath.get(path);
    if (found === undefined) return;
    this.#byPath.delete(path);
    const { place } = found;
    const last = this.#heap.length - 1;
    if (place !== last) {
      this.#swap(place, last);
      if (!this.#siftDown(place, last)) this.#siftUp(place);
    }
    this.#heap.pop();
  }

  #swap(a: number, b: number): void {
    const one = this.#heap[a]!;
    const other = this.#heap[b]!;
    one.place = b;
    other.place = a;
    this.#heap[a] = other;
    this.#heap[b] = one;
  }

  #isBefore(a: number, b: number): boolean {
    return this.#heap[a]!.atNs < this.#heap[b]!.atNs;
  }

  #siftUp(from: number): void {
    for (let at = from; at > 0;) {
      const parent = (at - 1) >> 1;
      if (!this.#isBefore(at, parent)) return;
      this.#swap(parent, at);
      at = parent;
    }
  }

  /** Moves the item at `from` down the heap, and returns whether it has moved. */
  #siftDown(from: number, end: number): boolean {
    let at = from;
    for (;;) {
      const left = 2 * at + 1;
      if (left >= end) break;
      const right = left + 1;
      const least = right < end && this.#isBefore(right, left) ? right : left;
      if (!this.#isBefore(least, at)) break;
      this.#swap(at, least);
      at = least;
    }
    return at > from;
  }
}
