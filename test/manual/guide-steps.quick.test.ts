// `scripts/test-appliance --guide` runs the guide. This checks its format, and that a wrong output would be noticed.
// @reads tree
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { guidePages, matchesOutput, parseSteps } from "./guide-steps.ts";

const directory = new URL("../../docs/guide/", import.meta.url);

test("every block of the guide is a step, and each page leads to the next", () => {
  assert.deepEqual(readdirSync(directory).sort(), guidePages.toSorted());
  for (const [at, name] of guidePages.entries()) {
    const page = readFileSync(new URL(name, directory), "utf8");
    const counts = parseSteps(page).map((step) => (step.kind === "hook" ? 0 : "script" in step && step.output ? 2 : 1));
    assert.equal(2 * counts.reduce((sum: number, count) => sum + count, 0), page.split("```").length - 1, name);
    assert.equal(/^Next: \[.*\]\((.*)\)$/m.exec(page)?.[1], guidePages[at + 1]);
  }
});

test("the README starts a cluster with the guide's commands, without their optional arguments", () => {
  const listCommands = (name: string) =>
    (
      readFileSync(new URL(name, directory), "utf8")
        .replaceAll("\\\n", "")
        .match(/^etcdctl [^#\n]*/gm) ?? []
    ).map((line) => new Set(line.trim().split(/ +/)));
  const [shown, tested] = [listCommands("../../README.md"), guidePages.flatMap(listCommands)];
  assert.equal(shown.length, 2);
  assert.deepEqual(
    shown.filter((words) => !tested.some((one) => words.isSubsetOf(one))),
    [],
  );
});

test("a block that would not run is rejected", () => {
  for (const block of ["sh\nls", "sh\n# on m1; quietly\nls", "ini\n# on m1\nA=b", "text\nOK"]) {
    assert.throws(() => parseSteps(`\`\`\`${block}\n\`\`\`\n`), assert.AssertionError, block);
  }
});

test("output may differ in IDs, times and sizes, but not in names, addresses, words or lines", () => {
  const shown = "m2 (10.0.0.2) is 13986ab836eb8037 after 3.8s\n...\nDone\n";
  assert.ok(matchesOutput(shown, "m2 (10.0.0.2) is 91bc3c398fb3c146 after 120ms\nmore\nDone\n"));
  for (const printed of [
    shown.replace("m2", "m1"),
    shown.replace("10.0.0.2", "10.0.0.1"),
    shown.replace("Done", "Failed"),
    `Warning\n${shown}`,
    `${shown}Warning\n`,
  ]) {
    assert.ok(!matchesOutput(shown, printed), printed);
  }
});
