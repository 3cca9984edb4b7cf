import { keysRoot } from "./paths.ts";
import type { V2Store } from "./store.ts";
import { walk } from "./tree.ts";

/** A key with its value. */
export interface V2Key {
  readonly key: string;
  readonly value: string;
  /** The key has a TTL. */
  readonly expires: boolean;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
}

/** The keys of clients without hidden ones, in the order in which they were last written. */
export function listV2Keys(store: V2Store): V2Key[] {
  const keys: V2Key[] = [];
  for (const [path, node] of walk("", store.root.children!.get(keysRoot.slice(1))!)) {
    const { value, expiresNs, createdIndex, modifiedIndex } = node;
    if (value === undefined || path.includes("/_")) continue;
    const expires = expiresNs !== undefined;
    keys.push({ key: path, value, expires, createdIndex, modifiedIndex });
  }
  return keys.sort((a, b) => a.modifiedIndex - b.modifiedIndex);
}
