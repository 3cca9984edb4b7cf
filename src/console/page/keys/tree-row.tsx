import type { ByteText } from "../model/bytes.ts";
import type { Child } from "../model/children.ts";
import { showBytes } from "../model/escapes.ts";
import type { Row } from "../model/tree.ts";
import { useApp } from "../ui/app.ts";
import { describeError } from "../ui/widgets.tsx";

/** Rows have a fixed height, so positions are known without rendering. */
export const rowPixels = 26;

interface TreeRowProps {
  readonly row: Row;
  readonly id: string;
  readonly index: number;
  readonly isActive: boolean;
  readonly isSelected: boolean;
}

/** The tree handles mouse and keyboard events. */
export function TreeRow({ row, id, index, isActive, isSelected }: TreeRowProps) {
  const isPrefix = row.kind === "child" && row.child.kind === "prefix";
  const states = [isActive && "active", isSelected && "selected", row.kind !== "child" && "faint"];
  return (
    <div
      id={id}
      role="treeitem"
      tabIndex={-1}
      data-row={index}
      class={["row", ...states.filter(Boolean)].join(" ")}
      style={{ top: `${index * rowPixels}px`, paddingInlineStart: `${8 + row.depth * 16}px` }}
      aria-level={row.depth + 1}
      aria-selected={isSelected}
      aria-expanded={isPrefix ? row.isOpen : undefined}
    >
      <RowContent row={row} />
    </div>
  );
}

function RowContent({ row }: { readonly row: Row }) {
  const app = useApp();
  const { t } = app;
  if (row.kind === "more") return t.loading;
  if (row.kind === "empty") return t.noKeys;
  if (row.kind === "failure") {
    return <span class="name bad-text">{`${t.tryAgain}: ${describeError(app, row.error)}`}</span>;
  }
  const { child, parent, isOpen } = row;
  const isPrefix = child.kind === "prefix";
  return (
    <>
      <span class={`twist ${isPrefix ? (isOpen ? "open" : "closed") : ""}`} aria-hidden="true" />
      <span class={isPrefix ? "name prefix" : "name"}>{formatName(child, parent)}</span>
      {child.kind === "key" && child.lease !== "0" && (
        <span class="mark" title={t.hasLease}>
          <span class="unseen">{t.hasLease}</span>◷
        </span>
      )}
    </>
  );
}

function formatName(child: Child, parent: { readonly prefix: ByteText }): string {
  const whole = child.kind === "key" ? child.key : child.range.key;
  const isBelow = parent !== child && whole.startsWith(parent.prefix);
  const name = isBelow ? whole.slice(parent.prefix.length) : whole;
  return showBytes((name === "" ? whole : name) as ByteText);
}
