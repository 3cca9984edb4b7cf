// Searches all keys of a range for some bytes, and their values if wanted. It reads everything, page by page, and can
// be stopped.
import type { ByteText } from "./bytes.ts";
import type { Gateway } from "./gateway.ts";
import { type KeyRange, readPages, readRange } from "./kv.ts";

interface SearchStep {
  readonly found: readonly ByteText[];
  readonly searchedKeys: number;
  readonly totalKeys: number;
}

interface SearchQuery {
  readonly range: KeyRange;
  readonly bytes: ByteText;
  readonly inValues: boolean;
  readonly signal: AbortSignal;
}

/** ASCII only: the bytes of multi-byte characters must not change. */
function lowerAscii(bytes: string): string {
  return bytes.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

export async function* search(
  gateway: Gateway,
  { range, bytes, inValues, signal }: SearchQuery,
): AsyncGenerator<SearchStep, void> {
  const wanted = lowerAscii(bytes);
  const has = (searched: ByteText) => lowerAscii(searched).includes(wanted);
  const { count: totalKeys } = await readRange(gateway, { ...range, countOnly: true, signal });
  let searchedKeys = 0;
  for await (const { entries } of readPages(gateway, { ...range, keysOnly: !inValues, signal })) {
    const found = entries.filter(({ key, value }) => has(key) || (inValues && has(value)));
    searchedKeys += entries.length;
    yield { found: found.map(({ key }) => key), searchedKeys, totalKeys };
  }
}
