// Reads a range of the key tree. Each node knows its live keys and its newest revision, so whole nodes can be skipped.
import type { SearchKey } from "./key-nodes.ts";
import { aliveMark, type KeyTree, type TreePath } from "./key-tree.ts";
import type { NodeId } from "./node-memory.ts";
import type { ChangesQuery, Key, KeyBounds, OrderedBounds } from "./store-contract.ts";

/** Returns the exclusive end of a range, or undefined if it is unbounded. An inverted range becomes empty. */
function findUpperBound({ key, end }: KeyBounds): Key | undefined {
  if (end === "\0") return undefined;
  // The smallest key greater than `key` is key + "\0".
  if (end === "") return `${key}\0`;
  return end < key ? key : end;
}

/** Iterates over the keys of a range in its order. Any change of the tree invalidates it. */
export class KeyWalk {
  readonly #tree: KeyTree;
  readonly #aliveAt: number;
  readonly #direction: 1 | -1;
  /** The position of the range's lowest key, and the position after its highest. */
  readonly #lowLeaf: NodeId;
  readonly #lowSlot: number;
  readonly #highLeaf: NodeId;
  readonly #highSlot: number;
  #leaf: NodeId = -1;
  #slot = 0;
  /** The keys of this leaf that are still to be visited, including the current one. */
  #left = 0;

  /** @param aliveAt - skips leaves in which no key is alive at this revision */
  constructor(tree: KeyTree, range: OrderedBounds, aliveAt: number) {
    this.#tree = tree;
    this.#aliveAt = aliveAt;
    this.#direction = range.isDescending ? -1 : 1;
    const upperBound = findUpperBound(range);
    if (upperBound !== undefined) tree.find(upperBound);
    this.#highLeaf = upperBound === undefined ? tree.lastLeaf : tree.leaf;
    this.#highSlot = upperBound === undefined ? tree.count(this.#highLeaf) : tree.slot;
    tree.find(range.key);
    this.#lowLeaf = tree.leaf;
    this.#lowSlot = tree.slot;
    this.#enter(range.isDescending ? this.#highLeaf : this.#lowLeaf);
  }

  get isAtEnd(): boolean {
    return this.#leaf < 0;
  }

  /** Neither `number` nor `key` may be read once `isAtEnd` is true. */
  get number(): number {
    return this.#tree.number(this.#leaf, this.#slot);
  }

  get key(): Key {
    return this.#tree.key(this.#leaf, this.#slot);
  }

  /** Like `key`, without creating a string. The result is valid until the tree is used again. */
  readKey(): SearchKey {
    return this.#tree.readKey(this.#leaf, this.#slot);
  }

