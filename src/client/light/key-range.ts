import { prefixEnd } from "../../platform/base/index.ts";
/** The keys from `key` (inclusive) to `rangeEnd` (exclusive), as in requests. */
export interface KeyRange {
  readonly key: Buffer;
  /** An empty range end selects only `key`. A single zero byte selects all keys from `key` on. */
  readonly rangeEnd: Buffer;
}

/** All keys with `prefix`; if it is empty, all keys. */
export function prefixRange(prefix: Buffer): KeyRange {
  // Keys are never empty: the smallest one is a single zero byte.
  return { key: prefix.length === 0 ? Buffer.from([0]) : prefix, rangeEnd: prefixEnd(prefix) };
}
