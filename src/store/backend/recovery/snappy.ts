// Snappy's raw format: the length of the result as a varint, then elements. The two lowest bits of an element's first
// byte give its kind, and the other six a size. Numbers are little-endian.
//
//   0  size + 1 literal bytes. If the size is 60 to 63, the actual size follows in 1 to 4 bytes.
//   1  a copy of 4 to 11 earlier bytes. The top three bits and one more byte give their distance.
//   2  a copy of size + 1 earlier bytes, with the distance in two more bytes.
//   3  the same with four bytes.
import { Varints } from "./varints.ts";

const inlineSizesMax = 59;

/** Decompresses a block without validating it, so the caller must verify its checksum first. */
export function decompress(input: Buffer): Buffer {
  const head = new Varints(input);
  const output = Buffer.alloc(head.next());
  let { at } = head;
  const read = (bytes: number): number => {
    at += bytes;
    return input.readUIntLE(at - bytes, bytes);
  };
  for (let end = 0; at < input.length;) {
    const first = read(1);
    const [kind, size] = [first & 3, first >> 2];
    if (kind === 0) {
      const length = 1 + (size <= inlineSizesMax ? size : read(size - inlineSizesMax));
      end += input.copy(output, end, at, at + length);
      at += length;
      continue;
    }
    const length = kind === 1 ? 4 + (size & 7) : 1 + size;
    const distance = kind === 1 ? ((size >> 3) << 8) + read(1) : read(kind === 2 ? 2 : 4);
    // Copy byte by byte, because a source that overlaps the destination encodes a repeating pattern.
    for (const last = end + length; end < last; end++) output[end] = output[end - distance]!;
  }
  return output;
}
