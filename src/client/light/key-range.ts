/** The keys from `key` (inclusive) to `rangeEnd` (exclusive), as in requests. */
export interface KeyRange {
  readonly key: Buffer;
  /** Empty: only `key`. One zero byte: everything from `key` on. */
  readonly rangeEnd: Buffer;
}

/**
 * The end of the range of all keys with `prefix`: the next key without it. There is none if the prefix is empty or only
 * 0xff bytes: then it is the one zero byte that means "to the last key".
 */
export function prefixEnd(prefix: Buffer): Buffer {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length -= 1;
  if (length === 0) return Buffer.from([0]);
  const end = Buffer.from(prefix.subarray(0, length));
  end[length - 1]! += 1;
  return end;
}

/** All keys with `prefix`; if it is empty, all keys. */
export function prefixRange(prefix: Buffer): KeyRange {
  // Keys are never empty: the smallest one is a single zero byte.
  return { key: prefix.length === 0 ? Buffer.from([0]) : prefix, rangeEnd: prefixEnd(prefix) };
}