  step(): void {
    this.#slot += this.#direction;
    if (--this.#left === 0) this.#enter(this.#findNext(this.#leaf));
  }

  #findNext(leaf: NodeId): NodeId {
    if (this.#direction > 0) return leaf === this.#highLeaf ? -1 : this.#tree.next(leaf);
    return leaf === this.#lowLeaf ? -1 : this.#tree.previous(leaf);
  }

  /** Moves to the first leaf from this one on that has a key to visit. */
  #enter(leaf: NodeId): void {
    const tree = this.#tree;
    for (; leaf >= 0; leaf = this.#findNext(leaf)) {
      if (tree.aliveIn(leaf) === 0 && tree.newestIn(leaf) <= this.#aliveAt) continue;
      const first = leaf === this.#lowLeaf ? this.#lowSlot : 0;
      const end = leaf === this.#highLeaf ? this.#highSlot : tree.count(leaf);
      this.#slot = this.#direction > 0 ? first : end - 1;
      this.#left = end - first;
      if (this.#left > 0) break;
    }
    this.#leaf = leaf;
  }
}

/** A node and a range of its keys. An undefined bound means the start or the end of the node. */
interface Part {
  readonly node: NodeId;
  readonly level: number;
  readonly low: TreePath | undefined;
  readonly high: TreePath | undefined;
}

/** The slots [first, end) of a leaf. */
interface LeafSlots {
  readonly leaf: NodeId;
  readonly first: number;
  readonly end: number;
}

interface Visitor {
  /** Whether to leave out everything below the node. `isWhole` means that all of it is in the range. */
  skips(node: NodeId, isWhole: boolean, level: number): boolean;
  visit(slots: LeafSlots): void;
}

function visitRange(tree: KeyTree, range: KeyBounds, visitor: Visitor): void {
  tree.find(range.key);
  const low = tree.way();
  const upperBound = findUpperBound(range);
  if (upperBound !== undefined) tree.find(upperBound);
  const high = upperBound === undefined ? undefined : tree.way();
  visitPart(tree, { node: tree.root, level: tree.height, low, high }, visitor);
}

function visitPart(tree: KeyTree, { node, level, low, high }: Part, visitor: Visitor): void {
  const first = low?.[level] ?? 0;
  const last = high?.[level] ?? tree.count(node);
  if (level === 0) {
    visitor.visit({ leaf: node, first, end: last });
    return;
  }
  for (let at = first; at <= last; at++) {
    const child = tree.child(node, at);
    const childLow = at === first ? low : undefined;
    const childHigh = at === last ? high : undefined;
    if (visitor.skips(child, childLow === undefined && childHigh === undefined, level - 1)) continue;
    visitPart(tree, { node: child, level: level - 1, low: childLow, high: childHigh }, visitor);
  }
}

/** Which keys are counted. */
export interface Counted {
  /** The revision to count at. A node without newer records is counted from its totals and flags alone. */
  readonly revision: number;
  /** Reports whether a key was alive at `revision`. It is called for the keys of leaves that have newer records. */
  readonly isAlive: (number: number) => boolean;
}

export function countAlive(tree: KeyTree, range: KeyBounds, counted: Counted): number {
  let alive = 0;
  let past: Map<NodeId, number> | undefined;
  visitRange(tree, range, {
    skips(node, isWhole, level) {
      if (!isWhole) return false;
      if (tree.newestIn(node) <= counted.revision) alive += tree.aliveIn(node);
      else {
        past ??= tree.pastCounts.at(counted.revision);
        if (!past.has(node)) past.set(node, countNode(tree, { node, level }, counted));
        alive += past.get(node)!;
      }
      return true;
    },
    visit(slots) {
      alive += countSlots(tree, slots, counted);
    },
  });
  return alive;
}

function countNode(tree: KeyTree, { node, level }: Pick<Part, "node" | "level">, counted: Counted): number {
  if (tree.newestIn(node) <= counted.revision) return tree.aliveIn(node);
  if (level === 0) return countSlots(tree, { leaf: node, first: 0, end: tree.count(node) }, counted);
  let alive = 0;
  for (let at = tree.count(node); at >= 0; at--) {
    alive += countNode(tree, { node: tree.child(node, at), level: level - 1 }, counted);
  }
  return alive;
}

function countSlots(tree: KeyTree, { leaf, first, end }: LeafSlots, { revision, isAlive }: Counted): number {
  const isNow = tree.newestIn(leaf) <= revision;
  let alive = 0;
  for (let slot = first; slot < end; slot++) {
    const number = tree.number(leaf, slot);
    if (isNow) alive += number & aliveMark;
    else if (isAlive(number)) alive++;
  }
  return alive;
}

/** The range's slots that may have changed at or after `from`, or undefined if there are more than `keysMax`. */
export function findChangedSlots(tree: KeyTree, query: ChangesQuery): LeafSlots[] | undefined {
  const { from, keysMax } = query;
  const found: LeafSlots[] = [];
  let keys = 0;
  visitRange(tree, query, {
    skips: (node) => keys > keysMax || tree.newestIn(node) < from,
    visit(slots) {
      keys += slots.end - slots.first;
      found.push(slots);
    },
  });
  return keys > keysMax ? undefined : found;
}
