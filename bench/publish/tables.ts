// The published results in Markdown.
import { compare, type Entry, formatFactor } from "./comparison.ts";
import type { Group } from "./selection.ts";

const head = ["| Measurement | Upstream | Appliance | Better |", "|---|--:|--:|---|"];
const figure = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

export function formatResults(groups: readonly Group<Entry>[]): string {
  return groups.map(({ title, entries }) => `### ${title}\n\n${formatTable(entries)}`).join("\n\n");
}

export function formatHeadlines(groups: readonly Group<Entry>[]): string {
  return formatTable(groups.flatMap(({ entries }) => entries.filter(({ isHeadline }) => isHeadline)));
}

function formatTable(entries: readonly Entry[]): string {
  const lines = entries.map(({ title, outcome }) => {
    const values = [outcome.upstream!, outcome.appliance].map(({ value, range }) => {
      const median = `${figure.format(value)} ${outcome.row.unit}`;
      return range === undefined ? median : `${median} (${range.map(figure.format).join("–")})`;
    });
    const { winner, factor } = compare(outcome);
    const better = winner === "neither" ? "about equal" : `${winner}, ${formatFactor(factor)}`;
    return `| ${[title, ...values, better].join(" | ")} |`;
  });
  return [...head, ...lines].join("\n");
}

const startMark = "<!-- Written by the benchmark. -->";
const endMark = "<!-- End of the benchmark's text. -->";

/** The page with `text` between its marks. */
export function replaceResults(page: string, text: string): string {
  const [start, end] = [page.indexOf(startMark), page.indexOf(endMark)];
  if (start < 0 || end < start) throw new Error(`The page needs the lines ${startMark} and ${endMark}`);
  return `${page.slice(0, start)}${startMark}\n\n${text}\n\n${page.slice(end)}`;
}
