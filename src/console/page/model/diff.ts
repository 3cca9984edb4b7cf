// The difference of two texts by lines.
import { diffArrays } from "diff";

export interface DiffLine {
  readonly kind: "same" | "removed" | "added";
  readonly text: string;
}

type DiffPart =
  | { readonly kind: "lines"; readonly lines: readonly DiffLine[] }
  /** Unchanged lines that are not shown. */
  | { readonly kind: "gap"; readonly lines: number };

/** Texts that differ in more lines are shown as replaced: the time grows with the square of the difference. */
const differencesMax = 2000;

export function diffLines(before: string, after: string): readonly DiffLine[] {
  const [oldLines, newLines] = [before.split("\n"), after.split("\n")];
  const changes: readonly Change[] =
    diffArrays(oldLines, newLines, { maxEditLength: differencesMax }) ?? asReplacement(oldLines, newLines);
  return changes.flatMap(({ added, removed, value }) => {
    const kind = added ? "added" : removed ? "removed" : "same";
    return value.map((text): DiffLine => ({ kind, text }));
  });
}

interface Change {
  readonly added?: boolean;
  readonly removed?: boolean;
  readonly value: readonly string[];
}

/** Replaces everything between the common first and last lines. */
function asReplacement(oldLines: readonly string[], newLines: readonly string[]): Change[] {
  const commonMax = Math.min(oldLines.length, newLines.length);
  let head = 0;
  while (head < commonMax && oldLines[head] === newLines[head]) head++;
  let tail = 0;
  while (head + tail < commonMax && oldLines.at(-1 - tail) === newLines.at(-1 - tail)) tail++;
  return [
    { value: oldLines.slice(0, head) },
    { removed: true, value: oldLines.slice(head, oldLines.length - tail) },
    { added: true, value: newLines.slice(head, newLines.length - tail) },
    { value: oldLines.slice(oldLines.length - tail) },
  ];
}

const linesAround = 3;

/** Omits equal lines that are far from any difference. */
export function foldDiff(lines: readonly DiffLine[]): readonly DiffPart[] {
  const isNear = new Uint8Array(lines.length);
  for (const [at, { kind }] of lines.entries()) {
    if (kind !== "same") isNear.fill(1, Math.max(0, at - linesAround), at + linesAround + 1);
  }
  const parts: DiffPart[] = [];
  for (let from = 0; from < lines.length;) {
    let to = from;
    while (to < lines.length && isNear[to] === isNear[from]) to++;
    if (isNear[from]) parts.push({ kind: "lines", lines: lines.slice(from, to) });
    else parts.push({ kind: "gap", lines: to - from });
    from = to;
  }
  return parts;
}
