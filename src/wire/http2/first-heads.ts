import type { HeaderField } from "./hpack-static-table.ts";

/** The decoded first header block of a connection. */
interface FirstHead<Head> {
  readonly head: Head;
  /** What the block added to the dynamic table, oldest first. */
  readonly added: readonly HeaderField[];
}

const headsMax = 64;

/**
 * Heads of first requests, shared by all connections of a server: thousands of clients of one kind begin with the same
 * bytes, and each head takes a kilobyte including the data that upper layers derive from it.
 */
export class FirstHeads<Head> {
  readonly #heads = new Map<string, FirstHead<Head>>();

  find(bytes: Buffer, start: number, end: number): FirstHead<Head> | undefined {
    return this.#heads.get(bytes.toString("latin1", start, end));
  }

  keep(bytes: Buffer, start: number, end: number, first: FirstHead<Head>): void {
    if (this.#heads.size >= headsMax) {
      const [oldest] = this.#heads.keys();
      this.#heads.delete(oldest!);
    }
    this.#heads.set(bytes.toString("latin1", start, end), first);
  }
}
