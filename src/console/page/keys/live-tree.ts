// Keeps the loaded rows of a key tree up to date.
import { useEffect, useMemo, useReducer } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { KeyTree, type TreeRoots } from "../model/tree.ts";
import { useApp } from "../ui/app.ts";
import { type Live, useLive } from "../ui/live.tsx";

export function useLiveTree(roots: TreeRoots, separator: ByteText): Live<KeyTree> & { readonly tree: KeyTree } {
  const { gateway } = useApp();
  const [, render] = useReducer((turn: number) => turn + 1, 0);
  // Roots are compared by value, so that prefixes stay expanded when they are loaded again.
  const tree = useMemo(
    () => new KeyTree(gateway, { roots, separator, onChange: () => render(undefined) }),
    [gateway, JSON.stringify(roots), separator],
  );
  useEffect(() => () => tree.close(), [tree]);
  const live = useLive((gateway) => tree.refresh(gateway).then(() => tree), { everyMs: 5_000 });
  return { ...live, value: tree, tree };
}
