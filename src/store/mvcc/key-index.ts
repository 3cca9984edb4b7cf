import type { Slicer } from "../../platform/base/index.ts";
import { assert } from "../../platform/base/index.ts";
import { type Appended, type EntryId, EntryTable, type KeyVersion } from "./entry-table.ts";
import type { BatchedKey, KeyBatch } from "./key-batch.ts";
import { aliveMark, KeyTree, staleMark, type TreePath } from "./key-tree.ts";
import { payloadKeyEnd, payloadKeyStart, type RecordHead } from "./key-value.ts";
import type { NodeId } from "./node-memory.ts";
import type { Key, KeyState, Payload, RangeEnd } from "./store-contract.ts";

// A tree of all keys in byte order, each with a number for its row in the entry table, where the metadata is. That
// number is `EntryId * 4`; its lowest bits hold the flags that scans test for every key, so that scans need not
// touch the rows.

/** Leaves examined in one step of a sweep: a tenth of a millisecond if there is nothing to do in them. */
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
  /** The key that the tree last looked up: a put looks its key up and then records it. */
  #located: Key | undefined;

  constructor(tree: KeyTree = new KeyTree()) {
    this.tree = tree;
  }

  /** Entries, deleted ones included. */
  get size(): number {
    return this.#size;
  }

  /** Live keys. */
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

  /** Like `record` for the whole batch. In key order most of the path to a key is the path to the one before. */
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
   * Scans a few leaves, starting at `from`, and examines the entries that compaction may shrink or remove. Returns
   * where to continue; undefined: at the end.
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

  /** Up to `keysMax` keys of the range that are alive now, in order; and where to continue. */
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

  /** The numbers of some entries from the key on, in order; and where to continue. */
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

/** First key after a range; undefined if it has no end. Not below `key`, so that an empty range is empty. */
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

  /** Not allowed at the end, like `key`. */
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
  /** For keys without newer records the flags show whether they are alive. */
  readonly revision: number;
  /** Called for the other keys, with their number. */
  readonly isAlive: (number: number) => boolean;
}

/** A node and the range of its keys to count; undefined: up to the end of the node. */
interface Part {
  readonly node: NodeId;
  readonly level: number;
  readonly low: TreePath | undefined;
  readonly high: TreePath | undefined;
}

/** Counts the live keys from `from` on and below `to`; undefined: all from `from` on. */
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
