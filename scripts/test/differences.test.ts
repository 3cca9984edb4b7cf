// @reads CHANGELOG.md
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { type Difference, differences } from "../../test/previous-release/differences.ts";
import { applyDifferences, parseSections } from "./differences.ts";

const listed: Difference = { file: "a", test: "one > two", output: "got 99", reason: "", changelog: "" };

function judge(failed: string[], { file = "a", output = "expected 1, got 99" } = {}) {
  const result = { file, isPassed: failed.length === 0, tests: { ran: failed, skipped: [], failed }, output };
  const { isPassed, tests } = applyDifferences(result, [listed]);
  assert.equal(isPassed, tests.failed.length === 0);
  return tests.failed;
}

test("a listed failure is accepted, with that of the test around it", () => {
  assert.deepEqual(judge(["a: one > two", "a: one"]), []);
});

test("any other failure remains, also in a sibling, a subtest or another file", () => {
  const others = ["a: on", "a: one > three", "a: one > two > four", "a: exited with 1"];
  assert.deepEqual(judge(["a: one > two", ...others]), others);
  assert.deepEqual(judge(["b: one > two"], { file: "b" }), ["b: one > two"]);
  assert.deepEqual(judge([], { file: "b" }), []);
});

test("a listed test must fail, and with the listed output", () => {
  const stale = "a: one > two (does not fail as listed)";
  assert.deepEqual(judge([]), [stale]);
  assert.deepEqual(judge(["a: one > two"], { output: "timed out" }), ["a: one > two", stale]);
});

test("package tests fail by a check, by a section that aborts, and by a run that does not end", () => {
  const passed = "booting it\n\n== deb ==\nok      it starts\n        3 s\n\nall 1 sections passed\n";
  assert.partialDeepStrictEqual(parseSections("s", [passed]), {
    isPassed: true,
    tests: { ran: ["s: deb > it starts"] },
  });
  const failed = `== rpm ==\nFAILED  it installs\n          FAILED  quoted\n== tar ==\nfailed: rpm tar. One alone: x\n`;
  const { isPassed, tests } = parseSections("s", [passed, failed, "== deb ==\nok      it starts\n"]);
  assert.equal(isPassed, false);
  assert.deepEqual(tests.failed, ["s: rpm > it installs", "s: rpm", "s: tar", "s: the run ended before its summary"]);
});

test("the changelog's first section has every listed difference", () => {
  const [, section] = readFileSync(join(import.meta.dirname, "../../CHANGELOG.md"), "utf8").split(/^## /m);
  const text = section!.replaceAll(/\s+/g, " ");
  const missing = differences.filter(({ changelog }) => changelog === "" || !text.includes(changelog));
  assert.deepEqual(missing, []);
});
