// The key tree. Only visible rows are rendered. The next keys load when a "more" row scrolls into view.
import { useEffect, useId, useRef, useState } from "preact/hooks";
import type { Child } from "../model/children.ts";
import { type KeyTree, type Row, rowId } from "../model/tree.ts";
import type { Target } from "../ui/route.ts";
import { rowPixels, TreeRow } from "./tree-row.tsx";

/** Rows rendered above and below the viewport. */
const spareRows = 10;

interface KeyTreeViewProps {
  readonly tree: KeyTree;
  readonly label: string;
  readonly selected: Target | undefined;
  readonly onSelect: (target: Target) => void;
}

function toTarget(child: Child): Target {
  return child.kind === "key" ? { kind: "key", bytes: child.key } : { kind: "prefix", bytes: child.range.key };
}

function isSelected(row: Row, selected: Target | undefined): boolean {
  if (row.kind !== "child" || selected === undefined) return false;
  const target = toTarget(row.child);
  return target.kind === selected.kind && target.bytes === selected.bytes;
}

/**
 * Checks the previous index first, as scanning a million rows would block the page. If the row is gone, the index is
 * kept.
 */
function useActiveRow(rows: readonly Row[], isActive: (row: Row) => boolean): number {
  const last = useRef(0);
  const known = rows[last.current];
  if (known === undefined || !isActive(known)) {
    const found = rows.findIndex(isActive);
    last.current = found === -1 ? Math.min(last.current, Math.max(0, rows.length - 1)) : found;
  }
  return last.current;
}

export function KeyTreeView({ tree, label, selected, onSelect }: KeyTreeViewProps) {
  const { rows } = tree;
  const list = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ top: 0, height: 600 });
  const [activeId, setActiveId] = useState<string>();
  const idPrefix = useId();
  const first = Math.max(0, Math.floor(view.top / rowPixels) - spareRows);
  const last = Math.min(rows.length, Math.ceil((view.top + view.height) / rowPixels) + spareRows);
  const visible = rows.slice(first, last);

  useEffect(() => {
    const element = list.current!;
    const measure = () => setView({ top: element.scrollTop, height: element.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener("scroll", measure, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener("scroll", measure);
    };
  }, []);
  useEffect(() => {
    list.current!.scrollTop = 0;
  }, [tree]);
  useEffect(() => {
    for (const row of visible) if (row.kind === "more") tree.extend(row.node);
  });

  const active = useActiveRow(rows, (row) =>
    activeId === undefined ? isSelected(row, selected) : rowId(row) === activeId,
  );
  const moveTo = (index: number) => {
    const at = Math.min(Math.max(index, 0), rows.length - 1);
    const row = rows[at];
    if (row === undefined) return;
    setActiveId(rowId(row));
    scrollTo(at);
  };
  // A new selection is scrolled into view as soon as it has a row.
  const selection = selected && `${selected.kind}:${selected.bytes}`;
  const hasSelectedRow = rows[active] !== undefined && isSelected(rows[active], selected);
  useEffect(() => setActiveId(undefined), [selection]);
  useEffect(() => {
    if (hasSelectedRow) scrollTo(active);
  }, [selection, hasSelectedRow]);
  const scrollTo = (at: number) => {
    const element = list.current!;
    const top = at * rowPixels;
    if (top < element.scrollTop) element.scrollTop = top;
    const overhang = top + rowPixels - element.scrollTop - element.clientHeight;
    if (overhang > 0) element.scrollTop += overhang;
  };
  const choose = (row: Row | undefined) => {
    if (row?.kind === "failure") tree.retry(row.node);
    if (row?.kind !== "child") return;
    setActiveId(rowId(row));
    onSelect(toTarget(row.child));
  };
  const onClick = (event: MouseEvent) => {
    const element = event.target instanceof Element && event.target.closest("[data-row]");
    if (!(element instanceof HTMLElement)) return;
    // Rows are unmounted on scrolling, so the tree holds the focus.
    list.current?.focus();
    const row = rows[Number(element.dataset.row)];
    if (row?.kind === "child" && row.child.kind === "prefix") {
      tree.setOpen(row.child, !row.isOpen || !isSelected(row, selected));
    }
    choose(row);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const row = rows[active];
    const pageRows = Math.max(1, Math.floor(view.height / rowPixels) - 1);
    const moves: Readonly<Record<string, () => void>> = {
      ArrowDown: () => moveTo(active + 1),
      ArrowUp: () => moveTo(active - 1),
      PageDown: () => moveTo(active + pageRows),
      PageUp: () => moveTo(active - pageRows),
      Home: () => moveTo(0),
      End: () => moveTo(rows.length - 1),
      ArrowRight: () => openOrEnter(row),
      ArrowLeft: () => closeOrLeave(row),
      Enter: () => choose(row),
      " ": () => choose(row),
    };
    const move = moves[event.key];
    if (move === undefined) return;
    event.preventDefault();
    move();
  };
  const openOrEnter = (row: Row | undefined) => {
    if (row?.kind !== "child" || row.child.kind !== "prefix") return;
    if (row.isOpen) moveTo(active + 1);
    else tree.setOpen(row.child, true);
  };
  const closeOrLeave = (row: Row | undefined) => {
    if (row?.kind === "child" && row.isOpen && row.child.kind === "prefix") {
      return tree.setOpen(row.child, false);
    }
    for (let at = active - 1; at >= 0; at--) {
      const other = rows[at]!;
      if (other.depth < (row?.depth ?? 0)) return moveTo(at);
    }
  };

  return (
    <div
      ref={list}
      class="tree"
      role="tree"
      aria-label={label}
      tabIndex={0}
      aria-activedescendant={rows.length === 0 ? undefined : `${idPrefix}-${active}`}
      onClick={onClick}
      onKeyDown={onKeyDown}
    >
      <div class="tree-rows" role="presentation" style={{ height: `${rows.length * rowPixels}px` }}>
        {visible.map((row, offset) => (
          <TreeRow
            key={rowId(row)}
            row={row}
            id={`${idPrefix}-${first + offset}`}
            index={first + offset}
            isActive={first + offset === active}
            isSelected={isSelected(row, selected)}
          />
        ))}
      </div>
    </div>
  );
}
