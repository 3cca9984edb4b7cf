/**
 * Returns the exclusive end of the range of all keys that start with `prefix`. If the prefix is empty or consists of
 * 0xff bytes, there is no such key, and the result is a single zero byte, which means "up to the last key".
 */
export function prefixEnd(prefix: Buffer): Buffer {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length -= 1;
  if (length === 0) return Buffer.from([0]);
  const end = Buffer.from(prefix.subarray(0, length));
  end[length - 1]! += 1;
  return end;
}
