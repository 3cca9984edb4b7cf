import type { Slicer } from "../../platform/base/index.ts";
import { assert } from "../../platform/base/index.ts";
import { type Appended, type EntryId, EntryTable, type KeyVersion } from "./entry-table.ts";
import type { BatchedKey, KeyBatch } from "./key-batch.ts";
import { type Counted, countAlive, findChangedSlots, KeyWalk } from "./key-ranges.ts";
import { aliveMark, KeyTree, staleMark } from "./key-tree.ts";
import { payloadKeyEnd, payloadKeyStart, type RecordHead } from "./key-value.ts";
import type { ChangesQuery, Key, KeyState, OrderedBounds, Payload, RangeEnd } from "./store-contract.ts";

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
  walk(range: OrderedBounds, aliveAt: number): KeyWalk {
    this.#located = undefined;
    return new KeyWalk(this.tree, range, aliveAt);
  }

  /** Returns up to `keysMax` live keys of the range in order, and the key at which to continue. */
  liveKeys(key: Key, end: RangeEnd, keysMax: number): { keys: Key[]; next: Key | undefined } {
    const living: Key[] = [];
    for (const walk = this.walk({ key, end }, Infinity); !walk.isAtEnd; walk.step()) {
      if ((walk.number & aliveMark) === 0) continue;
      if (living.length === keysMax) return { keys: living, next: walk.key };
      living.push(walk.key);
    }
    return { keys: living, next: undefined };
  }

  /** Number of keys of the range alive at the revision. @param isAlive called for entries with a newer record */
  countAlive(key: Key, end: RangeEnd, counted: Counted): number {
    this.#located = undefined;
    return countAlive(this.tree, { key, end }, counted);
  }

  /** The entries of the range with a record at or after `from`; undefined if too many would have to be examined. */
  findChanged(query: ChangesQuery): EntryId[] | undefined {
    this.#located = undefined;
    const leaves = findChangedSlots(this.tree, query);
    if (leaves === undefined) return undefined;
    const ids: EntryId[] = [];
    for (const { leaf, first, end } of leaves) {
      for (let slot = first; slot < end; slot++) {
        const id = entryOf(this.tree.number(leaf, slot));
        if (this.table.mod(id) >= query.from) ids.push(id);
      }
    }
    return ids;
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
