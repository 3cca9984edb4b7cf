import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { SharedRenewals } from "./lease-renewals.ts";

test("requests that arrive during a renewal share the next one, an interval later", async () => {
  const clock = new ManualClock();
  let forwarded = 0;
  const renewals = new SharedRenewals(clock, 200);
  const send = async () => Buffer.from(`${++forwarded}`);
  const responses = Promise.all(Array.from({ length: 300 }, () => renewals.renew("7", send)));
  await clock.yield();
  await clock.advance(199);
  assert.equal(forwarded, 1);
  await clock.advance(1);
  assert.deepEqual((await responses).map(String), ["1", ...Array(299).fill("2")]);
});
