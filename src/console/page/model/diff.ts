// The difference of two texts by lines, after Myers, "An O(ND) Difference Algorithm and Its Variations" (1986).

export interface DiffLine {
  readonly kind: "same" | "removed" | "added";
  readonly text: string;
}

type DiffPart =
  | { readonly kind: "lines"; readonly lines: readonly DiffLine[] }
  /** Equal lines that are of no interest. */
  | { readonly kind: "gap"; readonly lines: number };

/** Texts that differ in more lines are shown as replaced: the time grows with the square of the difference. */
const differencesMax = 2000;

export function diffLines(before: string, after: string): readonly DiffLine[] {
  const old = before.split("\n");
  const young = after.split("\n");
  let start = 0;
  while (start < old.length && start < young.length && old[start] === young[start]) start++;
  let end = 0;
  while (
    end < old.length - start &&
    end < young.length - start &&
    old[old.length - 1 - end] === young[young.length - 1 - end]
  ) {
    end++;
  }
  const same = (text: string): DiffLine => ({ kind: "same", text });
  return [
    ...old.slice(0, start).map(same),
    ...diffMiddle(old.slice(start, old.length - end), young.slice(start, young.length - end)),
    ...old.slice(old.length - end).map(same),
  ];
}

function diffMiddle(old: readonly string[], young: readonly string[]): DiffLine[] {
  const trace = findPath(old, young);
  if (trace === undefined) {
    return [
      ...old.map((text): DiffLine => ({ kind: "removed", text })),
      ...young.map((text): DiffLine => ({ kind: "added", text })),
    ];
  }
  return walkBack(old, young, trace);
}

/** For each number of differences, how far each diagonal gets with them. Undefined if there are too many. */
function findPath(old: readonly string[], young: readonly string[]): Int32Array[] | undefined {
  const differences = Math.min(old.length + young.length, differencesMax);
  const middle = differences + 1;
  const reach = new Int32Array(2 * differences + 3);
  const trace: Int32Array[] = [];
  for (let d = 0; d <= differences; d++) {
    trace.push(reach.slice(middle - d - 1, middle + d + 2));
    for (let k = -d; k <= d; k += 2) {
      const goesDown = k === -d || (k !== d && reach[middle + k - 1]! < reach[middle + k + 1]!);
      let x = goesDown ? reach[middle + k + 1]! : reach[middle + k - 1]! + 1;
      while (x < old.length && x - k < young.length && old[x] === young[x - k]) x++;
      reach[middle + k] = x;
      if (x >= old.length && x - k >= young.length) return trace;
    }
  }
  return undefined;
}

function walkBack(old: readonly string[], young: readonly string[], trace: readonly Int32Array[]): DiffLine[] {
  const lines: DiffLine[] = [];
  let x = old.length;
  let y = young.length;
  for (let d = trace.length - 1; d >= 0; d--) {
    const reach = (k: number) => trace[d]![k + d + 1]!;
    const k = x - y;
    const goesDown = k === -d || (k !== d && reach(k - 1) < reach(k + 1));
    const fromK = goesDown ? k + 1 : k - 1;
    const fromX = d === 0 ? 0 : reach(fromK);
    const fromY = d === 0 ? 0 : fromX - fromK;
    while (x > fromX && y > fromY) {
      lines.push({ kind: "same", text: old[--x]! });
      y--;
    }
    if (d === 0) break;
    if (goesDown) lines.push({ kind: "added", text: young[--y]! });
    else lines.push({ kind: "removed", text: old[--x]! });
  }
  return lines.reverse();
}

const linesAround = 3;

/** Leaves out equal lines that are far from any difference. */
export function foldDiff(lines: readonly DiffLine[]): readonly DiffPart[] {
  const isNear = new Uint8Array(lines.length);
  for (const [at, { kind }] of lines.entries()) {
    if (kind !== "same") isNear.fill(1, Math.max(0, at - linesAround), at + linesAround + 1);
  }
  const parts: DiffPart[] = [];
  for (let from = 0; from < lines.length; ) {
    let to = from;
    while (to < lines.length && isNear[to] === isNear[from]) to++;
    if (isNear[from]) parts.push({ kind: "lines", lines: lines.slice(from, to) });
    else parts.push({ kind: "gap", lines: to - from });
    from = to;
  }
  return parts;
}
