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
