import assert from "node:assert/strict";
import { test } from "node:test";
import { formatRow, type Outcome, tableHead } from "./report.ts";

function outcomeOf(name: string, value: number): Outcome {
  const usage = { cpuSeconds: 1, rssBytes: 50e6 };
  return {
    row: { name, unit: "req/s", better: "more", target: 2 },
    rounds: 3,
    upstream: { ...usage, value: 100 },
    appliance: { ...usage, value },
  };
}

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
