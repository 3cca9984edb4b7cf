import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { HttpRequest } from "../../../wire/http/index.ts";
import { Sessions } from "./sessions.ts";

function setUp() {
  const clock = new ManualClock();
  const sessions = new Sessions({ password: "right", clock });
  const statuses: number[] = [];
  const logIn = async (password: string) => {
    const request = { method: "GET", path: "/console/", query: new URLSearchParams({ password }) };
    statuses.push((await sessions.intercept(request as HttpRequest)!).status);
  };
  return { clock, statuses, logIn };
}

test("the right password waits only for earlier wrong ones", async () => {
  const { clock, statuses, logIn } = setUp();
  for (const password of ["right", "wrong", "wrong", "right"]) void logIn(password);
  await clock.yield();
  assert.deepEqual(statuses, [303]);
  await clock.advance(2_000);
  assert.deepEqual(statuses, [303, 401, 401, 303]);
});

test("a full queue does not reveal whether a password is right", async () => {
  const { statuses, logIn } = setUp();
  for (let n = 0; n < 100; n++) void logIn("wrong");
  await logIn("wrong");
  await logIn("right");
  assert.deepEqual(statuses, [429, 429]);
});
