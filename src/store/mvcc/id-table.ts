import { assert } from "../../platform/base/index.ts";

/** Assigns small numbers to items, so that typed arrays can refer to them. Numbers of removed items are reused. */
export class IdTable<T> {
  readonly #items: (T | undefined)[] = [];
  readonly #free: number[] = [];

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
