// This file encodes a node and its descendants as JSON, in pieces, so that a large listing can be interrupted.
import { fieldsAfterNodes, fieldsBeforeNodes, type NodeView, nodeJson, secondsUntil } from "./event.ts";
import { nodesPerTick } from "./limits.ts";
import { childPath, isHiddenName, toSortKey } from "./paths.ts";
import type { TreeNode } from "./tree.ts";

export function toNodeView(key: string, node: TreeNode, nowNs: bigint): NodeView {
  const { value, children, expiresNs, modifiedIndex, createdIndex } = node;
  return {
    key,
    value,
    isDirectory: children !== undefined,
    expiresNs,
    ttlSeconds: expiresNs === undefined ? undefined : secondsUntil(expiresNs, nowNs),
    modifiedIndex,
    createdIndex,
  };
}

export interface ListingOptions {
  /** Include all descendants, not only direct children. */
  readonly isRecursive: boolean;
  readonly isSorted: boolean;
  /** This prefix is stripped from paths. */
  readonly root: string;
  readonly nowNs: bigint;
}

interface Child {
  readonly name: string;
  readonly sortKey: string;
  readonly node: TreeNode;
}

/** A directory whose nodes are being written. */
interface Open {
  readonly view: NodeView;
  readonly children: Iterator<Child>;
  hasAny: boolean;
}

/** Yields a piece of text for each node, or "" to let others run. Hidden nodes below the first one are omitted. */
export function* listingJson(path: string, node: TreeNode, options: ListingOptions): Generator<string> {
  const { isRecursive, isSorted, root, nowNs } = options;
  const stack: Open[] = [];
  for (let text = ""; ;) {
    const view = toNodeView(path, node, nowNs);
    if (node.children !== undefined && (isRecursive || stack.length === 0)) {
      text += `{${fieldsBeforeNodes(view, root).slice(1)}`;
      const visible = visibleChildren(node);
      stack.push({ view, children: isSorted ? yield* inOrder(visible) : visible, hasAny: false });
    } else text += nodeJson(view, root);
    for (;;) {
      yield text;
      const open = stack.at(-1);
      if (open === undefined) return;
      const { done, value } = open.children.next();
      if (done) {
        stack.pop();
        text = `${open.hasAny ? "]" : ""}${fieldsAfterNodes(open.view)}}`;
        continue;
      }
      text = open.hasAny ? "," : ',"nodes":[';
      open.hasAny = true;
      path = childPath(open.view.key, value.name);
      node = value.node;
      break;
    }
  }
}

function* visibleChildren({ children }: TreeNode): Generator<Child> {
  for (const [name, node] of children!.entries()) {
    if (!isHiddenName(name)) yield { name, sortKey: toSortKey(name), node };
  }
}

/** Sorts runs that fit into one tick, then merges them pairwise. */
function* inOrder(children: Iterable<Child>): Generator<string, Iterator<Child>> {
  let runs: Child[][] = [];
  let run: Child[] = [];
  for (const child of children) {
    run.push(child);
    if (run.length < nodesPerTick) continue;
    runs.push(run.sort(byName));
    run = [];
    yield "";
  }
  runs.push(run.sort(byName));
  while (runs.length > 1) {
    const merged: Child[][] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* merge(runs[at]!, runs[at + 1] ?? []));
    }
    runs = merged;
  }
  return runs[0]!.values();
}

function* merge(a: readonly Child[], b: readonly Child[]): Generator<string, Child[]> {
  const merged: Child[] = [];
  let inA = 0;
  let inB = 0;
  while (inA < a.length || inB < b.length) {
    const isFromA = inB >= b.length || (inA < a.length && byName(a[inA]!, b[inB]!) < 0);
    merged.push(isFromA ? a[inA++]! : b[inB++]!);
    if (merged.length % nodesPerTick === 0) yield "";
  }
  return merged;
}

/** The names in a directory are distinct. */
function byName(a: Child, b: Child): number {
  return a.sortKey < b.sortKey ? -1 : 1;
}
