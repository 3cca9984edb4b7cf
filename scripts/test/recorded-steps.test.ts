import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { judgeRecorded, type NamedSteps, runRecorded } from "./recorded-steps.ts";
import { type Findings, StepRecords, type TestNames } from "./step-records.ts";

const passes = async () => true;
const fails = async () => false;

/** @returns a function that acts like one invocation of the full tier */
async function setUp(t: TestContext) {
  for (const method of ["log", "error"] as const) t.mock.method(console, method, () => {});
  const directory = await temporaryDirectory(t);
  return async (steps: NamedSteps, { selected = [] as string[], isUnchanged = (): boolean => true } = {}) => {
    const run = { records: new StepRecords(directory), selected, isUnchanged };
    await runRecorded(steps, run);
    const { isPassed, lines } = judgeRecorded(steps, run);
    return [isPassed, ...lines.map((line) => line.replace(/ +(\d+ s +)?/, " "))];
  };
}

test("a run resumes with the step that was interrupted, which is not flaky", async (t) => {
  const run = await setUp(t);
  await new Promise<void>((reached) => void run({ a: passes, b: () => new Promise(() => reached()) }));
  assert.deepEqual(await run({ a: fails, b: passes }), [true, "passed a", "passed b"]);
});

test("a step that throws has failed, later steps still run, and it is flaky once it passes", async (t) => {
  const run = await setUp(t);
  assert.deepEqual(await run({ a: () => assert.fail(), b: passes }), [false, "FAILED a", "passed b"]);
  assert.deepEqual(await run({ a: passes, b: passes }), [true, "FLAKY a", "passed b"]);
  assert.deepEqual(await run({ a: passes, b: passes }, { selected: ["a"] }), [true, "FLAKY a", "passed b"]);
});

test("only the selected steps run, even if they have passed before", async (t) => {
  const run = await setUp(t);
  assert.deepEqual(await run({ a: fails, b: passes }, { selected: ["b"] }), [true, "missing a", "passed b"]);
  assert.deepEqual(await run({ a: fails, b: fails }, { selected: ["b"] }), [false, "missing a", "FAILED b"]);
});

test("a step during which the sources change is not recorded", async (t) => {
  const run = await setUp(t);
  await assert.rejects(run({ a: passes }, { isUnchanged: () => false }), /the sources changed/);
  assert.deepEqual(await run({ a: fails }), [false, "FAILED a"]);
});

test("a test that every step skips fails the tier, once all steps have run", async (t) => {
  const run = await setUp(t);
  const withTests =
    (names: Partial<TestNames>) =>
    async ({ tests }: Findings) =>
      Boolean(Object.assign(tests, names));
  const steps = { a: withTests({ ran: [], skipped: ["x", "y"] }), b: withTests({ ran: ["x"], skipped: ["y"] }) };
  assert.deepEqual(await run(steps, { selected: ["a"] }), [true, "passed a", "missing b"]);
  assert.deepEqual(await run(steps), [false, "passed a", "passed b", "FAILED skipped in every step: y"]);
});

test("the report says which commits cached results are from, and a flaky file makes its step flaky", async (t) => {
  const run = await setUp(t);
  const withFindings = (found: Partial<Findings>) => async (findings: Findings) => !!Object.assign(findings, found);
  const steps = { a: withFindings({ cached: { abc: ["x", "y"], def: ["z"] } }), b: withFindings({ flaky: ["x"] }) };
  assert.deepEqual(await run(steps), [true, "passed a; cached: 2 from abc, 1 from def", "FLAKY b; flaky: x"]);
});
