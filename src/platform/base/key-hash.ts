// Multilinear hashing of keys that clients choose. Each process picks random factors, so a client cannot prepare keys
// that collide. Any two different keys of up to 1,024 characters are as unlikely to collide as two random keys.

const factorsBits = 10;
const factors = Int32Array.from({ length: 2 ** factorsBits }, () => Math.random() * 2 ** 32);
const lastFactor = factors.length - 1;

/**
 * The factors repeat every 1,024 characters. The sum is scrambled after each such block, because swapping two blocks
 * would otherwise not change the hash.
 */
function scramble(sum: number): number {
  return Math.imul(sum ^ (sum >>> 15), factors[0]! | 1);
}

/**
 * Mixes all bits of the sum into the low bits, which maps use. The sums of sequentially numbered keys are evenly
 * spaced, so with some factors many values of the low bits would otherwise never occur.
 */
function mixed(sum: number): number {
  const once = Math.imul(sum ^ (sum >>> 16), 0x85ebca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
  return twice ^ (twice >>> 16);
}

export function hashOfKey(key: string): number {
  let sum = 0;
  for (let at = 0; at < key.length; at++) {
    // Add 1 to the char code so that trailing zeros affect the hash.
    sum = (sum + Math.imul(factors[at & lastFactor]!, key.charCodeAt(at) + 1)) | 0;
    if ((at & lastFactor) === lastFactor) sum = scramble(sum);
  }
  return mixed(sum);
}

export function hashOfBytes(key: Uint8Array): number {
  let sum = 0;
  for (let at = 0; at < key.length; at++) {
    sum = (sum + Math.imul(factors[at & lastFactor]!, key[at]! + 1)) | 0;
    if ((at & lastFactor) === lastFactor) sum = scramble(sum);
  }
  return mixed(sum);
}

/** Hashes a 64-bit identifier. */
export function hashOfId(id: bigint): number {
  const low = Number(BigInt.asUintN(32, id));
  const high = Number(BigInt.asUintN(32, id >> 32n));
  const sum = Math.imul(factors[0]!, low & 0xffff) + Math.imul(factors[1]!, low >>> 16);
  const more = Math.imul(factors[2]!, high & 0xffff) + Math.imul(factors[3]!, high >>> 16);
  return mixed((sum + more) | 0);
}
