import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Load } from "../../support/cluster/load.ts";
import { initialize, revokeClient } from "./certs-cluster.ts";

test("a revoked client is disconnected from all members within a second, under load", async (t) => {
  const { hosts, members } = await initialize(t);
  await Cluster.with({ members }, async (cluster) => {
    const load = await Load.start(cluster);
    const tookMs = await revokeClient(hosts, cluster);
    assert.ok(tookMs < 1_000, `a revoked client was out after ${tookMs} ms`);
    await load.finish();
  });
});
