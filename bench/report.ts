// The detailed results that the benchmark prints, as a Markdown table.
import type { Measured } from "./measured.ts";
import type { Row } from "./row.ts";

export interface Outcome {
  readonly row: Omit<Row, "run">;
  readonly rounds: number;
  /** undefined if only the appliance was measured */
  readonly upstream: Measured | undefined;
  readonly appliance: Measured;
}

const columns = [
  "work",
  "upstream",
  "appliance",
  "ratio",
  "target",
  "",
  "p50 / p99 ms upstream",
  "appliance",
  "CPU s upstream",
  "appliance",
  "CPU µs a request upstream",
  "appliance",
  "CPU ratio",
  "of the main thread",
  "RSS / anonymous MB upstream",
  "appliance",
  "runs",
];

export const tableHead: string = `${tableLine(columns)}\n${tableLine(columns.map(() => "---"))}`;

/** NaN without upstream. */
export function ratioOf({ upstream, appliance }: Outcome): number {
  return appliance.value / (upstream?.value ?? Number.NaN);
}

export function formatRow(outcome: Outcome): string {
  const { row, rounds, upstream, appliance } = outcome;
  const both = (cell: (measured: Measured) => string): string[] => [
    upstream === undefined ? "-" : cell(upstream),
    cell(appliance),
  ];
  const ratio = ratioOf(outcome);
  const sign = row.better === "more" ? ">=" : "<=";
  return tableLine([
    row.name,
    ...both((measured) => formatValue(measured, row.unit)),
    formatRatio(ratio),
    `${sign} ${row.target} ${row.targetOf === "appliance" ? row.unit : "x"}`,
    formatVerdict(outcome),
    ...both(quantiles),
    ...both(({ cpuSeconds }) => cpuSeconds.toFixed(2)),
    ...both(({ cpuSeconds, requests }) => (requests ? formatNumber((cpuSeconds / requests) * 1e6) : "-")),
    formatCpuRatio(outcome, "cpuSeconds"),
    formatCpuRatio(outcome, "mainThreadSeconds"),
    ...both(formatMemory),
    String(rounds),
  ]);
}

function formatValue({ value, range }: Measured, unit: string): string {
  if (!Number.isFinite(value)) return "killed or stalled";
  return `${formatNumber(value)} ${unit}${range === undefined ? "" : ` (${range.map(formatNumber).join("–")})`}`;
}

function formatNumber(value: number): string {
  return value.toFixed(value >= 100 ? 0 : 2);
}

function formatRatio(ratio: number): string {
  return Number.isFinite(ratio) ? `${ratio.toFixed(2)} x` : "-";
}

/** This part of the appliance's CPU time over all of upstream's; per request, where requests are counted. */
function formatCpuRatio({ upstream, appliance }: Outcome, part: "cpuSeconds" | "mainThreadSeconds"): string {
  const seconds = appliance[part];
  if (upstream === undefined || seconds === undefined) return "-";
  return formatRatio(seconds / (appliance.requests ?? 1) / (upstream.cpuSeconds / (upstream.requests ?? 1)));
}

function formatMemory({ rssBytes, anonymousBytes }: Measured): string {
  return [rssBytes, anonymousBytes].map((bytes) => (bytes === undefined ? "-" : (bytes / 1e6).toFixed(0))).join(" / ");
}

function formatVerdict(outcome: Outcome): string {
  const { better, target, targetOf } = outcome.row;
  const found = targetOf === "appliance" ? outcome.appliance.value : ratioOf(outcome);
  if (Number.isNaN(found)) return "-";
  return (better === "more" ? found >= target : found <= target) ? "reached" : "MISSED";
}

function quantiles({ p50Ms, p99Ms }: Measured): string {
  if (p50Ms === undefined || p99Ms === undefined) return "-";
  return `${p50Ms.toFixed(2)} / ${p99Ms.toFixed(2)}`;
}

export function tableLine(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.trim()).join(" | ")} |`;
}
