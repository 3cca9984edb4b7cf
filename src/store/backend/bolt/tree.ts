import { Leaf, type LeafElement } from "./leaf.ts";
import { chunkBytes, treeDepthMax } from "./limits.ts";
import { type BoltPage, type BranchElement, branchElements, corrupt, type Pages } from "./pages.ts";

/** Limits for the keys of a page under a branch: from <= key < to. */
interface Bounds {
  readonly from?: Buffer;
  readonly to?: Buffer;
}

interface Branch {
  readonly place: string;
  readonly children: readonly BranchElement[];
  readonly bounds: Bounds;
  next: number;
}

/**
 * All leaves in key order, in chunks of about `chunkBytes`. As each leaf under a branch has keys, all above the earlier
 * ones, no page is visited twice: a file with cycles of pages ends in an error.
 */
export async function* treeLeaves(pages: Pages, root: BoltPage): AsyncGenerator<readonly Leaf[], void> {
  const path: Branch[] = [];
  let page = root;
  let bounds: Bounds = {};
  let chunk: Leaf[] = [];
  let bytes = 0;
  for (;;) {
    if (page.kind === "leaf") {
      const leaf = new Leaf(page);
      if (leaf.count > 0) checkBounds(page, leaf, bounds);
      else if (path.length > 0) throw corrupt(page.place, "no elements, a leaf below a branch has one or more");
      chunk.push(leaf);
      bytes += leaf.sizeBytes;
    } else {
      const children = branchElements(page);
      checkBounds(page, { count: children.length, compareKey: (n, key) => children[n]!.key.compare(key) }, bounds);
      path.push({ place: page.place, children, bounds, next: 0 });
      if (path.length > treeDepthMax) throw tooDeep(page);
    }
    while (path.length > 0 && path.at(-1)!.next === path.at(-1)!.children.length) path.pop();
    const branch = path.at(-1);
    if (branch === undefined || bytes >= chunkBytes) {
      yield chunk;
      chunk = [];
      bytes = 0;
    }
    if (branch === undefined) return;
    const child = branch.children[branch.next++]!;
    const to = branch.children[branch.next]?.key ?? branch.bounds.to;
    bounds = to === undefined ? { from: child.key } : { from: child.key, to };
    const next = pages.read(child.pageId, branch.place);
    page = next instanceof Promise ? await next : next;
  }
}

/** The element with the highest key; undefined in an empty tree. */
export async function lastInTree(pages: Pages, root: BoltPage): Promise<LeafElement | undefined> {
  let page = root;
  for (let depth = 0; page.kind === "branch"; depth++) {
    if (depth === treeDepthMax) throw tooDeep(page);
    const child = branchElements(page).at(-1);
    if (child === undefined) throw corrupt(page.place, "a branch without children");
    page = await pages.read(child.pageId, page.place);
  }
  return new Leaf(page).elements().at(-1);
}

/** The element with this key. */
export async function findInTree(
  pages: Pages,
  options: { readonly root: BoltPage; readonly key: Buffer },
): Promise<LeafElement | undefined> {
  const { root, key } = options;
  let page = root;
  for (let depth = 0; page.kind === "branch"; depth++) {
    if (depth === treeDepthMax) throw tooDeep(page);
    const children = branchElements(page);
    const child = children.findLast((c) => c.key.compare(key) <= 0) ?? children[0]!;
    page = await pages.read(child.pageId, page.place);
  }
  return new Leaf(page).elements().find((element) => element.key.equals(key));
}

/** The page must have at least one key. */
function checkBounds({ place }: BoltPage, keys: Pick<Leaf, "count" | "compareKey">, { from, to }: Bounds): void {
  if (from !== undefined && keys.compareKey(0, from) < 0) {
    throw corrupt(place, "a key below the one its branch names");
  }
  if (to !== undefined && keys.compareKey(keys.count - 1, to) >= 0) {
    throw corrupt(place, "a key that belongs to the next page");
  }
}

function tooDeep({ place }: BoltPage): Error {
  return corrupt(place, `more than ${treeDepthMax} branches above it`);
}
