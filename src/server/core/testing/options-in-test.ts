import type { MemberOptions } from "../options/member-options.ts";

/** etcd's defaults, except for what the test is about, and without background work that takes time or memory. */
export function optionsInTest(
  fields: Partial<MemberOptions> & Pick<MemberOptions, "name" | "initialCluster">,
): MemberOptions {
  return {
    initialClusterToken: "test",
    advertiseClientUrls: ["http://127.0.0.1:2379"],
    heartbeatIntervalMs: 100,
    electionTimeoutMs: 1_000,
    preVote: true,
    initialElectionTickAdvance: true,
    snapshotEntries: 100_000,
    catchUpEntries: 5_000,
    snapshotsKept: 2,
    walsKept: 2,
    quotaBytes: 0,
    requestBytesMax: 1_572_864,
    txnOperationsMax: 128,
    backendBatchIntervalMs: 100,
    backendBatchEntries: 10_000,
    autoCompaction: { kind: "off" },
    compactionBatchRecords: 1_000,
    compactionPauseMs: 10,
    watchProgressNotifyMs: 600_000,
    warnApplyMs: 100,
    pageCacheBytesMax: 1 << 20,
    logBytesMax: 256 << 20,
    backendBacklogBytesMax: 64 << 20,
    leaseCheckpoint: false,
    leaseCheckpointPersist: false,
    strictReconfigCheck: true,
    learnersMax: 1,
    initialCorruptCheck: false,
    corruptCheckMs: 0,
    compactHashCheckMs: 0,
    version: "3.7.4",
    ...fields,
  };
}
