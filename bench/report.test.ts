import assert from "node:assert/strict";
import { test } from "node:test";
import { addResultToPage, formatRow, type Outcome, resultsMark, tableHead } from "./report.ts";

function outcomeOf(name: string, value: number): Outcome {
  const usage = { cpuSeconds: 1, rssBytes: 50e6 };
  return {
    row: { name, unit: "req/s", better: "more", target: 2 },
    rounds: 3,
    upstream: { ...usage, value: 100 },
    appliance: { ...usage, value },
  };
}

const empty = `# Benchmarks\n\n${resultsMark}\n`;
const run = { conditions: "Version 1.", machine: "small", command: "bench", order: ["puts", "puts with TLS"] };

test("a line has the ratio, and shows whether it reaches the target", () => {
  assert.match(formatRow(outcomeOf("puts", 200)), /\| 2\.00 x \| >= 2 x \| reached \|/);
  assert.match(formatRow(outcomeOf("puts", 199)), /\| 1\.99 x \| >= 2 x \| MISSED \|/);
  assert.match(formatRow({ ...outcomeOf("puts", 199), upstream: undefined }), /\| - \| >= 2 x \| - \|/);
});

test("a line compares the CPU time of a request, and the main thread's part of it, with all of upstream's", () => {
  const memory = { value: 1, rssBytes: 50e6, anonymousBytes: 20e6 };
  const upstream = { ...memory, requests: 10_000, cpuSeconds: 2, mainThreadSeconds: 0.1 };
  const appliance = { ...memory, requests: 20_000, cpuSeconds: 3, mainThreadSeconds: 1 };
  const line = formatRow({ ...outcomeOf("puts", 1), upstream, appliance });
  assert.ok(line.includes("| 200 | 150 | 0.75 x | 0.25 x | 50 / 20 | 50 / 20 |"), line);
  assert.equal(line.split("|").length, tableHead.split("\n")[0]!.split("|").length);
});

test("a page has the newest result of each row in the rows' order, and every command", () => {
  const [secure, puts] = [outcomeOf("puts with TLS", 150), outcomeOf("puts", 300)];
  let page = addResultToPage(empty, { ...run, outcome: secure });
  page = addResultToPage(page, { ...run, outcome: outcomeOf("puts", 200) });
  page = addResultToPage(page, { ...run, command: "bench again", outcome: puts });
  const table = [tableHead, formatRow(puts), formatRow(secure)].join("\n");
  assert.equal(page, `${empty}\nVersion 1.\n\nMachine 1: small\n\n    bench\n    bench again\n\n${table}\n`);
});

test("each row names the machine that it was measured on", () => {
  const [secure, puts] = [outcomeOf("puts with TLS", 150), outcomeOf("puts", 300)];
  let page = addResultToPage(empty, { ...run, outcome: secure });
  page = addResultToPage(page, { ...run, machine: "large", command: "bench puts", outcome: puts });
  page = addResultToPage(page, { ...run, outcome: secure });
  const machines = "Machine 1: small\n\n    bench\n\nMachine 2: large\n\n    bench puts";
  const table = [tableHead, formatRow(puts, 2), formatRow(secure, 1)].join("\n");
  assert.equal(page, `${empty}\nVersion 1.\n\n${machines}\n\n${table}\n`);
});

test("results of another version are removed from the page", () => {
  const page = addResultToPage(empty, { ...run, outcome: outcomeOf("puts with TLS", 150) });
  const next = { ...run, conditions: "Version 2.", outcome: outcomeOf("puts", 300) };
  assert.equal(addResultToPage(page, next), addResultToPage(empty, next));
});
