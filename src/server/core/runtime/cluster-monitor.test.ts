import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Member } from "../member/member.ts";
import type { Cluster } from "../membership/cluster.ts";
import { versionIntervalMs } from "../membership/version-monitor.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import { optionsInTest } from "../testing/options-in-test.ts";
import { ClusterMonitor } from "./cluster-monitor.ts";

/** Member 1 of two; the checks themselves have their own tests. */
function startCare(options: Partial<MemberOptions> = {}) {
  const clock = new ManualClock();
  const events: string[] = [];
  const quiet = (): void => undefined;
  const logger: Logger = { debug: quiet, info: quiet, warn: quiet, error: quiet };
  const peer = { hash: 11, compactRevision: 1, revision: 9 };
  const versions = {
    clusterVersion: undefined as string | undefined,
    downgrade: { enabled: false, targetVersion: "" },
  };
  const raft = { isLeader: true };
  const unused = (): never => assert.fail("not asked for");
  const care = new ClusterMonitor(optionsInTest({ name: "m", initialCluster: [], ...options }), {
    ownId: 1n,
    member: {
      raft,
      downgrades: { cancel: unused },
      alarms: { raise: async (alarm: number, member: bigint) => void events.push(`alarm ${alarm} of ${member}`) },
    } as unknown as Member,
    cluster: {
      versions,
      members: () => [{ id: 1n }, { id: 2n }],
      onChange: quiet,
      onStated: quiet,
    } as unknown as Cluster,
    state: {
      store: {
        hashKv: async () => ({ hash: 11, compactRevision: 1, hashRevision: 9, revision: 9 }),
        compactionHashes: [],
        currentRevision: 9,
      },
    } as unknown as LiveState,
    proposer: {
      async request({ clusterVersionSet }: { clusterVersionSet: { ver: string } }) {
        events.push(`version ${clusterVersionSet.ver}`);
        versions.clusterVersion = clusterVersionSet.ver;
      },
    } as unknown as Proposer,
    barrier: { wait: async () => void events.push("barrier") } as unknown as ReadBarrier,
    queries: {
      version: async () => ({ server: "3.5.17", cluster: "3.5.0", isFlexible: false }),
      hashKv: async () => peer,
      renewLease: unused,
      renewLeases: unused,
      leaseTimeToLive: unused,
      promote: unused,
    },
    clock,
    logger,
  });
  const pass = async (ms: number): Promise<void> => {
    await clock.advance(ms);
    for (let turn = 0; turn < 5; turn++) await clock.yield();
  };
  return { clock, events, peer, raft, versions, monitor: care, pass };
}

test("a new leader sets the cluster's version, and monitors it until it stops", async () => {
  const { events, versions, monitor, pass } = startCare();
  monitor.start();
  monitor.lead();
  await pass(0);
  assert.deepEqual(events, ["barrier", "version 3.5.0"]);
  versions.clusterVersion = "3.4.0";
  await pass(versionIntervalMs);
  assert.deepEqual(events, ["barrier", "version 3.5.0", "version 3.5.0"]);
  monitor.stop();
  versions.clusterVersion = "3.4.0";
  await pass(versionIntervalMs);
  assert.equal(events.length, 3);
});

test("a member with different data than another one does not start", async () => {
  const { peer, monitor } = startCare();
  await monitor.checkData();
  peer.hash = 12;
  await assert.rejects(monitor.checkData(), /found data inconsistency with peers/);
});

test("the leader compares data at the configured interval, and raises an alarm for a corrupt cluster", async () => {
  const { clock, events, peer, raft, monitor, pass } = startCare({ corruptCheckMs: 1_000 });
  monitor.start();
  await pass(1_000);
  assert.ok(events.length > 0 && events.every((line) => line === "barrier"), events.join());
  peer.hash = 12;
  raft.isLeader = false;
  events.length = 0;
  await pass(1_000);
  assert.deepEqual(events, []);
  raft.isLeader = true;
  await pass(1_000);
  assert.deepEqual(
    events.filter((line) => line !== "barrier"),
    [`alarm ${etcdserverpb.AlarmType.CORRUPT} of 0`],
  );
  monitor.stop();
  assert.equal(clock.pendingTimers, 0);
});

test("without the settings nothing is compared", async () => {
  const { clock, monitor } = startCare();
  monitor.start();
  assert.equal(clock.pendingTimers, 0);
  monitor.stop();
});
