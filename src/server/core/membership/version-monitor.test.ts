import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError, type Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Cluster, ClusterEvent } from "./cluster.ts";
import type { ChangeProposer } from "./propose-change.ts";
import { VersionMonitor, versionIntervalMs } from "./version-monitor.ts";

/** Member 1 of three; the others respond with `servers`. */
function startMonitor() {
  const clock = new ManualClock();
  const servers = new Map<bigint, string>([[2n, "3.5.17"]]);
  const raft = { isLeader: true, term: 2 };
  const barrier = { wait: (): Promise<void> | undefined => undefined };
  const versions = {
    clusterVersion: undefined as string | undefined,
    downgrade: { enabled: false, targetVersion: "" },
  };
  const warnings: string[] = [];
  const logger: Logger = { debug() {}, info() {}, warn: (m) => void warnings.push(m), error() {} };
  const outcomes: Error[] = [];
  const forms: string[] = [];
  const set = (form: string, version: string): void => {
    const error = outcomes.shift();
    if (error !== undefined) throw error;
    forms.push(`${form} ${version}`);
    versions.clusterVersion = version;
  };
  let tell: (event: ClusterEvent) => void = () => undefined;
  const cluster = {
    versions,
    members: () => [{ id: 1n }, { id: 2n }, { id: 3n }],
    onChange(listener: typeof tell) {
      tell = listener;
    },
  };
  let cancelled = 0;
  const monitor = new VersionMonitor({
    ownId: 1n,
    ownVersion: "3.5.17",
    cluster: cluster as unknown as Cluster,
    raft,
    barrier,
    queries: {
      version: async (id) => {
        const server = servers.get(id);
        if (server === undefined) throw new Error("connection refused");
        return { server, cluster: "3.0.0", isFlexible: false };
      },
    },
    proposer: {
      v2Request: async ({ val }: etcdserverpb.Request) => set("v2", val),
      request: async ({ clusterVersionSet, v2BesideRange }: Partial<etcdserverpb.InternalRaftRequest>) =>
        v2BesideRange ? set("hidden", v2BesideRange.val) : set("v3", clusterVersionSet!.ver),
    } as unknown as ChangeProposer,
    downgrades: {
      cancel: async () => {
        cancelled++;
        return "";
      },
    },
    clock,
    logger,
  });
  const pass = async (): Promise<void> => {
    await clock.advance(versionIntervalMs);
    await clock.yield();
  };
  return {
    clock,
    servers,
    raft,
    barrier,
    versions,
    warnings,
    outcomes,
    forms,
    tell: (event: ClusterEvent) => tell(event),
    monitor,
    pass,
    cancelled: () => cancelled,
  };
}

test("a new leader sets a cluster version at once, and the right one when all members have responded", async () => {
  const { clock, servers, versions, forms, monitor, pass } = startMonitor();
  monitor.checkNow();
  await clock.yield();
  assert.equal(versions.clusterVersion, "3.0.0");
  await pass();
  assert.equal(versions.clusterVersion, "3.0.0");
  servers.set(3n, "3.4.23");
  await pass();
  assert.equal(versions.clusterVersion, "3.4.0");
  servers.set(3n, "3.5.17");
  await pass();
  assert.equal(versions.clusterVersion, "3.5.0");
  servers.set(3n, "3.4.23");
  await pass();
  assert.equal(versions.clusterVersion, "3.5.0");
  // Members of 3.4 cannot read the new form, and those of 3.7 not the old one. A member that has not started may be
  // either.
  assert.deepEqual(forms, ["hidden 3.0.0", "v2 3.4.0", "v3 3.5.0"]);
  monitor.stop();
  assert.equal(clock.pendingTimers, 0);
});

test("a new leader does not set a version before it has applied the one in its log", async () => {
  const { clock, barrier, versions, forms, monitor } = startMonitor();
  const caughtUp = Promise.withResolvers<void>();
  barrier.wait = () => caughtUp.promise;
  monitor.checkNow();
  await clock.yield();
  versions.clusterVersion = "3.5.0";
  caughtUp.resolve();
  await clock.yield();
  assert.deepEqual(forms, []);
  monitor.stop();
});

test("a former leader leaves it to the next leader", async () => {
  const { clock, raft, versions, monitor, pass } = startMonitor();
  raft.isLeader = false;
  monitor.checkNow();
  await pass();
  assert.equal(versions.clusterVersion, undefined);
  assert.equal(clock.pendingTimers, 0);
});

test("a version that could not be set is set at the next check", async () => {
  const { clock, versions, warnings, outcomes, monitor, pass } = startMonitor();
  outcomes.push(etcdError("Timeout"));
  monitor.checkNow();
  await clock.yield();
  assert.deepEqual(warnings, ["failed to update cluster version"]);
  await pass();
  assert.equal(versions.clusterVersion, "3.0.0");
  monitor.stop();
});

test("a downgrade ends when all members run its target version", async () => {
  const { clock, servers, versions, monitor, cancelled } = startMonitor();
  servers.set(3n, "3.5.1");
  versions.clusterVersion = "3.5.0";
  versions.downgrade = { enabled: true, targetVersion: "3.5.0" };
  monitor.checkNow();
  await clock.yield();
  assert.equal(cancelled(), 1);
  monitor.stop();
});

test("a member with a new version is noticed when it publishes its attributes, also during a check", async () => {
  const { clock, servers, versions, monitor, tell } = startMonitor();
  monitor.checkNow();
  servers.set(3n, "3.4.23");
  tell("publication");
  for (let turn = 0; turn < 5; turn++) await clock.yield();
  assert.equal(versions.clusterVersion, "3.4.0");
  servers.set(3n, "3.5.17");
  tell("publication");
  await clock.yield();
  assert.equal(versions.clusterVersion, "3.5.0");
  monitor.stop();
  assert.equal(clock.pendingTimers, 0);
});
