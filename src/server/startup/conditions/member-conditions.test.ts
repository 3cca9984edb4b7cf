import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { applianceVersion, rateImpairment } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../../platform/host/index.ts";
import type { Member } from "../../core/index.ts";
import { MemberConditions } from "./member-conditions.ts";

function setUp() {
  const [clock, metrics] = [new ManualClock(), new Metrics().etcd];
  const machine = { space: { usedPercent: 10, freeBytes: 1_000 }, installed: applianceVersion, cpuWaitMs: 500 };
  const member = {
    id: 1n,
    raft: { leader: 1n },
    alarms: { replicated: () => [] },
    status: {
      peers: [{ id: 1n, name: "m1", clientUrls: [], peerUrls: ["https://private:2380"], isLearner: false }],
      dataCondition: { state: "intact", repairs: [] },
      diskFault: undefined as string | undefined,
      writingSinceMs: undefined as number | undefined,
    },
  };
  const sources = { name: "m1", clock, metrics, probes: { list: () => [] }, readMachine: async () => machine };
  const conditions = new MemberConditions({ ...sources, member: member as unknown as Member });
  const codesAfter = async (seconds: number) => {
    for (let n = 0; n < seconds; n++) await tick().then(() => clock.advance(1_000));
    return conditions.list().map(({ code }) => code);
  };
  return { clock, metrics, machine, member, conditions, codesAfter };
}

test("a filling disk is a warning first, and keeps proxies away only when it is full", async () => {
  const { metrics, machine, member, conditions, codesAfter } = setUp();
  const scrape = () => [...metrics.etcd_server_condition.series()].find(({ values }) => values[0] === "disk-full");
  const effects = () => [scrape()?.child.value, rateImpairment(conditions.list())];
  machine.space.usedPercent = 98;
  assert.deepEqual([await codesAfter(4), effects()], [["disk-nearly-full"], [0, 0]]);
  member.status.diskFault = "ENOSPC: /private/wal";
  assert.deepEqual([await codesAfter(0), effects()], [["disk-full"], [1, 2]]);
  assert.doesNotMatch(JSON.stringify(conditions.report()), /private/);
});

test("the wait for a CPU is a share of the last minute", async () => {
  const { metrics, machine, codesAfter } = setUp();
  const ratioAfter = (seconds: number) => codesAfter(seconds).then(() => metrics.etcd_server_cpu_wait_ratio.value);
  assert.equal(await ratioAfter(31), 0);
  machine.cpuWaitMs += 30_000;
  assert.deepEqual([await ratioAfter(6), await ratioAfter(30), await ratioAfter(30)], [0, 0.5, 0]);
});

test("a disk is slow after several slow fsyncs or one that hangs, and not for ever", async () => {
  const { clock, metrics, member, codesAfter } = setUp();
  metrics.etcd_disk_wal_fsync_duration_seconds.observe(0.5);
  assert.deepEqual(await codesAfter(4), []);
  for (const seconds of [0.4, 0.6]) metrics.etcd_disk_wal_fsync_duration_seconds.observe(seconds);
  assert.deepEqual(await codesAfter(4), ["disk-slow"]);
  assert.deepEqual(await codesAfter(61), []);
  member.status.writingSinceMs = clock.monotonicMs();
  assert.deepEqual(await codesAfter(3), ["disk-slow"]);
});

test("a member that only the replay of the log lists is reported as unreachable if it is still listed after it", async () => {
  const { member, codesAfter } = setUp();
  const peer = { id: 2n, name: "m2", clientUrls: [], peerUrls: [], isLearner: false, isFormer: true };
  member.status.peers.push(peer);
  assert.deepEqual(await codesAfter(15), []);
  peer.isFormer = false;
  assert.match((await codesAfter(15)).join(), /unreachable/);
});
