import { hashOfKey, ShardedMap } from "../../platform/base/index.ts";
import { childPath, splitPath } from "./paths.ts";

/** A key with a value, or a directory. It never changes, except that an unfrozen directory gets and loses children. */
export interface TreeNode {
  readonly createdIndex: number;
  readonly modifiedIndex: number;
  /** The expiration in Unix nanoseconds, or undefined if the node has no TTL. */
  readonly expiresNs: bigint | undefined;
  /** The key's value, or undefined if the node is a directory. */
  readonly value: string | undefined;
  /** The directory's children by name, or undefined if the node is a key. */
  readonly children: ShardedMap<string, TreeNode> | undefined;
  /** The tree's generation when the directory was created or copied. */
  readonly generation: number;
}

type NodeFields = Omit<TreeNode, "children" | "generation">;

/** Where a path lookup stopped early. */
interface LookupMiss {
  readonly path: string;
  /** True if the lookup hit a key where it needed a directory, and false if the node does not exist. */
  readonly isKey: boolean;
}

/**
 * A copy-on-write tree of the v2 nodes. A read that spans several event loop ticks freezes the tree, and later writes
 * then copy the directories that they change.
 */
export class Tree {
  #generation = 0;
  #root: TreeNode = this.directory({ createdIndex: 0, modifiedIndex: 0 });

  /** Makes the current nodes immutable, so that readers holding one keep a consistent view. */
  freeze(): void {
    this.#generation++;
  }

  directory(fields: Pick<NodeFields, "createdIndex" | "modifiedIndex"> & Partial<NodeFields>): TreeNode {
    return {
      createdIndex: fields.createdIndex,
      modifiedIndex: fields.modifiedIndex,
      expiresNs: fields.expiresNs,
      value: undefined,
      children: new ShardedMap(hashOfKey),
      generation: this.#generation,
    };
  }

  find(path: string): TreeNode | LookupMiss {
    let node = this.#root;
    let at = "/";
    for (const name of splitPath(path)) {
      if (node.children === undefined) return { path: at, isKey: true };
      const child = node.children.get(name);
      at = childPath(at, name);
      if (child === undefined) return { path: at, isKey: false };
      node = child;
    }
    return node;
  }

  get(path: string): TreeNode | undefined {
    const found = this.find(path);
    return isNode(found) ? found : undefined;
  }

  /** Puts a node in its place. Its parent must exist. */
  set(path: string, node: TreeNode): void {
    const { parent, name } = this.#placeOf(path);
    parent.set(name, node);
  }

  delete(path: string): void {
    const { parent, name } = this.#placeOf(path);
    parent.delete(name);
  }

  /** The mutable children of a node's parent, copied first if frozen. */
  #placeOf(path: string): { parent: ShardedMap<string, TreeNode>; name: string } {
    const parts = splitPath(path);
    const name = parts.pop()!;
    this.#root = this.#own(this.#root);
    let parent = this.#root.children!;
    for (const part of parts) {
      const child = parent.get(part)!;
      const owned = this.#own(child);
      if (owned !== child) parent.set(part, owned);
      parent = owned.children!;
    }
    return { parent, name };
  }

  #own(directory: TreeNode): TreeNode {
    if (directory.generation === this.#generation) return directory;
    return { ...directory, children: directory.children!.copy(), generation: this.#generation };
  }
}

export function isNode(found: TreeNode | LookupMiss): found is TreeNode {
  return "createdIndex" in found;
}

/** A node and all below it, parents first. Not recursive: a tree may be deeper than the stack. */
export function* walk(path: string, node: TreeNode): Generator<readonly [string, TreeNode]> {
  yield [path, node];
  const open = [{ path, children: listChildren(node) }];
  for (let last = open.at(-1); last !== undefined; last = open.at(-1)) {
    const { done, value } = last.children.next();
    if (done) {
      open.pop();
      continue;
    }
    const [name, child] = value;
    const below = childPath(last.path, name);
    yield [below, child];
    if (child.children !== undefined) open.push({ path: below, children: listChildren(child) });
  }
}

function listChildren({ children }: TreeNode): Iterator<readonly [string, TreeNode]> {
  return children?.entries() ?? [].values();
}
