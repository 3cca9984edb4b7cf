import assert from "node:assert/strict";
import { test } from "node:test";
import { confirmOutcome, listLeft } from "./confirm-outcome.ts";
import type { Step, Task } from "./steps.ts";

const step = (text: string, recurs = false): Step => ({ text, recurs, run: async () => undefined });
const task = (...steps: Step[]) => ({ steps }) as unknown as Task;

test("a command plans again until only recurring steps are left", async () => {
  const plans = [task(step("remove m3"), step("write a file", true)), task(step("write a file", true))];
  assert.deepEqual(listLeft(plans[0]!), ["still to do: remove m3"]);
  await confirmOutcome(plans[0]!, async () => plans.shift()!);
  assert.deepEqual(plans, []);
});
