// Lists the children of a prefix with a skip scan: after a key under a child prefix, the next request starts past that
// prefix. A million keys under ten child prefixes take about ten small responses.
import { type ByteText, keyAfter, prefixEnd } from "./bytes.ts";
import type { CallOptions, Gateway } from "./gateway.ts";
import { type KeyRange, readRange } from "./kv.ts";

export interface PrefixNode {
  readonly kind: "prefix";
  /** The common prefix, omitted from the children's names. */
  readonly prefix: ByteText;
  readonly range: Required<KeyRange>;
}

interface Leaf {
  readonly kind: "key";
  readonly key: ByteText;
  readonly lease: string;
}

export type Child = PrefixNode | Leaf;

export function createPrefixNode(prefix: ByteText): PrefixNode {
  return { kind: "prefix", prefix, range: { key: prefix, end: prefixEnd(prefix) } };
}

/**
 * Returns the child prefix that contains `key`, or undefined if the key is a direct child. It ends with the next
 * separator. A separator that directly follows `prefix` counts as part of the name.
 */
export function childPrefix(
  key: ByteText,
  { prefix, separator }: { prefix: ByteText; separator: ByteText },
): ByteText | undefined {
  if (separator === "") return undefined;
  const nameAt = key.startsWith(separator, prefix.length) ? prefix.length + separator.length : prefix.length;
  const at = key.indexOf(separator, nameAt);
  return at === -1 ? undefined : (key.slice(0, at + separator.length) as ByteText);
}

interface ChildrenQuery extends CallOptions {
  /** An empty separator gives a flat list of keys. */
  readonly separator: ByteText;
  /** Where to continue; initially the start of the prefix's range. */
  readonly from: ByteText;
  /** Stop after this many children. */
  readonly wanted: number;
}

interface Children {
  readonly children: readonly Child[];
  /** Where to continue; undefined at the end. */
  readonly next: ByteText | undefined;
}

const pageKeysMin = 2;
const pageKeysMax = 1000;

/** The page size grows while most keys are direct children, and shrinks while most share one child prefix. */
export async function readChildren(
  gateway: Gateway,
  { prefix, range }: PrefixNode,
  { separator, from, wanted, signal }: ChildrenQuery,
): Promise<Children> {
  const children: Child[] = [];
  let next: ByteText = from;
  let pageKeys = separator === "" ? pageKeysMax : 16;
  while (children.length < wanted) {
    // No more than `wanted`, or a list that is read again at its length would keep growing.
    const limit = Math.min(pageKeys, wanted - children.length);
    const query = { key: next, end: range.end, limit, keysOnly: true, signal };
    const { entries, hasMore } = await readRange(gateway, query);
    const before = children.length;
    let inside: ByteText | undefined;
    for (const { key, lease } of entries) {
      if (inside !== undefined && key.startsWith(inside)) continue;
      inside = childPrefix(key, { prefix, separator });
      children.push(inside === undefined ? { kind: "key", key, lease } : createPrefixNode(inside));
    }
    if (!hasMore) return { children, next: undefined };
    next = inside === undefined ? keyAfter(entries.at(-1)!.key) : prefixEnd(inside);
    const isMostlyChildren = (children.length - before) * 2 >= entries.length;
    pageKeys = isMostlyChildren ? Math.min(pageKeys * 4, pageKeysMax) : Math.max(pageKeys >> 2, pageKeysMin);
  }
  return { children, next };
}
