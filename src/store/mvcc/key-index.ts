import type { Slicer } from "../../platform/base/index.ts";
import { assert } from "../../platform/base/index.ts";
import { type Appended, type EntryId, EntryTable, type KeyVersion } from "./entry-table.ts";
import type { BatchedKey, KeyBatch } from "./key-batch.ts";
import { aliveMark, KeyTree, staleMark, type TreePath } from "./key-tree.ts";
import { payloadKeyEnd, payloadKeyStart, type RecordHead } from "./key-value.ts";
import type { NodeId } from "./node-memory.ts";
import type { Key, KeyState, Payload, RangeEnd } from "./store-contract.ts";

// The index consists of a tree of all keys in byte order and an entry table with their metadata. The tree maps each key
// to a number, which is `EntryId * 4` plus the flags `aliveMark` and `staleMark`. Scans test these flags for every key,
// so keeping them in the tree saves reading the table.

/** One step of a sweep skips at most this many leaves without stale keys, which takes about 0.1 ms. */
const sweptLeavesMax = 1000;

/** The state of an entry after a compaction. */
export type SweepResult =
  /** The entry is removed. */
  | "gone"
  /** Only the live record remains: a later compaction has nothing to remove. */
  | "settled"
  | "stale";

export class KeyIndex {
  readonly table = new EntryTable();
  readonly tree: KeyTree;
  #size = 0;
  /** The key at which the tree is positioned. It saves a second lookup when a put finds a key and then records it. */
  #located: Key | undefined;

  constructor(tree: KeyTree = new KeyTree()) {
    this.tree = tree;
  }

  /** The number of entries, including deleted keys that have not been compacted yet. */
  get size(): number {
    return this.#size;
  }

  /** The number of live keys. */
  get alive(): number {
    return this.tree.alive;
  }

  find(key: Key): EntryId | undefined {
    const number = this.tree.find(key);
    this.#located = key;
    return number < 0 ? undefined : entryOf(number);
  }

  /** Like `find`, for the key in a payload that this store wrote and checked. */
  findPayload(payload: Payload): EntryId | undefined {
    const start = payloadKeyStart(payload);
    const end = payloadKeyEnd(payload, start);
    const number = this.tree.findBytes(payload.bytes, start, end);
    this.#located = undefined;
    return number < 0 ? undefined : entryOf(number);
  }

  /** Records a key's newest revision: a put with this create revision and version, or a tombstone if both are 0. */
  record(key: Key, written: Appended, made: KeyVersion): void {
    if (this.#located !== key) this.find(key);
    const { tree, table } = this;
    const found = tree.found;
    const alive = made.version > 0 ? aliveMark : 0;
    if (found < 0) {
      const stale = alive === 0 ? staleMark : 0;
      tree.insert(numberOf(table.add(written, made), alive | stale), written.main);
      this.#size++;
      return;
    }
    const id = entryOf(found);
    table.supersede(id, written, made);
    tree.renumber(numberOf(id, alive | staleMark), written.main);
  }

  /** Adds a record whose key `recordAll` will look up. Records of one key must come in order. */
  gather(record: Appended & RecordHead & Pick<Payload, "bytes">, into: KeyBatch): void {
    const marks = record.version > 0 ? aliveMark : staleMark;
    const number = numberOf(this.table.add(record, record), marks);
    const { keyStart: start, keyEnd: end, main } = record;
    into.add(record.bytes, { start, end, number, main });
  }

  /** Like `record` for a whole batch. The keys are sorted first, so that most lookups stay in the current leaf. */
  async recordAll(batch: KeyBatch, slicer: Slicer): Promise<void> {
    this.tree.find("");
    this.#located = undefined;
    await batch.inOrder((text, key) => this.#recordNext(text, key), slicer);
    batch.clear();
  }

  #recordNext(text: Buffer, { start, end, number, main }: BatchedKey): void {
    const { tree, table } = this;
    const found = tree.findForward(text, start, end);
    if (found < 0) {
      tree.insert(number, main);
      this.#size++;
      return;
    }
    const id = entryOf(found);
    table.absorb(id, entryOf(number));
    tree.renumber(numberOf(id, (number & aliveMark) | staleMark), main);
  }

