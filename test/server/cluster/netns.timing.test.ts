import assert from "node:assert/strict";
import { test } from "node:test";
import {
  delayMs,
  slowElections,
  slowElectionTimeoutMs,
  slowLoad,
  withNetwork,
} from "../../support/cluster/network/with-network.ts";

test("members of the appliance 200 ms apart notice that the leader's process is gone, without waiting for their timeouts", async (t) => {
  const kinds = ["appliance", "appliance", "appliance"] as const;
  const options = { kinds, args: slowElections, load: slowLoad };
  await withNetwork(t, options, async ({ network, cluster, load }) => {
    await network.everywhere({ delayMs });
    await load.goesOn(60);
    const leader = await cluster.leader();
    const startMs = performance.now();
    await leader.kill();
    // More than can be in flight when it dies.
    await load.goesOn(slowLoad.clients + 1, 60_000);
    const tookMs = performance.now() - startMs;
    t.diagnostic(`${Math.round(tookMs)} ms`);
    assert.ok(tookMs < slowElectionTimeoutMs, `${tookMs} ms`);
  });
});
