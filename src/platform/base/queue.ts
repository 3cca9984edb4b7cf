/** A FIFO queue. `Array.shift` takes linear time for long arrays, so emptying one can block the event loop. */
export class Queue<Item> {
  /** The oldest items in reverse order, so that `pop` returns the head of the queue. */
  #front: Item[] = [];
  #back: Item[];

  /** Takes ownership of `items`. */
  constructor(items: Item[] = []) {
    this.#back = items;
  }

  get length(): number {
    return this.#front.length + this.#back.length;
  }

  get first(): Item | undefined {
    return this.#front.length > 0 ? this.#front.at(-1) : this.#back[0];
  }

  get last(): Item | undefined {
    return this.#back.length > 0 ? this.#back.at(-1) : this.#front[0];
  }

  push(item: Item): void {
    this.#back.push(item);
  }

  shift(): Item | undefined {
    if (this.#front.length === 0) [this.#front, this.#back] = [this.#back.reverse(), this.#front];
    return this.#front.pop();
  }

  *[Symbol.iterator](): Generator<Item> {
    yield* this.#front.toReversed();
    yield* this.#back;
  }
}
