import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { promptYesNo } from "./prompt.ts";

test("yes and no may be one letter, in any case, and anything else is asked again", async () => {
  const ask = (reply: string) => promptYesNo(fakeIo({ stdin: `${reply}\n`, secrets: [] }), { text: "Continue?" });
  for (const reply of ["y", "Y", "yes", " YES ", "nope\ny"]) assert.equal(await ask(reply), true, reply);
  for (const reply of ["n", "N", "No", "yesterday\nn", "\nn"]) assert.equal(await ask(reply), false, reply);
});
