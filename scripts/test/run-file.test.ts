import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { formatTotals } from "./progress.ts";
import { runFile } from "./run-file.ts";

async function runSource(t: TestContext, source: string) {
  const cwd = await temporaryDirectory(t);
  writeFileSync(join(cwd, "a.mjs"), `import { test } from "node:test";\n${source}`);
  return runFile("a.mjs", { cwd, env: process.env });
}

test("subtests with the same name are told apart by their parents", async (t) => {
  const { isPassed, tests } = await runSource(
    t,
    `test("a", (t) => t.test("x", (t) => t.skip()));
    test("b", (t) => t.test("x"));`,
  );
  assert.ok(isPassed);
  assert.deepEqual(tests, { ran: ["a.mjs: a", "a.mjs: b > x", "a.mjs: b"], skipped: ["a.mjs: a > x"], failed: [] });
  assert.equal(formatTotals(tests), "tests: 3 passed, 0 failed, 1 skipped");
});

test("a failed test is named before the totals, and its error is in the output", async (t) => {
  const { isPassed, tests, output } = await runSource(t, `test("a"); test("b", () => { throw new Error("why"); });`);
  assert.ok(!isPassed);
  assert.equal(formatTotals(tests), "FAILED  a.mjs: b\ntests: 1 passed, 1 failed, 0 skipped");
  assert.match(output, /Error: why/);
});

test("a file fails if it ends early, whatever its exit code, or throws outside its tests", async (t) => {
  const sources = [
    `test("a", () => process.exit(0));`,
    `test("a", () => process.kill(process.pid, "SIGKILL"));`,
    `test("a", () => void setImmediate(() => setImmediate(() => { throw new Error("late"); })));`,
    `throw new Error("at the start");`,
    "",
  ];
  for (const source of sources) {
    const { isPassed, tests } = await runSource(t, source);
    assert.deepEqual([isPassed, tests.failed.length], [false, 1], source);
  }
});
