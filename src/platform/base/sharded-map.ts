/** Maximum number of entries kept in a single map. At this size, resizing takes a fraction of a millisecond. */
const singleMapEntriesMax = 2_048;
/** Number of shards above that size: a million entries give about a thousand per shard. */
const shards = 1_024;
/**
 * Maps the low bits of a hash to a shard. The last shards get twice as many entries as the first, so that they do not
 * all grow at once. Otherwise a thousand consecutive inserts would copy everything.
 */
const shardOfHash = Uint16Array.from({ length: 4 * shards }, (_, end) =>
  Math.floor(shards * Math.log2(1 + end / (4 * shards))),
);

interface Entry<Key, Value> {
  readonly key: Key;
  readonly value: Value;
  /** Another key with the same hash. */
  readonly next: Entry<Key, Value> | undefined;
}

/** Entries by key hash. */
type Shard<Key, Value> = Map<number, Entry<Key, Value>>;

/**
 * A map for millions of entries. A single `Map` of that size copies itself whenever it grows or shrinks, which takes up
 * to a tenth of a second; here, only one of many small ones does.
 *
 * V8 keeps strings that are keys of a `Map` in one table of the whole process, which causes similar pauses. So the keys
 * of those small maps are numbers.
 */
export class ShardedMap<Key, Value> {
  #shards: (Shard<Key, Value> | undefined)[] = [undefined];
  /** Marks the shards that may be shared with a copy and so must not be modified. If undefined, no shard is shared. */
  #shared: boolean[] | undefined;
  readonly #hash: (key: Key) => number;
  readonly #isSame: (a: Key, b: Key) => boolean;
  #size = 0;

  /** @param hash - returns a 32-bit integer; an attacker must not be able to choose many colliding keys */
  constructor(hash: (key: Key) => number, isSame = (a: Key, b: Key): boolean => a === b) {
    this.#hash = hash;
    this.#isSame = isSame;
  }

  /** Returns a copy in time that does not grow with the entries. A shard is only copied when either map changes it. */
  copy(): ShardedMap<Key, Value> {
    const copy = new ShardedMap<Key, Value>(this.#hash, this.#isSame);
    copy.#shards = [...this.#shards];
    copy.#size = this.#size;
    copy.#shared = this.#shards.map(() => true);
    this.#shared = [...copy.#shared];
    return copy;
  }

  get size(): number {
    return this.#size;
  }

  has(key: Key): boolean {
    return this.#find(key) !== undefined;
  }

  get(key: Key): Value | undefined {
    return this.#find(key)?.value;
  }

  set(key: Key, value: Value): void {
    const hash = this.#hash(key);
    const shard = this.#writableShard(this.#shardIndex(hash));
    const first = shard.get(hash);
    const next = this.#without(first, key);
    shard.set(hash, { key, value, next });
    if (next !== first) return;
    this.#size++;
    if (this.#shards.length === 1 && this.#size > singleMapEntriesMax) this.#split(shard);
  }

  delete(key: Key): boolean {
    const hash = this.#hash(key);
    const at = this.#shardIndex(hash);
    const first = this.#shards[at]?.get(hash);
    const rest = this.#without(first, key);
    if (rest === first) return false;
    const shard = this.#writableShard(at);
    if (rest === undefined) shard.delete(hash);
    else shard.set(hash, rest);
    this.#size--;
    return true;
  }

  /** The map may be modified during iteration. */
  *values(): Generator<Value, void> {
    for (const { value } of this.#entries()) yield value;
  }

  *entries(): Generator<[Key, Value], void> {
    for (const { key, value } of this.#entries()) yield [key, value];
  }

  *#entries(): Generator<Entry<Key, Value>, void> {
    for (const shard of this.#shards) {
      if (shard === undefined) continue;
      for (const first of shard.values()) {
        for (let entry: typeof first | undefined = first; entry; entry = entry.next) yield entry;
      }
    }
  }

  #find(key: Key): Entry<Key, Value> | undefined {
    const hash = this.#hash(key);
    let entry = this.#shards[this.#shardIndex(hash)]?.get(hash);
    while (entry !== undefined && !this.#isSame(entry.key, key)) entry = entry.next;
    return entry;
  }

  /** Returns the chain without this key, or the same chain if the key is absent. */
  #without(first: Entry<Key, Value> | undefined, key: Key): Entry<Key, Value> | undefined {
    if (first === undefined) return undefined;
    if (this.#isSame(first.key, key)) return first.next;
    const next = this.#without(first.next, key);
    return next === first.next ? first : { ...first, next };
  }

  #shardIndex(hash: number): number {
    return this.#shards.length === 1 ? 0 : shardOfHash[hash & (shardOfHash.length - 1)]!;
  }

  #writableShard(at: number): Shard<Key, Value> {
    const known = this.#shards[at];
    if (known !== undefined && this.#shared?.[at] !== true) return known;
    const shard = new Map(known);
    this.#shards[at] = shard;
    if (this.#shared !== undefined) this.#shared[at] = false;
    return shard;
  }

  #split(single: Shard<Key, Value>): void {
    this.#shards = new Array(shards).fill(undefined);
    this.#shared = undefined;
    for (const [hash, first] of single) this.#writableShard(this.#shardIndex(hash)).set(hash, first);
  }
}
