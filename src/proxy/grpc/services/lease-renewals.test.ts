import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Caller } from "../cluster/credentials.ts";
import { proxyLimits } from "../limits.ts";
import { LeaseRenewals } from "./lease-renewals.ts";

test("requests that arrive during a renewal share the next one, an interval later", async () => {
  const clock = new ManualClock();
  let forwarded = 0;
  const cluster = { forward: async () => Buffer.from(`${++forwarded}`) } as unknown as Cluster;
  const renewals = new LeaseRenewals({ cluster, clock });
  const caller = { key: "", requiresLeader: false } as Caller;
  const responses = Promise.all(Array.from({ length: 300 }, () => renewals.renew(7n, caller)));
  await clock.yield();
  await clock.advance(proxyLimits.renewalIntervalMs - 1);
  assert.equal(forwarded, 1);
  await clock.advance(1);
  assert.deepEqual((await responses).map(String), ["1", ...Array(299).fill("2")]);
});
