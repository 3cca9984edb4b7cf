import type { Key } from "../mvcc/index.ts";

/** Keys from `key` up to, but not including, `upper`. */
export interface Interval {
  readonly key: Key;
  readonly upper: string;
}

/** This string sorts after every key, because keys have no character above \xff. */
export const aboveAllKeys = "\u0100";

interface Node<I> {
  readonly interval: I;
  readonly priority: number;
  left: Node<I> | undefined;
  right: Node<I> | undefined;
  /** The largest `upper` in this node's subtree. It lets a search skip subtrees that end before the key. */
  largestUpper: string;
}

type Tree<I> = Node<I> | undefined;

/**
 * A set of intervals, as a treap: a search tree by start, in which every node has a random priority, higher than those
 * below it. That keeps it balanced. An update takes O(log n); finding the k intervals that contain a key takes O(log n
 * + k).
 */
export class IntervalSet<I extends Interval> {
  #root: Tree<I>;
  #size = 0;
  #priority = 1;

  get size(): number {
    return this.#size;
  }

  /** `interval` must not be in the set. */
  add(interval: I): void {
    this.#size++;
    // A linear congruential generator (Numerical Recipes).
    this.#priority = (Math.imul(this.#priority, 1_664_525) + 1_013_904_223) >>> 0;
    const { upper: largestUpper } = interval;
    const node = { interval, priority: this.#priority, left: undefined, right: undefined };
    this.#root = insert(this.#root, { ...node, largestUpper });
  }

  /** `interval` must be in the set. */
  remove(interval: I): void {
    this.#size--;
    this.#root = remove(this.#root, interval);
  }

  /** Appends the intervals that contain `key` to `found`. */
  collect(key: Key, found: I[]): void {
    collect(this.#root, key, found);
  }
}

function collect<I extends Interval>(node: Tree<I>, key: Key, found: I[]): void {
  if (node === undefined || node.largestUpper <= key) return;
  collect(node.left, key, found);
  const { interval } = node;
  if (interval.key > key) return;
  if (key < interval.upper) found.push(interval);
  collect(node.right, key, found);
}

function isBefore(a: Interval, b: Interval): boolean {
  return a.key === b.key ? a.upper < b.upper : a.key < b.key;
}

function insert<I extends Interval>(tree: Tree<I>, added: Node<I>): Node<I> {
  if (tree === undefined) return added;
  if (added.priority > tree.priority) {
    [added.left, added.right] = split(tree, added.interval);
    return updated(added);
  }
  if (isBefore(added.interval, tree.interval)) tree.left = insert(tree.left, added);
  else tree.right = insert(tree.right, added);
  return updated(tree);
}

/** Splits the tree into the intervals up to `at` and those after it. */
function split<I extends Interval>(tree: Tree<I>, at: I): [Tree<I>, Tree<I>] {
  if (tree === undefined) return [undefined, undefined];
  if (isBefore(at, tree.interval)) {
    const [before, after] = split(tree.left, at);
    tree.left = after;
    return [before, updated(tree)];
  }
  const [before, after] = split(tree.right, at);
  tree.right = before;
  return [updated(tree), after];
}

/** Returns the tree unchanged if the interval is not in it. */
function remove<I extends Interval>(tree: Tree<I>, interval: I): Tree<I> {
  if (tree === undefined) return undefined;
  if (tree.interval === interval) return join(tree.left, tree.right);
  const { left, right } = tree;
  // If the bounds are equal, the interval may be in either subtree.
  if (!isBefore(tree.interval, interval)) tree.left = remove(left, interval);
  if (!isBefore(interval, tree.interval)) tree.right = remove(right, interval);
  return updated(tree);
}

/** All intervals of the first tree come before those of the second one. */
function join<I extends Interval>(first: Tree<I>, second: Tree<I>): Tree<I> {
  if (first === undefined || second === undefined) return first ?? second;
  if (first.priority > second.priority) {
    first.right = join(first.right, second);
    return updated(first);
  }
  second.left = join(first, second.left);
  return updated(second);
}

function updated<I extends Interval>(node: Node<I>): Node<I> {
  let largest = node.interval.upper;
  if (node.left !== undefined && node.left.largestUpper > largest) largest = node.left.largestUpper;
  if (node.right !== undefined && node.right.largestUpper > largest) {
    largest = node.right.largestUpper;
  }
  node.largestUpper = largest;
  return node;
}
