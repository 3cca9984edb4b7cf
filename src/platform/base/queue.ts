/** A FIFO queue. `Array.shift` takes linear time for long arrays, so emptying one can block the event loop. */
export class Queue<Item> {
  /** The oldest items, last first. */
  #front: Item[] = [];
  #back: Item[] = [];

  get length(): number {
    return this.#front.length + this.#back.length;
  }

  get first(): Item | undefined {
    return this.#front.length > 0 ? this.#front.at(-1) : this.#back[0];
  }

  push(item: Item): void {
    this.#back.push(item);
  }

  shift(): Item | undefined {
    if (this.#front.length === 0) [this.#front, this.#back] = [this.#back.reverse(), this.#front];
    return this.#front.pop();
  }
}
