import { nodesPerTick } from "./limits.ts";
import { type ListingOptions, listingJson } from "./listing.ts";
import { isHiddenName, keysRoot, toSortKey } from "./paths.ts";
import type { TreeNode } from "./tree.ts";

/** A listing with more characters than this is written in pieces. */
const shortTextMax = 16 * 1024;

interface FoundNode {
  readonly path: string;
  readonly node: TreeNode;
  /** The store's index at the time of the read. */
  readonly index: number;
  /** Freezes the tree, so that the nodes do not change. */
  freeze(): void;
}

/** A point-in-time view of a node and its descendants. */
export class NodeSnapshot {
  readonly index: number;
  readonly #node: TreeNode;
  readonly #nodes: Generator<string>;
  #begin = "";
  #isShort = false;

  constructor(found: FoundNode, options: Omit<ListingOptions, "root">) {
    const { path, node, index, freeze } = found;
    this.index = index;
    this.#node = node;
    this.#nodes = listingJson(path, node, { ...options, root: keysRoot });
    for (let turn = 0; turn < nodesPerTick; turn++) {
      const { done, value } = this.#nodes.next();
      if (done) {
        this.#isShort = true;
        return;
      }
      this.#begin += value;
      if (value === "" || this.#begin.length > shortTextMax) break;
    }
    freeze();
  }

  /** Whether encoding the JSON takes negligible time and memory. */
  get isShort(): boolean {
    return this.#isShort;
  }

  /** The number of characters that the constructor has already encoded. */
  get begunLength(): number {
    return this.#begin.length;
  }

  /** The key's value, or undefined if the node is a directory. */
  get value(): string | undefined {
    return this.#node.value;
  }

  /**
   * The sorted names of a directory's visible children. Read them before the next write, as the tree may not be frozen.
   */
  get names(): readonly string[] {
    const names = [...(this.#node.children?.entries() ?? [])].map(([name]) => name);
    return names.filter((name) => !isHiddenName(name)).sort((a, b) => (toSortKey(a) < toSortKey(b) ? -1 : 1));
  }

  /** Yields the JSON in pieces. Other work may run between them. */
  *json(): Generator<string> {
    yield `{"action":"get","node":${this.#begin}`;
    yield* this.#nodes;
    yield "}";
  }
}
