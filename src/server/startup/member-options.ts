import { etcdVersion, isFeatureEnabled, type Settings } from "../../platform/config/index.ts";
import { hasSpareMemory, memoryLimitBytes } from "../../platform/host/index.ts";
import type { MemberOptions } from "../core/index.ts";
import type { FoundCluster } from "../join/index.ts";
import { cacheSizes } from "./cache-sizes.ts";

/**
 * A member's options from the settings.
 * @param found - The cluster of a member without data; a member with data knows its own.
 */
export function memberOptions(settings: Settings, found: FoundCluster | undefined): MemberOptions {
  return {
    name: settings.name,
    initialCluster: found?.initialCluster ?? listedMembers(settings),
    initialClusterToken: found?.initialClusterToken ?? settings.initialClusterToken,
    ...(found?.join !== undefined && { join: found.join }),
    ...(settings.forceNewCluster &&
      found === undefined && {
        forceNewCluster: { peerUrls: settings.initialAdvertisePeerUrls.map(({ href }) => href) },
      }),
    advertiseClientUrls: settings.advertiseClientUrls.map(({ href }) => href),
    heartbeatIntervalMs: settings.heartbeatIntervalMs,
    electionTimeoutMs: settings.electionTimeoutMs,
    preVote: settings.preVote,
    initialElectionTickAdvance: settings.initialElectionTickAdvance,
    snapshotEntries: settings.snapshotCount,
    catchUpEntries: settings.snapshotCatchupEntries,
    snapshotsKept: settings.maxSnapshots,
    walsKept: settings.maxWals,
    quotaBytes: settings.quotaBackendBytes,
    autoDisarmQuotaAlarm: settings.autoDisarmQuotaAlarm,
    requestBytesMax: settings.maxRequestBytes,
    txnOperationsMax: settings.maxTxnOps,
    backendBatchIntervalMs: settings.backendBatchIntervalMs,
    backendBatchEntries: settings.backendBatchLimit,
    autoCompaction: settings.autoCompactionRetention,
    compactionBatchRecords: settings.compactionBatchLimit,
    compactionPauseMs: settings.compactionSleepIntervalMs,
    watchProgressNotifyMs: settings.watchProgressNotifyIntervalMs,
    warnApplyMs: settings.warningApplyDurationMs,
    ...cacheSizes(memoryLimitBytes()),
    hasSpareMemory,
    leaseCheckpoint: settings.enableLeaseCheckpoint,
    leaseCheckpointPersist: settings.enableLeaseCheckpointPersist,
    prioritizesRevocations: isFeatureEnabled(settings, "PriorityRequest"),
    strictReconfigCheck: settings.strictReconfigCheck,
    learnersMax: settings.maxLearners,
    initialCorruptCheck: settings.initialCorruptCheck,
    corruptCheckMs: settings.corruptCheckTimeMs,
    compactHashCheckMs: settings.compactHashCheckEnabled ? settings.compactHashCheckTimeMs : 0,
    version: etcdVersion,
  };
}

function listedMembers({ initialCluster }: Settings): FoundCluster["initialCluster"] {
  return initialCluster.map(({ name, peerUrls }) => ({ name, peerUrls: peerUrls.map(({ href }) => href) }));
}
