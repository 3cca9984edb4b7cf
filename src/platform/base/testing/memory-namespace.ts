// The names of a simulated file system, and which of their changes a power cut may undo: those whose directory was not
// synced since. A synced change is never undone; but the content of a directory is lost with the directory's own name.
import { dirname } from "node:path/posix";
import type { MemoryFile, Survival } from "./memory-file.ts";

export type Node = MemoryFile | "directory";

type Change =
  | { readonly kind: "add"; readonly path: string; readonly node: Node }
  | { readonly kind: "remove"; readonly path: string }
  | { readonly kind: "rename"; readonly path: string; readonly to: string; readonly node: Node };

/** How a power cut affects unsynced changes. */
export interface PowerCut {
  readonly survives: Survival;
  /** Unsynced changes of names survive up to some point in time. Otherwise each survives or not independently. */
  readonly keepsOrder: boolean;
  /** For the content of the next file. */
  contentSurvives(): Survival;
}

function applyTo(nodes: Map<string, Node>, change: Change): void {
  const { path } = change;
  switch (change.kind) {
    case "add":
      if (nodes.has(dirname(path))) nodes.set(path, change.node);
      break;
    case "remove":
      // Removals inside the directory may have been lost; they no longer matter.
      for (const name of within(nodes, path)) nodes.delete(name);
      break;
    case "rename":
      if (change.node !== "directory") {
        nodes.delete(path);
        if (nodes.has(dirname(change.to))) nodes.set(change.to, change.node);
        break;
      }
      for (const name of within(nodes, path)) {
        const node = nodes.get(name)!;
        nodes.delete(name);
        nodes.set(change.to + name.slice(path.length), node);
      }
  }
}

/** A path and everything below it. */
function within(nodes: ReadonlyMap<string, Node>, path: string): string[] {
  return [...nodes.keys()].filter((name) => name === path || name.startsWith(`${path}/`));
}

export class MemoryNamespace {
  readonly #nodes = new Map<string, Node>([["/", "directory"]]);
  readonly #synced = new Map<string, Node>([["/", "directory"]]);
  #unsynced: { readonly change: Change; durable: boolean }[] = [];

  get(path: string): Node | undefined {
    return this.#nodes.get(path);
  }

  get files(): MemoryFile[] {
    return [...this.#nodes.values()].filter((node) => node !== "directory");
  }

  /** Names directly in a directory. */
  names(dir: string): string[] {
    const inside = [...this.#nodes.keys()].filter((path) => path !== "/" && dirname(path) === dir);
    return inside.map((path) => path.slice(dir === "/" ? 1 : dir.length + 1)).sort();
  }

  add(path: string, node: Node): void {
    this.#change({ kind: "add", path, node });
  }

  remove(path: string): void {
    this.#change({ kind: "remove", path });
  }

  rename(path: string, to: string): void {
    this.#change({ kind: "rename", path, to, node: this.#nodes.get(path)! });
  }

  syncDirectory(dir: string): void {
    for (const entry of this.#unsynced) {
      const { change } = entry;
      const touched = change.kind === "rename" ? [change.path, change.to] : [change.path];
      if (touched.some((path) => dirname(path) === dir)) entry.durable = true;
    }
    while (this.#unsynced[0]?.durable) applyTo(this.#synced, this.#unsynced.shift()!.change);
  }

  /** The state after a process crash: all names, and unsynced ones are still not synced. */
  handedOver(): MemoryNamespace {
    const left = new MemoryNamespace();
    const copyOf = copier((file) => file.handedOver());
    for (const [path, node] of this.#nodes) left.#nodes.set(path, copyOf(node));
    left.#synced.clear();
    for (const [path, node] of this.#synced) left.#synced.set(path, copyOf(node));
    left.#unsynced = this.#unsynced.map(({ change, durable }) => {
      const copied = "node" in change ? { ...change, node: copyOf(change.node) } : change;
      return { change: copied, durable };
    });
    return left;
  }

  /** The state after a power cut. */
  crashed({ survives, keepsOrder, contentSurvives }: PowerCut): MemoryNamespace {
    const left = new MemoryNamespace();
    const nodes = new Map(this.#synced);
    let isLost = false;
    for (const { change, durable } of this.#unsynced) {
      if (!durable) isLost = (keepsOrder && isLost) || !survives();
      if (durable || !isLost) applyTo(nodes, change);
    }
    const copyOf = copier((file) => file.crashed(contentSurvives()));
    for (const [path, node] of nodes) {
      left.#nodes.set(path, copyOf(node));
      left.#synced.set(path, copyOf(node));
    }
    return left;
  }

  #change(change: Change): void {
    applyTo(this.#nodes, change);
    this.#unsynced.push({ change, durable: false });
  }
}

/** A file with several names stays one file. */
function copier(copy: (file: MemoryFile) => MemoryFile): (node: Node) => Node {
  const copies = new Map<MemoryFile, MemoryFile>();
  return (node) => {
    if (node === "directory") return node;
    const known = copies.get(node) ?? copy(node);
    copies.set(node, known);
    return known;
  };
}
