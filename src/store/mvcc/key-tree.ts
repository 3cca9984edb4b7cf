import { isBelow, KeyNodes, SearchKey, sharedBytes } from "./key-nodes.ts";
import type { NodeId } from "./node-memory.ts";
import { PastCounts } from "./past-counts.ts";

// A B+ tree of keys in byte order, with a number each. Its leaves are linked. An inner node has a separator between two
// children: keys from the separator on are in the second one. The first words of a node belong to the tree:
//
//   0   f64  newest     no key below has a newer record than this revision
//   8   i32  alive      number of live keys below
//   12  i32  stale      number of keys below that compaction must examine
//   16  i32  next       leaf: the next one, -1 for the last; inner node: its first child (the others are its payloads)
//   20  i32  previous   leaf: the one before, -1 for the first
//
// A leaf has keys, unless it is the root. An inner node has at least one child, the root two.

const aliveAt = 2;
const staleAt = 3;
const nextAt = 4;
const firstChildAt = 4;
const previousAt = 5;

/** The two lowest bits of the numbers in leaves are flags. */
export const aliveMark = 1;
export const staleMark = 2;

/** A leaf of this size holds about a hundred keys, so inserts are cheap and the inner levels stay small. */
const nodeBytesDefault = 4096;
/** A node that is filled to less than `sparseShare` is merged with a sibling if the result fits in `mergedShare`. */
const sparseShare = 0.25;
const mergedShare = 0.625;

/** The slot in the leaf, then the index of the child at each level above. */
export type TreePath = readonly number[];

export class KeyTree {
  readonly pastCounts: PastCounts = new PastCounts();
  readonly #nodes: KeyNodes;
  readonly #nodeBytes: number;
  #root: NodeId;
  /** Levels above the leaves. */
  #height = 0;
  /** The key looked up last. It can be added or removed without another lookup. */
  readonly #key = new SearchKey();
  /** The path to `#key`. For each level from the leaves up, these hold the node and the index of the child taken. */
  readonly #path: NodeId[] = [];
  readonly #children: number[] = [];
  /** The position of `#key` in its leaf, as returned by `KeyNodes.search`. */
  #found = -1;
  /** For `findForward`, `#end` caches the exclusive upper bound of the leaf `#endOf`. The last leaf has no bound. */
  #endOf: NodeId = -1;
  readonly #end = new SearchKey();
  #isLast = false;
  readonly #first = new SearchKey();
  readonly #last = new SearchKey();

  /** @param nodeBytes a power of two, at least 256 */
  constructor(nodeBytes: number = nodeBytesDefault) {
    this.#nodeBytes = nodeBytes;
    this.#nodes = new KeyNodes(nodeBytes);
    this.#root = this.#newNode();
  }

