import { assert } from "../../platform/base/index.ts";

/** Assigns small numbers to items, so that typed arrays can refer to them. Numbers of removed items are reused. */
export class IdTable<T> {
  #items: (T | undefined)[] = [];
  #free: number[] = [];

  /** Indexed by number; undefined: the number is free. */
  get items(): readonly (T | undefined)[] {
    return this.#items;
  }

  /** Replaces all items; owns the array from now on. */
  replaceAll(items: (T | undefined)[]): void {
    this.#items = items;
    this.#free = [];
    for (const [number, item] of items.entries()) if (item === undefined) this.#free.push(number);
  }

  add(item: T): number {
    const number = this.#free.pop() ?? this.#items.length;
    this.#items[number] = item;
    return number;
  }

  get(number: number): T {
    const item = this.#items[number];
    assert(item !== undefined, "the number refers to an existing item");
    return item;
  }

  remove(number: number): void {
    assert(this.#items[number] !== undefined, "only an existing item is removed");
    this.#items[number] = undefined;
    this.#free.push(number);
  }
}
