// A fake server that supports only Range, for tests that count requests.
import { Gateway } from "../gateway.ts";

interface JsonRange {
  readonly key: string;
  readonly range_end: string;
  readonly limit?: number;
}

export class MemoryStore {
  readonly gateway: Gateway;
  requests = 0;
  returnedKeys = 0;
  readonly #keys: readonly string[];

  constructor(keys: Iterable<string>) {
    this.#keys = [...keys].sort((a, b) => (a < b ? -1 : 1));
    this.gateway = new Gateway({
      page: "http://store.test/console/",
      promptForLogin: async () => undefined,
      fetch: async (_input, init) => Response.json(this.#range(JSON.parse(String(init?.body)))),
    });
  }

  #range({ key, range_end, limit = Number.POSITIVE_INFINITY }: JsonRange): object {
    const end = atob(range_end);
    const first = this.#search(atob(key));
    const last = end === "\0" ? this.#keys.length : this.#search(end);
    const found = this.#keys.slice(first, Math.min(last, first + limit));
    this.requests++;
    this.returnedKeys += found.length;
    return {
      header: { revision: "1" },
      kvs: found.map((key) => ({ key: btoa(key) })),
      more: last - first > limit,
      count: String(last - first),
    };
  }

  /** Index of the first key that is not before this one. */
  #search(key: string): number {
    let low = 0;
    let high = this.#keys.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#keys[middle]! < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