  #newNode(): NodeId {
    const { memory } = this.#nodes;
    const id = memory.allocate();
    this.#nodes.clear(id, this.#key, 0);
    memory.setDouble(id, 0);
    memory.setWord(id, aliveAt, 0);
    memory.setWord(id, staleAt, 0);
    memory.setWord(id, nextAt, -1);
    memory.setWord(id, previousAt, -1);
    return id;
  }

  get alive(): number {
    return this.aliveIn(this.#root);
  }

  get root(): NodeId {
    return this.#root;
  }

  get height(): number {
    return this.#height;
  }

  get nodeCount(): number {
    return this.#nodes.memory.count;
  }

  // ---- Iterating over leaves. Any change of the tree invalidates it.

  count(node: NodeId): number {
    return this.#nodes.count(node);
  }

  next(leaf: NodeId): NodeId {
    return this.#nodes.memory.word(leaf, nextAt);
  }

  previous(leaf: NodeId): NodeId {
    return this.#nodes.memory.word(leaf, previousAt);
  }

  get lastLeaf(): NodeId {
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) node = this.child(node, this.count(node));
    return node;
  }

  number(leaf: NodeId, slot: number): number {
    return this.#nodes.payload(leaf, slot);
  }

  key(leaf: NodeId, slot: number): string {
    return this.readKey(leaf, slot).toString();
  }

  /** The result is valid until the next call of any method. */
  readKey(leaf: NodeId, slot: number): SearchKey {
    this.#nodes.read(leaf, slot, this.#first);
    return this.#first;
  }

  aliveIn(node: NodeId): number {
    return this.#nodes.memory.word(node, aliveAt);
  }

  staleIn(node: NodeId): number {
    return this.#nodes.memory.word(node, staleAt);
  }

  newestIn(node: NodeId): number {
    return this.#nodes.memory.double(node);
  }

  // ---- Lookups

  /** The key's number, or -1. */
  find(key: string): number {
    this.#key.set(key);
    return this.#descend();
  }

  findBytes(bytes: Uint8Array, start: number, end: number): number {
    this.#key.setBytes(bytes, start, end);
    return this.#descend();
  }

  #descend(): number {
    const nodes = this.#nodes;
    const key = this.#key;
    this.#endOf = -1;
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const found = nodes.search(node, key);
      const child = found >= 0 ? found + 1 : ~found;
      this.#path[level] = node;
      this.#children[level] = child;
      node = this.child(node, child);
    }
    this.#path[0] = node;
    this.#found = nodes.search(node, key);
    return this.#found < 0 ? -1 : nodes.payload(node, this.#found);
  }

  child(node: NodeId, child: number): NodeId {
    const nodes = this.#nodes;
    return child === 0 ? nodes.memory.word(node, firstChildAt) : nodes.payload(node, child - 1);
  }

  /** Like `findBytes`, for a key >= the previous one, if only `insert` and `renumber` were called since. */
  findForward(bytes: Uint8Array, start: number, end: number): number {
    this.#key.setBytes(bytes, start, end);
    const leaf = this.#path[0];
    if (leaf === undefined) return this.#descend();
    if (this.#endOf !== leaf) this.#findEnd(leaf);
    if (!this.#isLast && !isBelow(this.#key, this.#end)) return this.#descend();
    this.#found = this.#nodes.search(leaf, this.#key, this.slot);
    return this.found;
  }

  /** The current leaf ends at the next separator of the lowest node on the path that has one. */
  #findEnd(leaf: NodeId): void {
    this.#endOf = leaf;
    this.#isLast = true;
    for (let level = 1; level <= this.#height && this.#isLast; level++) {
      const node = this.#path[level]!;
      const child = this.#children[level]!;
      if (child === this.count(node)) continue;
      this.#nodes.read(node, child, this.#end);
      this.#isLast = false;
    }
  }

  /** Number of the key looked up last, or -1. */
  get found(): number {
    return this.#found < 0 ? -1 : this.#nodes.payload(this.#path[0]!, this.#found);
  }

  /** Leaf of the key looked up last, or where it would be. */
  get leaf(): NodeId {
    return this.#path[0]!;
  }

  /** The slot of the key looked up last, or the slot where it would be inserted. */
  get slot(): number {
    return this.#found < 0 ? ~this.#found : this.#found;
  }

  /** The path to the key looked up last. */
  way(): TreePath {
    return [this.slot, ...this.#children.slice(1, this.#height + 1)];
  }

  // ---- Changes to the key looked up last

  /** Changes the number of the key, which must exist. @param newest revision of its newest record */
  renumber(number: number, newest: number): void {
    const leaf = this.#path[0]!;
    const before = this.#nodes.payload(leaf, this.#found);
    this.#nodes.setPayload(leaf, this.#found, number);
    this.#updateCounters(number, before, newest);
  }

  /** Adds the key, which must not exist. */
  insert(number: number, newest: number): void {
    const entry = { key: this.#key, payload: number };
    while (!this.#nodes.insert(this.#path[0]!, ~this.#found, entry)) {
      this.#split(0);
      this.#descend();
    }
    this.#found = ~this.#found;
    this.#updateCounters(number, 0, newest);
  }

  /** Updates the counters at all levels from the flags. */
  #updateCounters(number: number, before: number, newest: number): void {
    const { memory } = this.#nodes;
    const alive = (number & aliveMark) - (before & aliveMark);
    const stale = ((number & staleMark) - (before & staleMark)) / staleMark;
    for (let level = 0; level <= this.#height; level++) {
      const node = this.#path[level]!;
      if (alive !== 0) memory.setWord(node, aliveAt, memory.word(node, aliveAt) + alive);
      if (stale !== 0) memory.setWord(node, staleAt, memory.word(node, staleAt) + stale);
      if (memory.double(node) < newest) memory.setDouble(node, newest);
    }
  }

  /** Removes the key, which must exist. */
  remove(): void {
    const leaf = this.#path[0]!;
    const before = this.#nodes.payload(leaf, this.#found);
    this.#updateCounters(0, before, 0);
    this.#nodes.remove(leaf, this.#found);
    this.#rebalance();
  }

  /** Replaces the number of each stale key in the current leaf. If the callback returns -1, the key is removed. */
  renumberStale(renumber: (number: number) => number): void {
    const leaf = this.#path[0]!;
    for (let slot = this.count(leaf) - 1; slot >= 0; slot--) {
      const before = this.#nodes.payload(leaf, slot);
      if ((before & staleMark) === 0) continue;
      const after = renumber(before);
      if (after === before) continue;
      this.#updateCounters(Math.max(after, 0), before, 0);
      if (after < 0) this.#nodes.remove(leaf, slot);
      else this.#nodes.setPayload(leaf, slot, after);
    }
    this.#rebalance();
  }

  /**
   * Splits the path's node at this level. If the parent has no room for the separator, splits the parent instead. The
   * caller must look up the key again afterwards.
   */
  #split(level: number): void {
    if (level === this.#height) this.#addRoot();
    const nodes = this.#nodes;
    const node = this.#path[level]!;
    const count = nodes.count(node);
    // Keys are often inserted in ascending order. Splitting at the end then leaves full nodes, not half-empty ones.
    const isAscending = (level === 0 ? this.slot : this.#children[level]!) === count;
    const right = this.#newNode();
    const at = isAscending ? (level === 0 ? count : count - 1) : count >>> 1;
    const separator = level === 0 ? this.#separatorAt(node, at) : this.#readKey(node, at);
    const parent = this.#path[level + 1]!;
    const entry = { key: separator, payload: right };
    if (!nodes.insert(parent, this.#children[level + 1]!, entry)) {
      nodes.memory.release(right);
      this.#split(level + 1);
      return;
    }
    if (level === 0) this.#moveKeys(node, at, right);
    else this.#moveChildren(node, at, right);
    this.pastCounts.forget(node);
    for (const half of [node, right]) this.#sum(half, level);
  }

  /** Adds a new root above the current one. */
  #addRoot(): void {
    const { memory } = this.#nodes;
    const child = this.#root;
    this.#root = this.#newNode();
    memory.setWord(this.#root, firstChildAt, child);
    this.#height++;
    this.#path[this.#height] = this.#root;
    this.#children[this.#height] = 0;
    this.#sum(this.#root, this.#height);
  }

  #readKey(node: NodeId, slot: number): SearchKey {
    this.#nodes.read(node, slot, this.#last);
    return this.#last;
  }

  /**
   * The shortest separator: greater than the key before the slot, and at most the key in the slot or the key being
   * inserted.
   */
  #separatorAt(leaf: NodeId, slot: number): SearchKey {
    const separator = this.#last;
    this.#nodes.read(leaf, slot - 1, this.#first);
    if (slot < this.#nodes.count(leaf)) this.#nodes.read(leaf, slot, separator);
    else separator.setBytes(this.#key.bytes, 0, this.#key.length);
    separator.resize(sharedBytes(this.#first, separator) + 1);
    return separator;
  }

  #moveKeys(leaf: NodeId, slot: number, right: NodeId): void {
    const nodes = this.#nodes;
    const { memory } = nodes;
    const count = nodes.count(leaf);
    nodes.read(leaf, Math.min(slot, count - 1), this.#first);
    if (slot < count) nodes.read(leaf, count - 1, this.#last);
    const last = slot < count ? this.#last : this.#key;
    nodes.clear(right, this.#first, sharedBytes(this.#first, last));
    this.#moveTail(leaf, slot, right);
    const next = memory.word(leaf, nextAt);
    memory.setWord(right, nextAt, next);
    memory.setWord(right, previousAt, leaf);
    memory.setWord(leaf, nextAt, right);
    if (next >= 0) memory.setWord(next, previousAt, right);
    memory.setDouble(right, memory.double(leaf));
  }

  #moveTail(node: NodeId, slot: number, right: NodeId): void {
    const nodes = this.#nodes;
    const end = nodes.count(node);
    nodes.append(right, node, { first: slot, end });
    nodes.cut(node, slot);
    if (slot < end) nodes.tighten(node);
  }

  /** The separator at the slot moves up: its child becomes the first of the right node. */
  #moveChildren(node: NodeId, slot: number, right: NodeId): void {
    const nodes = this.#nodes;
    const count = nodes.count(node);
    nodes.memory.setWord(right, firstChildAt, this.child(node, slot + 1));
    if (slot + 1 < count) {
      nodes.read(node, slot + 1, this.#first);
      nodes.read(node, count - 1, this.#last);
      nodes.clear(right, this.#first, sharedBytes(this.#first, this.#last));
    }
    this.#moveTail(node, slot + 1, right);
    nodes.remove(node, slot);
  }

  /** Recomputes the totals of a node. A leaf keeps its newest revision, which may be too high. */
  #sum(node: NodeId, level: number): void {
    const nodes = this.#nodes;
    const { memory } = nodes;
    const count = nodes.count(node);
    let alive = 0;
    let stale = 0;
    if (level === 0) {
      for (let slot = 0; slot < count; slot++) {
        const number = nodes.payload(node, slot);
        alive += number & aliveMark;
        stale += (number & staleMark) / staleMark;
      }
    } else {
      let newest = 0;
      for (let at = 0; at <= count; at++) {
        const child = this.child(node, at);
        alive += this.aliveIn(child);
        stale += this.staleIn(child);
        newest = Math.max(newest, this.newestIn(child));
      }
      memory.setDouble(node, newest);
    }
    memory.setWord(node, aliveAt, alive);
    memory.setWord(node, staleAt, stale);
  }

  /** After a removal: removes empty nodes on the path and merges sparse ones. */
  #rebalance(): void {
    this.pastCounts.clear();
    for (let level = 0; level < this.#height; level++) {
      const node = this.#path[level]!;
      const isEmpty = level === 0 ? this.count(node) === 0 : this.#nodes.memory.word(node, firstChildAt) < 0;
      if (isEmpty) this.#drop(level);
      else if (!this.#isSparse(node) || !this.#mergeAround(level)) break;
    }
    while (this.#height > 0 && this.count(this.#root) === 0) {
      const root = this.#root;
      this.#root = this.child(root, 0);
      this.#nodes.memory.release(root);
      this.#height--;
    }
  }

  #isSparse(node: NodeId): boolean {
    return this.#nodes.usedBytes(node) < this.#nodeBytes * sparseShare;
  }

  /** Removes the empty node of this level from its parent. */
  #drop(level: number): void {
    const nodes = this.#nodes;
    const node = this.#path[level]!;
    const parent = this.#path[level + 1]!;
    const child = this.#children[level + 1]!;
    if (level === 0) this.#unlink(node);
    nodes.memory.release(node);
    if (child > 0) {
      nodes.remove(parent, child - 1);
      return;
    }
    const hasOthers = nodes.count(parent) > 0;
    nodes.memory.setWord(parent, firstChildAt, hasOthers ? this.child(parent, 1) : -1);
    if (hasOthers) nodes.remove(parent, 0);
  }

  #unlink(leaf: NodeId): void {
    const { memory } = this.#nodes;
    const next = memory.word(leaf, nextAt);
    const previous = memory.word(leaf, previousAt);
    if (next >= 0) memory.setWord(next, previousAt, previous);
    if (previous >= 0) memory.setWord(previous, nextAt, next);
  }

  #mergeAround(level: number): boolean {
    const child = this.#children[level + 1]!;
    const last = this.count(this.#path[level + 1]!);
    return (child < last && this.#merge(level, child)) || (child > 0 && this.#merge(level, child - 1));
  }

  /** Merges the node at index `child` of its parent with its right sibling. Returns false if they are too large. */
  #merge(level: number, child: number): boolean {
    const nodes = this.#nodes;
    const parent = this.#path[level + 1]!;
    const left = this.child(parent, child);
    const right = this.child(parent, child + 1);
    const shared = this.#sharedOver(left, right, level === 0 ? undefined : { parent, child });
    const bytes = nodes.bytesWith(left, shared) + nodes.bytesWith(right, shared);
    if (bytes > this.#nodeBytes * mergedShare) return false;
    nodes.rewrite(left, this.#first, shared);
    if (level > 0) {
      nodes.read(parent, child, this.#last);
      const first = nodes.memory.word(right, firstChildAt);
      nodes.insert(left, nodes.count(left), { key: this.#last, payload: first });
    }
    nodes.append(left, right, { first: 0, end: nodes.count(right) });
    if (level === 0) {
      this.#unlink(right);
      const newest = Math.max(this.newestIn(left), this.newestIn(right));
      nodes.memory.setDouble(left, newest);
    }
    nodes.remove(parent, child);
    nodes.memory.release(right);
    this.#sum(left, level);
    return true;
  }

  /** Length of the prefix that all keys of two siblings share, with the separator if there is one. Sets `#first`. */
  #sharedOver(
    left: NodeId,
    right: NodeId,
    between: { readonly parent: NodeId; readonly child: number } | undefined,
  ): number {
    const nodes = this.#nodes;
    const [first, last] = [this.#first, this.#last];
    if (nodes.count(left) > 0) nodes.read(left, 0, first);
    else nodes.read(between!.parent, between!.child, first);
    if (nodes.count(right) > 0) nodes.read(right, nodes.count(right) - 1, last);
    else nodes.read(between!.parent, between!.child, last);
    return sharedBytes(first, last);
  }
}
