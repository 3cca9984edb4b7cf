import { type Clock, copyUnpooled, type MonotonicMs } from "../../../platform/base/index.ts";
import { proxyLimits } from "../limits.ts";

interface Entry {
  readonly id: string;
  /** `key` and `end` are latin1 strings, with one character per byte. */
  readonly key: string;
  /** The range end, or undefined for a single key. */
  readonly end: string | undefined;
  readonly response: Buffer;
  readonly atMs: MonotonicMs;
}

/** A range of keys, as in requests. */
interface Keys {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
}

/** As a range end, this selects all keys from the start key on. */
const openEnd = "\0";

/**
 * Caches responses to serializable reads. An entry is dropped when the proxy sees a change to one of its keys. Entries
 * also expire after a few seconds, because the proxy does not see every change.
 */
export class RangeCache {
  readonly #clock: Clock;
  /** The entries are in insertion order, so the oldest is evicted first. */
  readonly #entries = new Map<string, Entry>();
  readonly #byKey = new Map<string, Set<Entry>>();
  readonly #intervals = new Set<Entry>();
  #bytes = 0;
  /** Counts changes. A response that was in flight during a change is not cached. */
  #changes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Read this counter before sending a read, and pass it to `add` with the response. */
  get changes(): number {
    return this.#changes;
  }

  get(id: string): Buffer | undefined {
    const entry = this.#entries.get(id);
    if (entry === undefined) return undefined;
    if (this.#clock.monotonicMs() - entry.atMs <= proxyLimits.cachedAgeMaxMs) return entry.response;
    this.#drop(entry);
    return undefined;
  }

  add(id: string, read: Keys & { readonly response: Buffer; readonly changes: number }): void {
    const { response, changes, key, rangeEnd } = read;
    if (changes !== this.#changes || response.length > proxyLimits.cachedResponseBytesMax) return;
    const known = this.#entries.get(id);
    if (known !== undefined) this.#drop(known);
    const entry: Entry = {
      id,
      key: key.toString("latin1"),
      end: rangeEnd.length === 0 ? undefined : rangeEnd.toString("latin1"),
      // The response is copied, because it may be a view that keeps a much larger buffer alive.
      response: copyUnpooled(response),
      atMs: this.#clock.monotonicMs(),
    };
    this.#entries.set(id, entry);
    this.#bytes += countBytes(entry);
    if (entry.end !== undefined) this.#intervals.add(entry);
    else {
      const sameKey = this.#byKey.get(entry.key) ?? new Set();
      this.#byKey.set(entry.key, sameKey.add(entry));
    }
    this.#limit();
  }

  /** Records a change, so that responses in flight are not cached. */
  noteChange(): void {
    this.#changes += 1;
  }

  /** Drops all entries that overlap these keys. */
  changed({ key, rangeEnd }: Keys): void {
    const first = key.toString("latin1");
    if (rangeEnd.length > 0) {
      const end = rangeEnd.toString("latin1");
      for (const entry of this.#entries.values()) {
        if (isBefore(first, entry.end ?? entry.key + openEnd) && isBefore(entry.key, end)) {
          this.#drop(entry);
        }
      }
      return;
    }
    for (const entry of this.#byKey.get(first) ?? []) this.#drop(entry);
    for (const entry of this.#intervals) {
      if (entry.key <= first && isBefore(first, entry.end!)) this.#drop(entry);
    }
  }

  clear(): void {
    this.#entries.clear();
    this.#byKey.clear();
    this.#intervals.clear();
    this.#bytes = 0;
  }

  #limit(): void {
    const { cachedBytesMax, cachedIntervalsMax, cachedRangesMax } = proxyLimits;
    const [oldestInterval] = this.#intervals;
    if (this.#intervals.size > cachedIntervalsMax) this.#drop(oldestInterval!);
    for (const entry of this.#entries.values()) {
      if (this.#entries.size <= cachedRangesMax && this.#bytes <= cachedBytesMax) return;
      this.#drop(entry);
    }
  }

  #drop(entry: Entry): void {
    this.#entries.delete(entry.id);
    this.#bytes -= countBytes(entry);
    if (entry.end !== undefined) {
      this.#intervals.delete(entry);
      return;
    }
    const sameKey = this.#byKey.get(entry.key);
    sameKey?.delete(entry);
    if (sameKey?.size === 0) this.#byKey.delete(entry.key);
  }
}

/** The ID is the encoded request. It counts twice, because the entry holds a second copy of the request's keys. */
function countBytes({ id, response }: Entry): number {
  return 2 * id.length + response.length;
}

/** Whether a key is before the end of a range. */
function isBefore(key: string, end: string): boolean {
  return end === openEnd || key < end;
}
