import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger } from "../../../platform/base/index.ts";
import { type etcdserverpb, membershippb } from "../../../wire/protobuf/index.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Cluster } from "./cluster.ts";
import { Downgrades } from "./downgrades.ts";

const { ClusterVersionSetRequest, DowngradeInfoSetRequest } = membershippb;
const quiet: Logger = { debug() {}, info() {}, warn() {}, error() {} };
const none = { enabled: false, targetVersion: "" };
const to34 = { enabled: true, targetVersion: "3.4.0" };

/** Member 1 of two, in a cluster with this version. */
function startDowngrades(
  clusterVersion: string | undefined,
  downgrade = none,
  other = { server: "3.7.4", isFlexible: true },
) {
  const proposed: unknown[] = [];
  const downgrades = new Downgrades({
    ownId: 1n,
    ownVersion: "3.7.4",
    cluster: {
      version: clusterVersion,
      versions: { clusterVersion, downgrade },
      members: () => [{ id: 1n }, { id: 2n }],
    } as unknown as Cluster,
    queries: { version: async () => ({ ...other, cluster: "3.4.0" }) },
    proposer: {
      request: async ({ downgradeInfoSet, clusterVersionSet }: Partial<etcdserverpb.InternalRaftRequest>) =>
        void proposed.push(downgradeInfoSet ?? clusterVersionSet),
      v2Request: async ({ method, path, val }: etcdserverpb.Request) => void proposed.push([method, path, val]),
    } as unknown as Proposer,
    barrier: { wait: () => undefined } as unknown as ReadBarrier,
    logger: quiet,
  });
  return { downgrades, proposed };
}

test("a downgrade lowers the version by one minor version", async () => {
  const { downgrades, proposed } = startDowngrades("3.5.0");
  assert.equal(await downgrades.validate("3.4"), "3.5");
  await assert.rejects(downgrades.validate("3.3"), { kind: "InvalidDowngradeTargetVersion" });
  await assert.rejects(downgrades.enable("4"), { kind: "WrongDowngradeVersionFormat" });
  assert.equal(proposed.length, 0);
  assert.equal(await downgrades.enable("3.4.23"), "3.5");
  const { enabled, ver } = proposed[0] as { enabled: boolean; ver: string };
  assert.deepEqual({ enabled, ver }, { enabled: true, ver: "3.4.0" });
});

test("no downgrade is accepted before the cluster has a version, or during another one", async () => {
  const undecided = startDowngrades(undefined).downgrades;
  await assert.rejects(undecided.validate("3.4"), { kind: "ClusterVersionUnavailable" });
  const busy = startDowngrades("3.5.0", to34).downgrades;
  await assert.rejects(busy.enable("3.4"), { kind: "DowngradeInProcess" });
});

test("a downgrade is cancelled by a separate entry as long as all members support it", async () => {
  await assert.rejects(startDowngrades("3.5.0").downgrades.cancel(), { kind: "NoInflightDowngrade" });
  const { downgrades, proposed } = startDowngrades("3.5.0", to34);
  await downgrades.cancel();
  assert.equal((proposed[0] as { enabled: boolean }).enabled, false);
});

test("raising the lowered version cancels the downgrade, unless there is an older member", async () => {
  const { downgrades, proposed } = startDowngrades("3.4.0", to34);
  await downgrades.cancel();
  assert.deepEqual(proposed, [ClusterVersionSetRequest.create({ ver: "3.7.0" }), DowngradeInfoSetRequest.create()]);
  const mixed = startDowngrades("3.4.0", to34, { server: "3.4.23", isFlexible: false });
  await assert.rejects(mixed.downgrades.cancel(), { kind: "NotCapable" });
  assert.deepEqual(mixed.proposed, []);
});

test("after reaching its target a downgrade may be followed by the next, if all members support it", async () => {
  const to36 = { enabled: true, targetVersion: "3.6.0" };
  assert.equal(await startDowngrades("3.6.0", to36).downgrades.enable("3.5"), "3.6");
  const upstream = (server: string) => startDowngrades("3.6.0", to36, { server, isFlexible: false }).downgrades;
  assert.equal(await upstream("3.6.16").validate("3.5"), "3.6");
  await assert.rejects(upstream("3.7.4").validate("3.5"), { kind: "DowngradeInProcess" });
  const last = startDowngrades("3.4.0", to34).downgrades;
  await assert.rejects(last.enable("3.3"), { kind: "InvalidDowngradeTargetVersion" });
});

test("a downgrade is pending until the cluster's version has reached its target", async () => {
  const ahead = (version: string, downgrade = to34) => startDowngrades(version, downgrade).downgrades.isAhead();
  assert.equal(await ahead("3.5.0", none), false);
  assert.equal(await ahead("3.5.0"), true);
  assert.equal(await ahead("3.4.0"), false);
});

test("a downgrade to 3.4 is rejected while an upstream member remains, which would crash", async () => {
  const upstream = { server: "3.5.37", isFlexible: false };
  for (const downgrade of [none, { enabled: true, targetVersion: "3.5.0" }]) {
    const { downgrades, proposed } = startDowngrades("3.5.0", downgrade, upstream);
    await assert.rejects(downgrades.validate("3.4"), { kind: "NotCapable" });
    await assert.rejects(downgrades.enable("3.4"), { kind: "NotCapable" });
    assert.deepEqual(proposed, []);
    assert.equal(await startDowngrades("3.5.0", downgrade).downgrades.enable("3.4"), "3.5");
  }
  assert.equal(await startDowngrades("3.6.0", none, { ...upstream, server: "3.6.18" }).downgrades.enable("3.5"), "3.6");
});
