// One pass over a range that must be sorted. It keeps the keys that come first in the requested order, as many as the
// response needs and the memory budget allows. If some did not fit, the next pass continues after the last one kept.
import { etcdError } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { type Key, type Payload, payloadKey, withoutValue } from "../mvcc/index.ts";
import { compareKeys, sortedRunItems, sortInSteps } from "./item-steps.ts";
import type { Sorting } from "./range.ts";
import type { ResponseRoom } from "./results.ts";
import type { Steps } from "./steps.ts";

/** The estimated heap overhead of a key during a sort, and of its value if the range is sorted by value. */
const sortedKeyBytes = 128;
const sortedValueBytes = 128;
/** A sort fails if it cannot keep at least this share of the keys in memory. That bounds the number of passes. */
const memoryShareMin = 1 / 16;

export interface SortedKey {
  readonly key: Key;
  readonly by: number | Buffer;
  /** The size of its key-value in the response. */
  readonly bytes: number;
}

interface SortPassOptions {
  readonly request: etcdserverpb.RangeRequest;
  readonly order: Sorting;
  readonly memory: ResponseRoom["memory"];
  /** The last key of the previous pass. */
  readonly after: SortedKey | undefined;
  /** How many further keys the response needs. */
  readonly wanted: number;
}

export class SortPass {
  /** The memory reserved for the kept keys, which the caller must release. */
  reservedBytes = 0;
  readonly #options: SortPassOptions;
  #keys: SortedKey[] = [];
  /** The first dropped key in sort order. Keys that sort after it are dropped too, so that the result has no gap. */
  #before: SortedKey | undefined;
  /** The memory that would be needed to keep all keys seen so far. */
  #seenBytes = 0;

  constructor(options: SortPassOptions) {
    this.#options = options;
  }

  /** Whether further keys follow those that are kept. */
  get hasMore(): boolean {
    return this.#before !== undefined;
  }

  /** @throws {EtcdError} RequestTooManyRequests */
  *add(payloads: readonly Payload[]): Steps<void> {
    const { memory, wanted } = this.#options;
    for (const payload of payloads) {
      const key = this.#toSortedKey(payload);
      const bytes = sizeInMemory(key);
      this.#seenBytes += bytes;
      while (this.#covers(key)) {
        if (memory.tryGrow(bytes)) {
          this.reservedBytes += bytes;
          // The value is copied, because a view would keep its whole page in memory.
          this.#keys.push(typeof key.by === "number" ? key : { ...key, by: Buffer.from(key.by) });
          break;
        }
        if (this.#keys.length < 2 || this.reservedBytes < memoryShareMin * this.#seenBytes) {
          throw etcdError("RequestTooManyRequests");
        }
        yield* this.#keepFirst(Math.ceil(this.#keys.length / 2));
      }
    }
    if (this.#keys.length >= 2 * wanted) yield* this.#keepFirst(wanted);
  }

  /** The keys in order. There is at least one if `hasMore`. */
  *finish(): Steps<readonly SortedKey[]> {
    yield* this.#keepFirst(this.#options.wanted);
    return this.#keys;
  }

  #covers(key: SortedKey): boolean {
    const { after } = this.#options;
    if (after !== undefined && this.#compare(key, after) <= 0) return false;
    return this.#before === undefined || this.#compare(key, this.#before) < 0;
  }

  /** Ties are in key order, as after a stable sort. */
  readonly #compare = (a: SortedKey, b: SortedKey): number => this.#options.order.compare(a, b) || compareKeys(a, b);

  *#keepFirst(count: number): Steps<void> {
    const keys = this.#keys;
    const sorted = keys.length <= sortedRunItems ? keys.sort(this.#compare) : yield* sortInSteps(keys, this.#compare);
    let droppedBytes = 0;
    for (let at = count; at < sorted.length; at++) droppedBytes += sizeInMemory(sorted[at]!);
    this.#before = sorted[count] ?? this.#before;
    this.#keys = sorted.slice(0, count);
    this.#options.memory.shrink(droppedBytes);
    this.reservedBytes -= droppedBytes;
  }

  #toSortedKey(payload: Payload): SortedKey {
    const { request, order } = this.#options;
    const { start, end } = request.keysOnly ? withoutValue(payload) : payload;
    return { key: payloadKey(payload), by: order.by(payload), bytes: end - start };
  }
}

function sizeInMemory({ key, by }: SortedKey): number {
  return sortedKeyBytes + key.length + (typeof by === "number" ? 0 : sortedValueBytes + by.length);
}