  /** Removes a deleted key. */
  remove(key: Key): void {
    const number = this.tree.find(key);
    this.#located = undefined;
    assert(number >= 0, "only an entry of the index is removed");
    assert((number & aliveMark) === 0, "a live key is not removed");
    this.tree.remove();
    this.#forget(entryOf(number));
  }

  #forget(id: EntryId): void {
    this.table.remove(id);
    this.#size--;
  }

  /**
   * Finds the next leaf with stale entries, starting at `from`, and lets `examine` compact them. Returns the key at
   * which to continue, or undefined at the end of the index.
   */
  sweep(from: Key, examine: (id: EntryId) => SweepResult): Key | undefined {
    const { tree } = this;
    this.#located = undefined;
    tree.find(from);
    let { leaf } = tree;
    for (let passed = 0; tree.staleIn(leaf) === 0; passed++) {
      leaf = tree.next(leaf);
      if (leaf < 0) return undefined;
      if (passed === sweptLeavesMax) return tree.key(leaf, 0);
    }
    const next = tree.next(leaf);
    const resumeKey = next < 0 ? undefined : tree.key(next, 0);
    tree.find(tree.key(leaf, 0));
    tree.renumberStale((number) => {
      const id = entryOf(number);
      const remains = examine(id);
      if (remains === "stale") return number;
      if (remains === "settled") return number & ~staleMark;
      this.#forget(id);
      return -1;
    });
    return resumeKey;
  }

  /** The live key's state. */
  state(key: Key): KeyState | undefined {
    const id = this.find(key);
    if (id === undefined || this.table.version(id) === 0) return undefined;
    return { createRevision: this.table.created(id), modRevision: this.table.mod(id), version: this.table.version(id) };
  }

  /**
   * The range's entries in order. Any change of the index invalidates the walk.
   * @param aliveAt - skips leaves in which no key is alive at this revision
   */
  walk(key: Key, end: RangeEnd, aliveAt: number): KeyWalk {
    this.#located = undefined;
    return new KeyWalk(this.tree, { key, end, aliveAt });
  }

  /** Returns up to `keysMax` live keys of the range in order, and the key at which to continue. */
  liveKeys(key: Key, end: RangeEnd, keysMax: number): { keys: Key[]; next: Key | undefined } {
    const living: Key[] = [];
    for (const walk = this.walk(key, end, Infinity); !walk.isAtEnd; walk.step()) {
      if ((walk.number & aliveMark) === 0) continue;
      if (living.length === keysMax) return { keys: living, next: walk.key };
      living.push(walk.key);
    }
    return { keys: living, next: undefined };
  }

  /** Number of keys of the range alive at the revision. @param isAlive called for entries with a newer record */
  countAlive(key: Key, end: RangeEnd, counted: Counted): number {
    this.#located = undefined;
    return countAlive(this.tree, { from: key, to: rangeUpperBound(key, end) }, counted);
  }

  /** Returns the tree's numbers from the key to the end of its leaf, and the first key of the next leaf. */
  numbersFrom(key: Key): { readonly numbers: readonly number[]; readonly next: Key | undefined } {
    const { tree } = this;
    this.#located = undefined;
    tree.find(key);
    const { leaf, slot } = tree;
    const numbers: number[] = [];
    for (let at = slot; at < tree.count(leaf); at++) numbers.push(tree.number(leaf, at));
    const next = tree.next(leaf);
    return { numbers, next: next < 0 ? undefined : tree.key(next, 0) };
  }
}

/** Entry numbers, including their flag bits, are signed 32-bit words, and -1 means none. */
const entriesMax = 2 ** 29;

export function entryOf(number: number): EntryId {
  return number >>> 2;
}

/** Whether the key has earlier revisions, or is deleted. */
export function isStale(number: number): boolean {
  return (number & staleMark) !== 0;
}

function numberOf(id: EntryId, marks: number): number {
  assert(id < entriesMax, "the tree has room for the entry ID");
  return id * 4 + marks;
}

