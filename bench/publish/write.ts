// Writes one complete run into docs/benchmarks.md, its chart and the README.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Outcome } from "../report.ts";
import { drawChart } from "./chart.ts";
import { publishedGroups } from "./selection.ts";
import { formatHeadlines, formatResults, replaceResults } from "./tables.ts";

export interface Run {
  /** The repository. */
  readonly root: string;
  /** Versions and machine. */
  readonly conditions: string;
}

/** Writes nothing if a row is missing: the page never mixes runs. */
export function writeResults(outcomes: readonly Outcome[], { root, conditions }: Run): void {
  const groups = publishedGroups.map(({ title, entries }) => ({
    title,
    entries: entries.map((entry) => {
      const outcome = outcomes.find(({ row }) => row.name === entry.name);
      if (outcome === undefined) throw new Error(`Cannot write the results: "${entry.name}" was not measured`);
      return { ...entry, outcome };
    }),
  }));
  const image = "![The results as a bar chart](images/benchmarks.svg)";
  const replace = (path: string, text: string) => replaceResults(readFileSync(join(root, path), "utf8"), text);
  const files = {
    "docs/benchmarks.md": replace("docs/benchmarks.md", [conditions, image, formatResults(groups)].join("\n\n")),
    "docs/images/benchmarks.svg": drawChart(groups),
    "README.md": replace("README.md", formatHeadlines(groups)),
  };
  for (const [path, content] of Object.entries(files)) writeFileSync(join(root, path), content);
}
