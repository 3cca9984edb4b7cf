import type { EntryId } from "../entry-table.ts";
import { entryOf, type KeyIndex } from "../key-index.ts";
import type { Key } from "../store-contract.ts";

interface Leaf {
  readonly keys: readonly Key[];
  readonly ids: readonly EntryId[];
  readonly alive: number;
  readonly modMax: number;
}

/** The content of each leaf of an index, in order. */
export function listLeaves({ tree }: KeyIndex): Leaf[] {
  const leaves: Leaf[] = [];
  tree.find("");
  for (let leaf = tree.leaf; leaf >= 0; leaf = tree.next(leaf)) {
    const slots = Array.from({ length: tree.count(leaf) }, (_, slot) => slot);
    leaves.push({
      keys: slots.map((slot) => tree.key(leaf, slot)),
      ids: slots.map((slot) => entryOf(tree.number(leaf, slot))),
      alive: tree.aliveIn(leaf),
      modMax: tree.newestIn(leaf),
    });
  }
  return leaves;
}
