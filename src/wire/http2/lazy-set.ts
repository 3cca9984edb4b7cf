const nothing: ReadonlySet<never> = new Set<never>();

/** A set that allocates on the first insert: there may be 10,000 connections, and most of their sets stay empty. */
export class LazySet<T> implements Iterable<T> {
  #members: Set<T> | undefined;

  get size(): number {
    return this.#members === undefined ? 0 : this.#members.size;
  }

  has(member: T): boolean {
    return this.#members?.has(member) === true;
  }

  add(member: T): void {
    this.#members ??= new Set();
    this.#members.add(member);
  }

  delete(member: T): boolean {
    return this.#members?.delete(member) === true;
  }

  clear(): void {
    this.#members?.clear();
  }

  /** Iterates in insertion order, including members added during iteration. */
  [Symbol.iterator](): Iterator<T> {
    return (this.#members ?? nothing).values();
  }
}
