// The rows of the key tree: the expanded prefixes and their children loaded so far.
import type { ByteText } from "./bytes.ts";
import { type Child, childPrefix, createPrefixNode, type PrefixNode, readChildren } from "./children.ts";
import type { Gateway } from "./gateway.ts";

export type Row =
  | {
      readonly kind: "child";
      readonly child: Child;
      readonly parent: PrefixNode;
      readonly depth: number;
      readonly isOpen: boolean;
    }
  /** The prefix has more children, which load when this row scrolls into view. */
  | { readonly kind: "more"; readonly node: PrefixNode; readonly depth: number }
  | { readonly kind: "failure"; readonly node: PrefixNode; readonly depth: number; readonly error: unknown }
  | { readonly kind: "empty"; readonly node: PrefixNode; readonly depth: number };

interface Level {
  readonly node: PrefixNode;
  children: readonly Child[];
  next: ByteText | undefined;
  reading: AbortController | undefined;
  error?: unknown;
}

export interface TreeRoots {
  /** The root prefix, whose children form the top level. It has no row of its own. */
  readonly top: PrefixNode | undefined;
  /** The top-level rows if there is no `top`, such as the ranges that a restricted user may read. */
  readonly places: readonly Child[];
}

const childrenPerStep = 100;
const refreshedMax = 1000;

export function rowId(row: Row): string {
  if (row.kind !== "child") return `${row.kind}:${nodeId(row.node)}`;
  const { child } = row;
  return child.kind === "key" ? `key:${child.key}` : `prefix:${nodeId(child)}`;
}

function nodeId({ range }: PrefixNode): string {
  return `${range.key}\0\0${range.end}`;
}

export class KeyTree {
  readonly roots: TreeRoots;
  readonly #gateway: Gateway;
  readonly #separator: ByteText;
  readonly #onChange: () => void;
  readonly #levels = new Map<string, Level>();
  readonly #open = new Set<string>();
  #rows: readonly Row[] | undefined;

  constructor(gateway: Gateway, options: { roots: TreeRoots; separator: ByteText; onChange: () => void }) {
    this.#gateway = gateway;
    this.roots = options.roots;
    this.#separator = options.separator;
    this.#onChange = options.onChange;
  }

  get rows(): readonly Row[] {
    if (this.#rows !== undefined) return this.#rows;
    const rows: Row[] = [];
    const { top, places } = this.roots;
    if (top === undefined) {
      for (const place of places) this.#addChild(rows, place, place as PrefixNode, 0);
    } else {
      this.#addLevel(rows, top, 0);
    }
    this.#rows = rows;
    return rows;
  }

  #addLevel(rows: Row[], node: PrefixNode, depth: number): void {
    const level = this.#levels.get(nodeId(node));
    for (const child of level?.children ?? []) this.#addChild(rows, child, node, depth);
    if (level?.error !== undefined) rows.push({ kind: "failure", node, depth, error: level.error });
    else if (level === undefined || level.next !== undefined) rows.push({ kind: "more", node, depth });
    else if (level.children.length === 0) rows.push({ kind: "empty", node, depth });
  }

  #addChild(rows: Row[], child: Child, parent: PrefixNode, depth: number): void {
    const isOpen = child.kind === "prefix" && this.#open.has(nodeId(child));
    rows.push({ kind: "child", child, parent, depth, isOpen });
    if (isOpen) this.#addLevel(rows, child, depth + 1);
  }

  #changed(): void {
    this.#rows = undefined;
    this.#onChange();
  }

  setOpen(node: PrefixNode, isOpen: boolean): void {
    if (isOpen) this.#open.add(nodeId(node));
    else this.#open.delete(nodeId(node));
    this.#changed();
  }

  /** Expands the prefixes that lead to a key. */
  reveal(key: ByteText): void {
    for (let prefix = this.roots.top?.prefix; prefix !== undefined;) {
      prefix = childPrefix(key, { prefix, separator: this.#separator });
      if (prefix !== undefined && prefix !== key) this.#open.add(nodeId(createPrefixNode(prefix)));
    }
    this.#changed();
  }

  /** Reads the next children of a prefix, unless a read is in progress. */
  async extend(node: PrefixNode): Promise<void> {
    const id = nodeId(node);
    const known = this.#levels.get(id);
    if (known?.reading !== undefined || (known !== undefined && known.next === undefined)) return;
    const level = known ?? { node, children: [], next: node.range.key, reading: undefined };
    this.#levels.set(id, level);
    await this.#read(level, { from: level.next!, known: level.children, wanted: childrenPerStep });
  }

  /** Reloads the loaded children, up to `refreshedMax` per prefix. The old rows stay until the response arrives. */
  async refresh(): Promise<void> {
    for (const [id, level] of [...this.#levels]) {
      level.reading?.abort();
      level.reading = undefined;
      const isShown = level.node === this.roots.top || this.#open.has(id);
      if (!isShown) {
        this.#levels.delete(id);
        continue;
      }
      const wanted = Math.min(Math.max(level.children.length, childrenPerStep), refreshedMax);
      await this.#read(level, { from: level.node.range.key, known: [], wanted });
    }
  }

  async #read(
    level: Level,
    { from, known, wanted }: { from: ByteText; known: readonly Child[]; wanted: number },
  ): Promise<void> {
    const reading = new AbortController();
    const { signal } = reading;
    level.reading = reading;
    try {
      const query = { separator: this.#separator, from, wanted, signal };
      const { children, next } = await readChildren(this.#gateway, level.node, query);
      if (signal.aborted) return;
      level.children = [...known, ...children];
      level.next = next;
      delete level.error;
    } catch (error) {
      if (signal.aborted) return;
      level.error = error;
    }
    level.reading = undefined;
    this.#changed();
  }

  retry(node: PrefixNode): void {
    const level = this.#levels.get(nodeId(node));
    if (level !== undefined) delete level.error;
    this.#changed();
  }

  close(): void {
    for (const { reading } of this.#levels.values()) reading?.abort();
  }
}
