// This file encodes a node and its descendants as JSON, in pieces, so that a large listing can be interrupted.
import { fieldsAfterNodes, fieldsBeforeNodes, type NodeView, secondsUntil } from "./event.ts";
import { nodesPerTick } from "./limits.ts";
import { childPath, compareText, isHiddenName } from "./paths.ts";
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

/** A directory whose nodes are being written. */
interface Open {
  readonly path: string;
  readonly view: NodeView;
  readonly children: Iterator<readonly [string, TreeNode]>;
  hasAny: boolean;
}

/** Yields a piece of text for each node, or "" to let others run. Hidden nodes below the first one are omitted. */
export function* listingJson(path: string, node: TreeNode, options: ListingOptions): Generator<string> {
  const { isRecursive, root, nowNs } = options;
  const stack: Open[] = [];
  let text = "";
  const begin = function* (key: string, of: TreeNode): Generator<string> {
    const view = toNodeView(key, of, nowNs);
    const fields = fieldsBeforeNodes(view, root);
    const isListed = of.children !== undefined && (isRecursive || stack.length === 0);
    if (!isListed) {
      text += `{${[...fields, ...fieldsAfterNodes(view)].join(",")}}`;
      return;
    }
    text += `{${fields.join(",")}`;
    const children = yield* listChildren(of, options);
    stack.push({ path: key, view, children, hasAny: false });
  };
  yield* begin(path, node);
  for (let open = stack.at(-1); open !== undefined; open = stack.at(-1)) {
    yield text;
    text = "";
    const { done, value } = open.children.next();
    if (done) {
      stack.pop();
      const after = fieldsAfterNodes(open.view).map((field) => `,${field}`);
      text += `${open.hasAny ? "]" : ""}${after.join("")}}`;
      continue;
    }
    text += open.hasAny ? "," : ',"nodes":[';
    open.hasAny = true;
    yield* begin(childPath(open.path, value[0]), value[1]);
  }
  yield text;
}

type Children = Iterator<readonly [string, TreeNode]>;

function* listChildren(node: TreeNode, { isSorted }: ListingOptions): Generator<string, Children> {
  const visible = visibleChildren(node);
  return isSorted ? yield* inOrder(visible) : visible;
}

function* visibleChildren({ children }: TreeNode): Generator<readonly [string, TreeNode]> {
  for (const child of children!.entries()) if (!isHiddenName(child[0])) yield child;
}

/** Sorts runs that fit into one tick, then merges them pairwise. */
function* inOrder(
  children: Iterable<readonly [string, TreeNode]>,
): Generator<string, IterableIterator<readonly [string, TreeNode]>> {
  let runs: (readonly [string, TreeNode])[][] = [];
  let run: (readonly [string, TreeNode])[] = [];
  for (const child of children) {
    run.push(child);
    if (run.length < nodesPerTick) continue;
    runs.push(run.sort(byName));
    run = [];
    yield "";
  }
  runs.push(run.sort(byName));
  while (runs.length > 1) {
    const merged: (readonly [string, TreeNode])[][] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* merge(runs[at]!, runs[at + 1] ?? []));
    }
    runs = merged;
  }
  return runs[0]!.values();
}

function* merge(
  a: readonly (readonly [string, TreeNode])[],
  b: readonly (readonly [string, TreeNode])[],
): Generator<string, (readonly [string, TreeNode])[]> {
  const merged: (readonly [string, TreeNode])[] = [];
  let inA = 0;
  let inB = 0;
  while (inA < a.length || inB < b.length) {
    const isFromA = inB >= b.length || (inA < a.length && byName(a[inA]!, b[inB]!) <= 0);
    merged.push(isFromA ? a[inA++]! : b[inB++]!);
    if (merged.length % nodesPerTick === 0) yield "";
  }
  return merged;
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return compareText(a, b);
}
