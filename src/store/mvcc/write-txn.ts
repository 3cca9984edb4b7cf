import { assert } from "../../platform/base/index.ts";
import { recordEnd, recordPayloadStart } from "../backend/index.ts";
import type { History, Written } from "./history.ts";
import type { KeyIndex } from "./key-index.ts";
import { readRange, readRevision, readStep, retainable, type View } from "./range.ts";
import {
  type Change,
  type ChangedSpan,
  type Deleted,
  type FoundRange,
  type Key,
  type KeyState,
  listedBytesMax,
  listedChangesMax,
  type Missing,
  type Moment,
  type RangeEnd,
  type RangeQuery,
  type RangeStep,
  type WriteResult,
  type WriteTxn,
} from "./store-contract.ts";

export interface WriteTarget {
  readonly index: KeyIndex;
  readonly history: History;
  compactRevision(): number;
  /** Called once by `end`. */
  finish(result: WriteResult): void;
}

/** Index entries examined per requested key-value: skipping a deleted key is cheaper than reading a key-value. */
const examinedPerKeyValue = 4;
/** A step ends with the key-value or missing page that reaches this size. */
const stepBytesMax = 4 * 1024 * 1024;

/** Writes directly to history and index: entries are applied one after the other and none is ever rolled back. */
export class StoreWriteTxn implements WriteTxn {
  readonly #target: WriteTarget;
  readonly #main: number;
  #changes: Change[] = [];
  #span: ChangedSpan | undefined;
  #written = 0;
  #listedBytes = 0;
  #isEnded = false;

  constructor(target: WriteTarget, currentRevision: number) {
    this.#target = target;
    this.#main = currentRevision + 1;
  }

  get revision(): number {
    return this.#written === 0 ? this.#main - 1 : this.#main;
  }

  get moment(): Moment {
    return { revision: this.revision, sub: this.#written === 0 ? undefined : this.#written };
  }

  put(key: Key, value: Uint8Array, lease: bigint): void {
    assert(!this.#isEnded, "a transaction does not write after it has ended");
    assert(key.length > 0, "a key is not empty");
    const { index, history } = this.#target;
    const main = this.#main;
    const sub = this.#written;
    const id = index.find(key);
    const previous = id === undefined ? 0 : index.table.version(id);
    const created = id === undefined || previous === 0 ? main : index.table.created(id);
    const version = previous + 1;
    const pair = { key, createRevision: created, modRevision: main, version, value, lease };
    const written = history.appendPut({ main, sub }, pair);
    index.record(key, written, { created, version, isLeased: lease !== 0n });
    this.#recordChange(written, { kind: "put", key, isCreate: created === main });
  }

  deleteRange(key: Key, end: RangeEnd, keysMax = Number.POSITIVE_INFINITY): Deleted {
    assert(!this.#isEnded, "a transaction does not write after it has ended");
    const { index, history } = this.#target;
    const keysToDelete = end === "" ? this.#liveKey(key) : index.liveKeys(key, end, keysMax);
    for (const deletedKey of keysToDelete.keys) {
      const main = this.#main;
      const sub = this.#written;
      const written = history.appendTombstone({ main, sub }, deletedKey);
      index.record(deletedKey, written, { created: 0, version: 0 });
      this.#recordChange(written, { kind: "delete", key: deletedKey, isCreate: false });
    }
    return keysToDelete;
  }

  range(query: RangeQuery): FoundRange | Missing {
    const result = readRange(this.#view(), query);
    if (result.kind === "missing") return result;
    return { ...result, payloads: retainable(result.payloads, this.#target.history.cache) };
  }

  rangeStep(query: RangeQuery, pairsMax: number): RangeStep | Missing {
    const view = this.#view();
    const revision = readRevision(view, query.revision);
    const entriesMax = examinedPerKeyValue * pairsMax;
    const bounds = { recordsMax: pairsMax, bytesMax: stepBytesMax, entriesMax };
    const result = readStep(view, { ...query, revision }, bounds);
    if ("kind" in result) return result;
    return { ...result, payloads: retainable(result.payloads, this.#target.history.cache) };
  }

  #view(): View {
    const { index, history } = this.#target;
    const compactRevision = this.#target.compactRevision();
    return { index, history, compactRevision, currentRevision: this.revision };
  }

  state(key: Key): KeyState | undefined {
    return this.#target.index.state(key);
  }

  end(): WriteResult {
    assert(!this.#isEnded, "a transaction ends once");
    this.#isEnded = true;
    const result = { revision: this.revision, changes: this.#changes, span: this.#span };
    this.#target.finish(result);
    return result;
  }

  #liveKey(key: Key): Deleted {
    const { index } = this.#target;
    const id = index.find(key);
    const isAlive = id !== undefined && index.table.version(id) > 0;
    return { keys: isAlive ? [key] : [], next: undefined };
  }

  #recordChange(
    { bytes, offset, main, sub }: Written,
    { kind, key, isCreate }: Pick<Change, "kind" | "key" | "isCreate">,
  ): void {
    this.#written++;
    if (this.#span !== undefined) {
      this.#span = widened(this.#span, key);
      return;
    }
    if (this.#changes.length === listedChangesMax || this.#listedBytes > listedBytesMax) {
      const start: ChangedSpan = { first: key, last: key };
      this.#span = this.#changes.reduce((span, change) => widened(span, change.key), start);
      this.#changes = [];
      return;
    }
    const payload = { bytes, start: recordPayloadStart(offset), end: recordEnd(bytes, offset) };
    this.#listedBytes += payload.end - payload.start;
    const change: Change = { kind, key, main, sub, isCreate, payload };
    // Pushing to an empty array would reserve room for seventeen elements, and usually there is just one.
    if (this.#changes.length === 0) this.#changes = [change];
    else this.#changes.push(change);
  }
}

function widened(span: ChangedSpan, key: Key): ChangedSpan {
  if (key < span.first) return { first: key, last: span.last };
  return key > span.last ? { first: span.first, last: key } : span;
}