/** Returns the exclusive end of a range, or undefined if it is unbounded. An inverted range becomes empty. */
function rangeUpperBound(key: Key, end: RangeEnd): Key | undefined {
  if (end === "\0") return undefined;
  // The smallest key greater than `key` is key + "\0".
  if (end === "") return `${key}\0`;
  return end < key ? key : end;
}

/** Iterates over the keys of a range in order. Any change of the tree invalidates it. */
export class KeyWalk {
  readonly #tree: KeyTree;
  readonly #aliveAt: number;
  readonly #endLeaf: NodeId;
  readonly #endSlot: number;
  #leaf: NodeId;
  #slot: number;
  #count: number;

  constructor(
    tree: KeyTree,
    { key, end, aliveAt }: { readonly key: Key; readonly end: RangeEnd; readonly aliveAt: number },
  ) {
    this.#tree = tree;
    this.#aliveAt = aliveAt;
    const upperBound = rangeUpperBound(key, end);
    if (upperBound !== undefined) tree.find(upperBound);
    this.#endLeaf = upperBound === undefined ? -1 : tree.leaf;
    this.#endSlot = upperBound === undefined ? 0 : tree.slot;
    tree.find(key);
    this.#leaf = tree.leaf;
    this.#slot = tree.slot;
    this.#count = this.#slotsIn(this.#leaf);
    this.#skipEnds();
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

  step(): void {
    this.#slot++;
    if (this.#slot >= this.#count) this.#skipEnds();
  }

  #slotsIn(leaf: NodeId): number {
    const tree = this.#tree;
    if (tree.aliveIn(leaf) === 0 && tree.newestIn(leaf) <= this.#aliveAt) return 0;
    return leaf === this.#endLeaf ? this.#endSlot : tree.count(leaf);
  }

  #skipEnds(): void {
    while (this.#slot >= this.#count) {
      this.#leaf = this.#leaf === this.#endLeaf ? -1 : this.#tree.next(this.#leaf);
      if (this.#leaf < 0) return;
      this.#slot = 0;
      this.#count = this.#slotsIn(this.#leaf);
    }
  }
}

/** Which keys are counted. */
interface Counted {
  /** The revision to count at. A node without newer records is counted from its totals and flags alone. */
  readonly revision: number;
  /** Reports whether a key was alive at `revision`. It is called for the keys of leaves that have newer records. */
  readonly isAlive: (number: number) => boolean;
}

/** A node and the range of its keys to count. An undefined bound means the start or the end of the node. */
interface Part {
  readonly node: NodeId;
  readonly level: number;
  readonly low: TreePath | undefined;
  readonly high: TreePath | undefined;
}

/** Counts the live keys in [from, to). If `to` is undefined, the range has no upper bound. */
export function countAlive(
  tree: KeyTree,
  { from, to }: { readonly from: string; readonly to: string | undefined },
  counted: Counted,
): number {
  tree.find(from);
  const low = tree.way();
  let high: TreePath | undefined;
  if (to !== undefined) {
    tree.find(to);
    high = tree.way();
  }
  return countIn(tree, { node: tree.root, level: tree.height, low, high }, counted);
}

function countIn(tree: KeyTree, { node, level, low, high }: Part, counted: Counted): number {
  const isNow = tree.newestIn(node) <= counted.revision;
  if (isNow && low === undefined && high === undefined) return tree.aliveIn(node);
  const first = low?.[level] ?? 0;
  const last = high?.[level] ?? tree.count(node);
  let alive = 0;
  if (level === 0) {
    for (let slot = first; slot < last; slot++) {
      const number = tree.number(node, slot);
      if (isNow) alive += number & aliveMark;
      else if (counted.isAlive(number)) alive++;
    }
    return alive;
  }
  for (let at = first; at <= last; at++) {
    const part = {
      node: tree.child(node, at),
      level: level - 1,
      low: at === first ? low : undefined,
      high: at === last ? high : undefined,
    };
    alive += countIn(tree, part, counted);
  }
  return alive;
}
