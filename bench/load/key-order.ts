// The order in which keys are written: random, as in real programs, or sorted with `--ascending`.
import { paths, putMessage } from "../messages.ts";
import { options } from "../options.ts";

const orders = new Map<string, Uint32Array>();

/**
 * Every number below `count` once. The same seed gives the same order; another `pass` gives another order of the same
 * keys.
 */
export function keyOrder(count: number, pass = 0): Uint32Array {
  const name = `${count} ${pass}`;
  let order = orders.get(name);
  if (order === undefined) {
    order = Uint32Array.from({ length: count }, (_, n) => n);
    if (!options.ascending) shuffle(order, options.seed + pass);
    orders.set(name, order);
  }
  return order;
}

/** Messages about keys numbered below `count`, in that order, starting again after the last one. */
export function ordered(count: number, message: (key: number) => Buffer): (n: number) => Buffer {
  return (n) => message(keyOrder(count)[n % count]!);
}

/** Puts of 256 B to 100,000 keys. h2load cannot send them, as it repeats one message. */
export const scatteredPuts = { path: paths.put, message: ordered(100_000, putMessage) };

/** Fisher-Yates shuffle, with the generator mulberry32. */
function shuffle(numbers: Uint32Array, seed: number): void {
  let state = seed;
  for (let left = numbers.length; left > 1; left--) {
    state = (state + 0x6d2b_79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), state | 1);
    bits ^= bits + Math.imul(bits ^ (bits >>> 7), bits | 61);
    const at = Math.floor((((bits ^ (bits >>> 14)) >>> 0) / 2 ** 32) * left);
    const last = numbers[left - 1]!;
    numbers[left - 1] = numbers[at]!;
    numbers[at] = last;
  }
}
