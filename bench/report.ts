// The table of results in Markdown, for the terminal and for docs/benchmarks.md.
import type { Measured } from "./measured.ts";
import type { Row } from "./row.ts";

export interface Outcome {
  readonly row: Omit<Row, "run">;
  readonly rounds: number;
  /** undefined with `--alone` */
  readonly upstream: Measured | undefined;
  readonly appliance: Measured;
}

const columns = [
  ...["work", "upstream", "appliance", "ratio", "target", ""],
  ...["p50 / p99 ms upstream", "appliance", "CPU s upstream", "appliance"],
  ...["RSS MB upstream", "appliance", "runs"],
];

export const tableHead: string = `${tableLine(columns)}\n${tableLine(columns.map(() => "---"))}`;

/** NaN without upstream. */
export function ratioOf({ upstream, appliance }: Outcome): number {
  return appliance.value / (upstream?.value ?? Number.NaN);
}

export function lineOf(outcome: Outcome): string {
  const { row, rounds, upstream, appliance } = outcome;
  const both = (cell: (measured: Measured) => string): string[] => [
    upstream === undefined ? "-" : cell(upstream),
    cell(appliance),
  ];
  const ratio = ratioOf(outcome);
  const sign = row.better === "more" ? ">=" : "<=";
  return tableLine([
    row.name,
    ...both(({ value }) => `${value.toFixed(value >= 100 ? 0 : 2)} ${row.unit}`),
    Number.isFinite(ratio) ? `${ratio.toFixed(2)} x` : "-",
    `${sign} ${row.target} ${row.targetOf === "appliance" ? row.unit : "x"}`,
    verdictOf(outcome),
    ...both(quantiles),
    ...both(({ cpuSeconds }) => cpuSeconds.toFixed(2)),
    ...both(({ rssBytes }) => (rssBytes / 1e6).toFixed(0)),
    String(rounds),
  ]);
}

function verdictOf(outcome: Outcome): string {
  const { better, target, targetOf } = outcome.row;
  const found = targetOf === "appliance" ? outcome.appliance.value : ratioOf(outcome);
  if (Number.isNaN(found)) return "-";
  return (better === "more" ? found >= target : found <= target) ? "reached" : "MISSED";
}

function quantiles({ p50Ms, p99Ms }: Measured): string {
  if (p50Ms === undefined || p99Ms === undefined) return "-";
  return `${p50Ms.toFixed(2)} / ${p99Ms.toFixed(2)}`;
}

function tableLine(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.trim()).join(" | ")} |`;
}

export const resultsMark = "<!-- The rest of this page is written by the benchmark. -->";

interface Result {
  /** Day, machine and versions, in one line. */
  readonly conditions: string;
  readonly command: string;
  /** The names of all rows. */
  readonly order: readonly string[];
  readonly outcome: Outcome;
}

/** The page with one more result. Its other rows stay only if they were measured under the same conditions. */
export function pageWith(page: string, { conditions, command, order, outcome }: Result): string {
  const [prose, results = ""] = page.split(resultsMark);
  const kept = results.includes(conditions) ? results.split("\n") : [];
  const commands = new Set([...kept.filter((line) => line.startsWith("    ")), `    ${command}`]);
  const lines = [lineOf(outcome), ...kept];
  const rows = order.flatMap((name) => lines.find((line) => line.startsWith(`| ${name} |`)) ?? []);
  return [prose + resultsMark, "", conditions, "", ...commands, "", tableHead, ...rows, ""].join(
    "\n",
  );
}
