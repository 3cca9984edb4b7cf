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
  reading: Promise<void> | undefined;
  error?: unknown;
}

export interface TreeRoots {
  /** The root prefix, whose children form the top level. It has no row of its own. */
  readonly top: PrefixNode | undefined;
  /** The top-level rows if there is no `top`, such as the ranges that a restricted user may read. */
  readonly places: readonly Child[];
  /** The places are open from the start. */
  readonly isExpanded?: boolean;
}

const childrenPerStep = 100;
/** To reveal a key, each prefix on its path is extended at most this often. */
const revealStepsMax = 20;

export function rowId(row: Row): string {
  if (row.kind !== "child") return `${row.kind}:${nodeId(row.node)}`;
  const { child } = row;
  return child.kind === "key" ? `key:${child.key}` : `prefix:${nodeId(child)}`;
}

function nodeId({ range }: PrefixNode): string {
  return `${range.key}\0\0${range.end}`;
}

function findFirstKey(child: Child): ByteText {
  return child.kind === "key" ? child.key : child.range.key;
}

export class KeyTree {
  readonly roots: TreeRoots;
  readonly #gateway: Gateway;
  readonly #separator: ByteText;
  readonly #onChange: () => void;
  readonly #levels = new Map<string, Level>();
  readonly #open = new Set<string>();
  readonly #closed = new AbortController();
  #rows: readonly Row[] | undefined;

  constructor(gateway: Gateway, options: { roots: TreeRoots; separator: ByteText; onChange: () => void }) {
    this.#gateway = gateway;
    this.roots = options.roots;
    this.#separator = options.separator;
    this.#onChange = options.onChange;
    if (this.roots.isExpanded) for (const place of this.#prefixPlaces) this.#open.add(nodeId(place));
  }

  get #prefixPlaces(): PrefixNode[] {
    return this.roots.places.filter((place) => place.kind === "prefix");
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

  /** Expands the prefixes that lead to a key, and loads their children up to it. */
  async reveal(key: ByteText): Promise<void> {
    const holds = ({ range }: PrefixNode) => range.key <= key && (range.end === "\0" || key < range.end!);
    for (let node = this.roots.top ?? this.#prefixPlaces.find(holds); node !== undefined && node.prefix !== key;) {
      this.setOpen(node, true);
      for (let steps = 0; steps < revealStepsMax; steps++) {
        const level = this.#levels.get(nodeId(node));
        if (level !== undefined && (level.next === undefined || level.next > key || level.error !== undefined)) break;
        await this.extend(node);
      }
      const prefix = childPrefix(key, { prefix: node.prefix, separator: this.#separator });
      node = prefix === undefined ? undefined : createPrefixNode(prefix);
    }
  }

  /** Reads the next children of a prefix, or waits for the read that is in progress. */
  async extend(node: PrefixNode): Promise<void> {
    const id = nodeId(node);
    const level = this.#levels.get(id) ?? { node, children: [], next: node.range.key, reading: undefined };
    this.#levels.set(id, level);
    if (level.next !== undefined) level.reading ??= this.#readMore(level, level.next);
    await level.reading;
  }

  async #readMore(level: Level, from: ByteText): Promise<void> {
    const known = level.children;
    try {
      const query = { separator: this.#separator, from, wanted: childrenPerStep, signal: this.#closed.signal };
      const { children, next } = await readChildren(this.#gateway, level.node, query);
      // Otherwise a refresh has replaced the children, and these may not follow them.
      if (level.children === known) Object.assign(level, { children: [...known, ...children], next });
    } catch (error) {
      level.error = error;
    }
    level.reading = undefined;
    this.#changed();
  }

  /** Reads the loaded children of all open prefixes again, and forgets the others. The old rows stay meanwhile. */
  async refresh(gateway: Gateway): Promise<void> {
    const shown = new Set(this.rows.flatMap((row) => (row.kind === "child" && row.isOpen ? [rowId(row)] : [])));
    for (const [id, level] of [...this.#levels]) {
      const { node, children: known } = level;
      if (node !== this.roots.top && !shown.has(`prefix:${id}`)) {
        this.#levels.delete(id);
        continue;
      }
      // A complete list stays complete if it has grown a little.
      const wanted = known.length + (level.next === undefined || known.length === 0 ? childrenPerStep : 0);
      const query = { separator: this.#separator, from: node.range.key, wanted };
      const { children, next } = await readChildren(gateway, node, query);
      // Children that were loaded meanwhile are newer, and stay until the next refresh.
      const isExtended = next !== undefined && level.children.length > children.length;
      const later = isExtended ? level.children.filter((child) => findFirstKey(child) >= next) : [];
      level.children = [...children, ...later];
      if (later.length === 0) level.next = next;
      delete level.error;
      this.#changed();
    }
  }

  retry(node: PrefixNode): void {
    const level = this.#levels.get(nodeId(node));
    if (level !== undefined) delete level.error;
    this.#changed();
  }

  close(): void {
    this.#closed.abort();
  }
}
