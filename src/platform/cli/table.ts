// Tables as etcd's tools print them (olekukonko/tablewriter 0.0.5).

/** Longer cells are wrapped between words (tablewriter: MAX_ROW_WIDTH). */
const cellColumnsMax = 30;

/** A box of ASCII lines with right-aligned cells. */
export function asciiTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const titles = header.map(title);
  const cells = rows.map((row) => row.map(wrap));
  const widths = titles.map((text, column) =>
    Math.max(displayWidth(text), ...cells.flatMap((row) => row[column]!.map(displayWidth))),
  );
  const rule = `+${widths.map((width) => "-".repeat(width + 2)).join("+")}+\n`;
  const lineOf = (texts: readonly string[], place: (text: string, width: number) => string) =>
    `|${texts.map((text, column) => ` ${place(text, widths[column]!)} `).join("|")}|\n`;
  let box = rule + lineOf(titles, centred) + rule;
  for (const row of cells) {
    const height = Math.max(...row.map((lines) => lines.length));
    for (let n = 0; n < height; n += 1) {
      box += lineOf(
        row.map((lines) => lines[n] ?? ""),
        padLeft,
      );
    }
  }
  return box + rule;
}

/** Header cells are in capitals; underscores become spaces. */
function title(text: string): string {
  return text.replaceAll("_", " ").trim().toUpperCase();
}

function centred(text: string, width: number): string {
  const gap = width - displayWidth(text);
  const left = Math.floor(gap / 2);
  return " ".repeat(left) + text + " ".repeat(gap - left);
}

/** Wraps a cell so that the sum of the squares of the free space at the ends of its lines is minimal. */
function wrap(text: string): string[] {
  if (displayWidth(text) <= cellColumnsMax) return [text];
  const words = text.replaceAll("\n", " ").split(" ");
  const widths = words.map(displayWidth);
  const limit = Math.max(cellColumnsMax, ...widths);
  /** `cost[n]` is the lowest cost of wrapping the words from n on, and `next[n]` is where their second line starts. */
  const cost = new Array<number>(words.length + 1).fill(0);
  const next = new Array<number>(words.length + 1).fill(words.length);
  for (let start = words.length - 1; start >= 0; start -= 1) {
    const whole = widths.slice(start).reduce((sum, width) => sum + width + 1, -1);
    if (whole <= limit) continue;
    cost[start] = Number.POSITIVE_INFINITY;
    let width = -1;
    for (let end = start + 1; end < words.length; end += 1) {
      width += widths[end - 1]! + 1;
      if (width > limit) break;
      const total = (limit - width) ** 2 + cost[end]!;
      if (total < cost[start]!) [cost[start], next[start]] = [total, end];
    }
  }
  const lines: string[] = [];
  for (let start = 0; start < words.length; start = next[start]!) {
    lines.push(words.slice(start, next[start]).join(" "));
  }
  return lines;
}

/**
 * Columns that a text takes on a terminal: two for wide East Asian characters, none for combining marks (as in
 * go-runewidth).
 */
function displayWidth(text: string): number {
  let width = 0;
  for (const character of text) width += measureWidth(character);
  return width;
}

const narrow = /^[\x20-\x7e]$/;
const zero = /^[\p{Mn}\p{Me}\p{Cf}\p{Cc}]$/u;
const wide =
  /^[\u1100-\u115f\u2e80-\u303e\u3041-\u33ff\u3400-\u4dbf\u4e00-\u9fff\ua000-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6\u{1f300}-\u{1faff}\u{20000}-\u{3fffd}]$/u;

function measureWidth(character: string): number {
  if (narrow.test(character)) return 1;
  if (zero.test(character)) return 0;
  return wide.test(character) ? 2 : 1;
}

/** Pads the text with spaces on the left to `width` columns. */
function padLeft(text: string, width: number): string {
  return " ".repeat(Math.max(0, width - displayWidth(text))) + text;
}
