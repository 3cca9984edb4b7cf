import { crc32 } from "node:zlib";

const polynomial = 0xedb8_8320;

/**
 * Flips the one bit that gives the bytes this CRC-32, and returns false if there is none. Other damage looks like such
 * a bit with a probability of `8 * bytes.length / 2^32`, so the result does not count as verified.
 */
export function correctBit(bytes: Buffer, crc: number): boolean {
  const syndrome = crc32(bytes) ^ crc;
  for (let bit = 8 * bytes.length - 1, effect = 1; bit >= 0; bit--) {
    effect = (effect >>> 1) ^ (-(effect & 1) & polynomial);
    if (effect !== syndrome) continue;
    bytes[bit >>> 3]! ^= 1 << (bit & 7);
    return true;
  }
  return false;
}
