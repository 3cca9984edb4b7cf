import assert from "node:assert/strict";
import { test } from "node:test";
import { openLive, stateOptions } from "../testing/random-state.ts";
import { loadState } from "./load-state.ts";

for (const [version, isStored] of [
  ["3.5.0", false],
  ["3.6.0", true],
] as const) {
  test(`without the setting, a lease checkpoint is ${isStored ? "" : "not "}stored in a cluster of version ${version}`, async () => {
    const { membership, lessor, backend } = (await openLive()).loaded;
    membership.applyCluster({ kind: "version", version });
    lessor.grant(1n, 600n);
    lessor.applyCheckpoints([{ id: 1n, remainingTtl: 100n }]);
    const restarted = (await loadState(backend, stateOptions)).lessor;
    restarted.promote(0);
    // A member that makes no checkpoints must still clear that of another when the lease is renewed.
    assert.deepEqual(restarted.renew(1n), { kind: "renewed", ttl: 600n, forgetCheckpoint: isStored });
  });
}
