// Sorts very many items in steps.
import type { Steps } from "./steps.ts";

/** Items merged in a step. */
const stepItems = 1_024;
/** Items sorted in one step: about half a millisecond. */
export const sortedRunItems = 1_024;

type Comparison<T> = (a: T, b: T) => number;

/** A stable merge sort. */
export function* sortInSteps<T>(items: readonly T[], compare: Comparison<T>): Steps<readonly T[]> {
  let runs: (readonly T[])[] = [];
  for (let at = 0; at < items.length; at += sortedRunItems) {
    runs.push(items.slice(at, at + sortedRunItems).sort(compare));
    yield;
  }
  while (runs.length > 1) {
    const merged: (readonly T[])[] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* merge(runs[at]!, runs[at + 1] ?? [], compare));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function* merge<T>(left: readonly T[], right: readonly T[], compare: Comparison<T>): Steps<readonly T[]> {
  if (right.length === 0) return left;
  // This fast path serves input in exactly the reverse order, such as a queue with its newest key first.
  if (compare(right.at(-1)!, left[0]!) < 0) {
    yield;
    return right.concat(left);
  }
  const merged: T[] = [];
  let leftAt = 0;
  let rightAt = 0;
  while (leftAt < left.length && rightAt < right.length) {
    const isLeft = compare(left[leftAt]!, right[rightAt]!) <= 0;
    merged.push(isLeft ? left[leftAt++]! : right[rightAt++]!);
    if (merged.length % stepItems === 0) yield;
  }
  const rest = leftAt < left.length ? left.slice(leftAt) : right.slice(rightAt);
  for (const item of rest) merged.push(item);
  return merged;
}

/** Ascending order of keys, which have one character per byte. */
export function compareKeys(a: { readonly key: string }, b: { readonly key: string }): number {
  return a.key < b.key ? -1 : a.key > b.key ? 1 : 0;
}
