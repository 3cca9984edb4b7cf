import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError, type Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Member } from "../member/member.ts";
import { leaseExpiryIntervalMs } from "../options/limits.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import { optionsInTest } from "../testing/options-in-test.ts";
import { Maintenance } from "./maintenance.ts";

const minuteMs = 60_000;

/** The components that do the work have their own tests; this checks how they are connected. */
function startUpkeep(options: Partial<MemberOptions> = {}) {
  const clock = new ManualClock();
  const metrics = new Metrics().etcd;
  const events: string[] = [];
  const warnings: unknown[] = [];
  const logger: Logger = { debug() {}, info() {}, error() {}, warn: (...line) => void warnings.push(line) };
  const expired: bigint[] = [];
  const failures: unknown[] = [];
  const store = {
    currentRevision: 5_000,
    isCompactionPending: false,
    async runCompaction() {
      events.push("compaction");
      return { compactRevision: 7, removedRecords: 5, removedBytes: 500 };
    },
  };
  const backend = { pendingBytes: 0, commit: async () => void events.push("commit") };
  const lessor = {
    expired: () => expired.splice(0),
    dueCheckpoints: () => [],
    isExpired: () => true,
    continuePromotion: () => false,
  };
  const raft = { isLeader: true, term: 3 };
  const deps = { alarmRefusal: undefined as Error | undefined };
  const member = {
    raft,
    alarms: {
      async raise(alarm: number) {
        events.push(`alarm ${alarm}`);
        if (deps.alarmRefusal !== undefined) throw deps.alarmRefusal;
      },
    },
    kv: { compact: async ({ revision }: { revision: bigint }) => void events.push(`compact ${revision}`) },
    leases: { revokeExpired: async (id: bigint) => void events.push(`revoke ${id}`) },
  };
  const upkeep = new Maintenance(optionsInTest({ name: "m", initialCluster: [], ...options }), {
    state: { backend, store, lessor } as unknown as LiveState,
    clock,
    logger,
    metrics,
    member: member as unknown as Member,
    failed: (error) => void failures.push(error),
  });
  return { clock, metrics, events, warnings, expired, failures, store, raft, deps, upkeep };
}

test("applied entries are committed to the store in time, and measured, until the end", async () => {
  const { clock, metrics, events, upkeep } = startUpkeep({ backendBatchIntervalMs: 50 });
  upkeep.applied(1);
  await clock.advance(50);
  assert.deepEqual(events, ["commit"]);
  await clock.yield();
  assert.equal(metrics.etcd_disk_backend_commit_duration_seconds.count, 1);
  upkeep.stop();
  upkeep.applied(2);
  await clock.advance(50);
  assert.deepEqual(events, ["commit", "commit"]);
  upkeep.applied(3);
  upkeep.stopCommits();
  await clock.advance(minuteMs);
  assert.deepEqual(events, ["commit", "commit"]);
});

test("an interrupted compaction is finished at startup, and a new one when it is requested", () => {
  const { events, store, upkeep } = startUpkeep();
  upkeep.start();
  upkeep.compact();
  assert.deepEqual(events, []);
  store.isCompactionPending = true;
  upkeep.compact();
  assert.deepEqual(events, ["compaction"]);
  const interrupted = startUpkeep();
  interrupted.store.isCompactionPending = true;
  interrupted.upkeep.start();
  assert.deepEqual(interrupted.events, ["compaction"]);
});

test("only the leader compacts automatically, as configured", async () => {
  const autoCompaction = { kind: "revision", revisions: 1_000 } as const;
  const { clock, events, store, raft, upkeep } = startUpkeep({ autoCompaction });
  upkeep.start();
  await clock.advance(5 * minuteMs);
  assert.deepEqual(events, ["compact 4000"]);
  raft.isLeader = false;
  store.currentRevision = 9_000;
  await clock.advance(5 * minuteMs);
  upkeep.stop();
  raft.isLeader = true;
  await clock.advance(5 * minuteMs);
  assert.deepEqual(events, ["compact 4000"]);
});

test("expired leases are revoked through the log, and counted", async () => {
  const { clock, metrics, events, expired, upkeep } = startUpkeep();
  expired.push(7n, 8n);
  await clock.advance(leaseExpiryIntervalMs);
  assert.deepEqual(events, ["revoke 7", "revoke 8"]);
  assert.equal(metrics.etcd_debugging_server_lease_expired_total.value, 2);
  upkeep.stop();
  expired.push(9n);
  await clock.advance(leaseExpiryIntervalMs);
  assert.equal(events.length, 2);
});

test("a member without space raises an alarm; if it cannot, it logs an error", async () => {
  const { clock, events, warnings, failures, deps, upkeep } = startUpkeep();
  const alarm = `alarm ${etcdserverpb.AlarmType.NOSPACE}`;
  upkeep.spaceExhausted();
  await clock.yield();
  assert.deepEqual([events, warnings], [[alarm], []]);
  deps.alarmRefusal = etcdError("Timeout");
  upkeep.spaceExhausted();
  await clock.yield();
  assert.deepEqual([events, failures], [[alarm, alarm], []]);
  assert.equal(warnings.length, 1);
});
