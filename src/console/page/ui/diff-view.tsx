import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { type ByteText, fromText, noBytes } from "../model/bytes.ts";
import { type DiffLine, diffLines, foldDiff } from "../model/diff.ts";
import { showBytes } from "../model/escapes.ts";
import { comparableTexts, type Format } from "../model/formats.ts";
import { useApp } from "./app.ts";

interface ValueDiffProps {
  /** A missing value is shown as an empty one. */
  readonly before: ByteText | undefined;
  readonly after: ByteText | undefined;
  readonly format: Format;
  readonly label: string;
}

export function ValueDiff({ before = noBytes, after = noBytes, format, label }: ValueDiffProps) {
  const texts = useMemo(() => comparableTexts([before, after], format), [before, after, format]);
  return <DiffView before={texts[0]} after={texts[1]} label={label} />;
}

interface DiffViewProps {
  readonly before: string;
  readonly after: string;
  readonly label: string;
}

const signs = { same: " ", added: "+", removed: "−" } as const;

/** Rows beyond this would make the page slow, and nobody reads them. */
const linesMax = 5000;

function DiffView({ before, after, label }: DiffViewProps) {
  const { t, format } = useApp();
  const parts = useMemo(() => foldDiff(diffLines(before, after)), [before, after]);
  const isSame = parts.every((part) => part.kind === "gap");
  if (isSame) return <p class="faint">{t.noDifference}</p>;
  let left = linesMax;
  return (
    <section class="diff" aria-label={label}>
      {parts.map((part, at) => {
        if (part.kind === "gap") {
          return (
            <div key={at} class="gap">
              {t.equalLines(format.number(part.lines))}
            </div>
          );
        }
        const shown = part.lines.slice(0, Math.max(left, 0));
        left -= part.lines.length;
        return shown.map((line, row) => <Line key={`${at}:${row}`} line={line} />);
      })}
      {left < 0 && <div class="gap">{t.moreLines(format.number(-left))}</div>}
    </section>
  );
}

/** A change of a line end or a byte-order mark would otherwise look like no change. */
function markInvisible(text: string): ComponentChildren {
  return text.split(/((?:(?!\t)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}])+)/u).map((part, at) =>
    at % 2 === 0 ? (
      part
    ) : (
      <span key={at} class="escape">
        {showBytes(fromText(part))}
      </span>
    ),
  );
}

function Line({ line: { kind, text } }: { readonly line: DiffLine }) {
  const { t } = useApp();
  const spoken = { same: "", added: t.addedLine, removed: t.removedLine }[kind];
  return (
    <div class={`line ${kind}`}>
      <span class="sign" aria-hidden="true">
        {signs[kind]}
      </span>
      {spoken !== "" && <span class="unseen">{spoken}</span>}
      <span class="text">{text === "" ? "\u00a0" : markInvisible(text)}</span>
    </div>
  );
}
