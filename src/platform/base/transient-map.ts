/** Holds a key's value. Cleared when the key is removed. */
interface Cell<Value> {
  value: Value | undefined;
}

/**
 * A map for short-lived values, such as pending requests. V8 replaces the table of a `Map` every few changes, and a
 * replaced table still references its values and the next table. Once a table is in the old generation, all later
 * requests would stay in memory until a full GC, and every minor GC would copy them. This map retains only empty cells.
 */
export class TransientMap<Key, Value> {
  readonly #cells = new Map<Key, Cell<Value>>();

  get size(): number {
    return this.#cells.size;
  }

  get(key: Key): Value | undefined {
    return this.#cells.get(key)?.value;
  }

  /** The key must not be in the map. */
  add(key: Key, value: Value): void {
    this.#cells.set(key, { value });
  }

  /** Returns false if the key was not in the map. */
  delete(key: Key): boolean {
    const cell = this.#cells.get(key);
    if (cell === undefined) return false;
    cell.value = undefined;
    return this.#cells.delete(key);
  }

  /** Iterates in insertion order. Values may be removed during iteration. */
  *values(): Generator<Value, undefined> {
    for (const { value } of this.#cells.values()) yield value!;
  }

  /** Iterates in insertion order. Values may be removed during iteration. */
  *[Symbol.iterator](): Generator<[Key, Value], undefined> {
    for (const [key, { value }] of this.#cells) yield [key, value!];
  }
}
