import assert from "node:assert/strict";
import { test } from "node:test";
import { renewTogether } from "./support/renew-together.ts";

test("many clients that keep a lease alive renew it together", async (t) => {
  const renewed = await renewTogether(t);
  assert.ok(renewed <= 20, `${renewed} renewals`);
});
