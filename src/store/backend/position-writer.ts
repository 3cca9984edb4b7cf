import { assert } from "../../platform/base/index.ts";
import type { ConsistentIndex } from "./backend.ts";
import type { Generation, PendingChange } from "./batch.ts";
import { markKey, positionChanges, type StoredPosition } from "./stored-position.ts";

/**
 * Decides where each batch records its log position: in a mark after its newest page if that is the last page of all,
 * so that the mark can be found as the last key-value of the bucket; otherwise in `meta`.
 */
export class PositionWriter {
  readonly #generation: Generation;
  #recorded: ConsistentIndex;
  /** The mark that contains `recorded`; undefined: it is in `meta`. */
  #mark: Buffer | undefined;
  /** The mark is no longer the last key-value, or is deleted. */
  #isMarkLost = false;
  /** No key-value of bucket `key` comes after this key. */
  #last: Buffer;
  /** The last key-value of the bucket, if the open batch has put it. */
  #appended: Buffer | undefined;

  constructor({ generation, consistentIndex, mark, last = Buffer.alloc(0) }: StoredPosition) {
    this.#generation = generation;
    this.#recorded = consistentIndex;
    this.#mark = mark;
    this.#last = last;
  }

  /** The position recorded by the last batch, or by the database if there was none. */
  get recorded(): ConsistentIndex {
    return this.#recorded;
  }

  /** Call this for each key-value of bucket `key` put into the open batch, with its stored key. */
  pagePut(key: Buffer): void {
    if (Buffer.compare(key, this.#last) < 0) return;
    this.#last = key;
    this.#appended = key;
    this.#isMarkLost = true;
  }

  /** The same for a deletion. The returned change must be added to the batch. */
  pageDeleted(key: Buffer): PendingChange {
    const mark = markKey(key);
    if (this.#appended?.equals(key)) this.#appended = undefined;
    if (this.#mark?.equals(mark)) this.#isMarkLost = true;
    return { storedKey: mark, value: undefined };
  }

  /** The changes that record the position in the open batch, before it is closed. @param inMeta record it in `meta` */
  record(position: ConsistentIndex, { inMeta }: { readonly inMeta: boolean }): PendingChange[] {
    const { index, term } = this.#recorded;
    assert(position.index >= index, "the consistent index never goes back");
    const appended = this.#appended;
    this.#appended = undefined;
    const hasChanged = position.index !== index || position.term !== term;
    const isFound = this.#mark === undefined || !(this.#isMarkLost || inMeta);
    if (isFound && !hasChanged) return [];
    const mark = inMeta || appended === undefined ? undefined : markKey(appended);
    this.#recorded = position;
    this.#mark = mark;
    this.#isMarkLost = false;
    if (mark !== undefined) this.#last = mark;
    return positionChanges(position, { generation: this.#generation, mark });
  }

  /** The result of the last `record`, to write it again unchanged. */
  repeat(): PendingChange[] {
    return positionChanges(this.#recorded, { generation: this.#generation, mark: this.#mark });
  }
}
