// Turns the earlier and the current state of some keys into the steps of an undo. Pure functions.
import { judgeKey, type KeyState, type Rules, type Verdict } from "./judge-key.ts";

/** Upstream etcd accepts 128 operations in a transaction, and requests of 1.5 MiB. */
const keysPerTxn = 100;
const txnBytesMax = 1 << 20;

export interface StoredKey extends KeyState {
  readonly modRevision: number;
}

/** By key, with one character per byte. */
export type StoredKeys = ReadonlyMap<string, StoredKey>;

export interface UndoFacts extends Rules {
  readonly before: StoredKeys;
  readonly now: StoredKeys;
}

/** One key that differs. At least one of `before` and `now` is set. */
export interface UndoStep {
  readonly key: string;
  readonly verdict: Exclude<Verdict, "same">;
  readonly before: StoredKey | undefined;
  readonly now: StoredKey | undefined;
}

/** Returns the keys that differ, in key order. */
export function planUndo({ before, now, ...rules }: UndoFacts): UndoStep[] {
  return [...new Set([...before.keys(), ...now.keys()])].sort().flatMap((key) => {
    const states = { before: before.get(key), now: now.get(key) };
    const verdict = judgeKey(states.before, states.now, rules);
    return verdict === "same" ? [] : [{ key, verdict, ...states }];
  });
}

export function isWrite({ verdict }: Pick<UndoStep, "verdict">): boolean {
  return verdict !== "kept" && verdict !== "expired";
}

/** Groups the writes, so that each group fits into a transaction. */
export function splitIntoBatches(writes: readonly UndoStep[]): UndoStep[][] {
  const batches: UndoStep[][] = [];
  let bytes = 0;
  for (const step of writes) {
    // The key is in the comparison and in both branches.
    const size = 3 * step.key.length + (step.before?.value.length ?? 0);
    const current = batches.at(-1);
    if (current === undefined || current.length === keysPerTxn || bytes + size > txnBytesMax) {
      batches.push([step]);
      bytes = size;
    } else {
      current.push(step);
      bytes += size;
    }
  }
  return batches;
}
