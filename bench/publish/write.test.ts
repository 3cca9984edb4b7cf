import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { allRows } from "../all-rows.ts";
import { medianOfRuns } from "../measured.ts";
import type { Outcome } from "../report.ts";
import { publishedGroups } from "./selection.ts";
import { writeResults } from "./write.ts";

const entries = publishedGroups.flatMap((group) => group.entries);
const page = "Before.\n\n<!-- Written by the benchmark. -->\nOld.\n<!-- End of the benchmark's text. -->\n\nAfter.\n";

/** Every published row, with 1,000 for upstream. */
function outcomesWith(value: number): Outcome[] {
  const usage = { cpuSeconds: 1, rssBytes: 1 };
  const rows = allRows.filter(({ name }) => entries.some((entry) => entry.name === name));
  return rows.map((row) => ({ row, rounds: 3, upstream: { ...usage, value: 1000 }, appliance: { ...usage, value } }));
}

async function createRepository(t: TestContext) {
  const root = await temporaryDirectory(t);
  mkdirSync(join(root, "docs/images"), { recursive: true });
  for (const path of ["README.md", "docs/benchmarks.md"]) writeFileSync(join(root, path), page);
  return {
    write: (outcomes: Outcome[]) => writeResults(outcomes, { root, conditions: "One machine." }),
    read: (path: string) => readFileSync(join(root, path), "utf8"),
  };
}

test("at most 32 rows are published, and the benchmark has each of them", () => {
  assert.ok(entries.length <= 32);
  assert.equal(outcomesWith(1).length, entries.length);
});

test("the pages name the better server, whether more or less is better, and keep their own text", async (t) => {
  const { write, read } = await createRepository(t);
  write(outcomesWith(1050));
  assert.match(read("README.md"), /\| 1,000 s \| 1,050 s \| about equal \|/);
  write(outcomesWith(2000));
  for (const text of [read("README.md"), read("docs/benchmarks.md")]) {
    assert.match(text, /\| kube-apiserver: CPU time in operation \| 1,000 s \| 2,000 s \| upstream, 2\.0× \|/);
    assert.match(text, /\| 1,000 req\/s \| 2,000 req\/s \| appliance, 2\.0× \|/);
    assert.match(text, /^Before\.\n.*\nAfter\.\n$/s);
    assert.doesNotMatch(text, /Old|about equal/);
  }
});

test("a figure of several runs is their median, with their range", async (t) => {
  const { write, read } = await createRepository(t);
  const appliance = medianOfRuns([9000, 1500, 2000].map((value) => ({ value, cpuSeconds: 1, rssBytes: 1 })));
  write(outcomesWith(0).map((outcome) => ({ ...outcome, appliance })));
  assert.ok(read("docs/benchmarks.md").includes("| 1,000 s | 2,000 s (1,500–9,000) | upstream, 2.0× |"));
});

test("the chart draws the same factor equally long, on the side of the better server", async (t) => {
  const { write, read } = await createRepository(t);
  write(outcomesWith(4000));
  const chart = read("docs/images/benchmarks.svg");
  const findBar = (title: string) =>
    new RegExp(`>${title}</text><rect x="(\\d+)" y="\\S+" width="(\\d+)"`).exec(chart)!.slice(1).map(Number);
  const [worse, better] = [findBar("kube-apiserver: CPU time in operation"), findBar("Puts of 8 KB, 100 clients")];
  assert.ok(better[1]! > 0);
  assert.deepEqual(worse, [better[0]! - better[1]!, better[1]]);
});

test("a run that lacks a row changes nothing", async (t) => {
  const { write, read } = await createRepository(t);
  assert.throws(() => write(outcomesWith(2000).slice(1)), /was not measured/);
  assert.equal(read("docs/benchmarks.md"), page);
  assert.equal(read("README.md"), page);
});
