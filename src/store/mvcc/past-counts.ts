import type { NodeId } from "./node-memory.ts";

/** Paginated lists that can run at once without evicting each other's counts. */
const revisionsMax = 8;
/** About 0.5 MB for each revision. Beyond it, the revision's counts are dropped and computed again. */
const nodesMax = 16_384;

/**
 * Caches how many keys below a node were alive at a past revision. Each page of a list reports the count of the whole
 * rest of its range, so without the cache a list of keys that have changed since takes quadratic time.
 *
 * Writes do not change the past. A count stays valid until keys leave its node, or move into it from another.
 */
export class PastCounts {
  /** The least recently used revision comes first. */
  readonly #revisions = new Map<number, Map<NodeId, number>>();

  /** Returns the counts of a revision, to which the caller adds. */
  at(revision: number): Map<NodeId, number> {
    const known = this.#revisions.get(revision);
    const counts = known !== undefined && known.size < nodesMax ? known : new Map<NodeId, number>();
    this.#revisions.delete(revision);
    if (this.#revisions.size === revisionsMax) this.#revisions.delete(this.#revisions.keys().next().value!);
    this.#revisions.set(revision, counts);
    return counts;
  }

  forget(node: NodeId): void {
    for (const counts of this.#revisions.values()) counts.delete(node);
  }

  clear(): void {
    if (this.#revisions.size > 0) this.#revisions.clear();
  }
}
