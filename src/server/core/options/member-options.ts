import type { ListedMember } from "../../../platform/base/index.ts";

import type { ClusterMember } from "../../../store/membership/index.ts";

/** The options of a member; see the settings of the same names. Sizes are bytes, times milliseconds. */
export interface MemberOptions {
  readonly name: string;
  readonly initialCluster: readonly ListedMember[];
  readonly initialClusterToken: string;
  /** The running cluster, for a member without data that joins it. Otherwise the member starts a new cluster. */
  readonly join?: JoinedCluster;
  /**
   * If set, this member drops all other members and continues alone. `peerUrls` is used only if the member is missing
   * from the configuration in its own log.
   */
  readonly forceNewCluster?: { readonly peerUrls: readonly string[] };
  /** If set, a request of `etcdctl cluster recover` acts like `forceNewCluster` for one start. */
  readonly recovery?: { readonly peerUrls: readonly string[] };
  readonly advertiseClientUrls: readonly string[];
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly preVote: boolean;
  /** The first election after a restart need not wait for a full timeout. */
  readonly initialElectionTickAdvance: boolean;
  readonly snapshotEntries: number;
  /** Size of the entries in one message between members. @default 1 MiB, as in etcd */
  readonly messageBytesMax?: number;
  /** Entries kept in memory after a snapshot, for slow followers. */
  readonly catchUpEntries: number;
  readonly snapshotsKept: number;
  readonly walsKept: number;
  readonly quotaBytes: number;
  /** @default false */
  readonly autoDisarmQuotaAlarm?: boolean;
  readonly requestBytesMax: number;
  readonly txnOperationsMax: number;
  readonly backendBatchIntervalMs: number;
  readonly backendBatchEntries: number;
  readonly autoCompaction: CompactionPolicy;
  /** Keys that a request deletes before yielding to other work. @default 1,000 */
  readonly stepKeys?: number;
  readonly compactionBatchRecords: number;
  readonly compactionPauseMs: number;
  readonly watchProgressNotifyMs: number;
  readonly warnApplyMs: number;
  readonly pageCacheBytesMax: number;
  /**
   * Limits the size of the raft entries kept in memory for lagging members, and of the entries between two snapshots.
   * etcd limits only their number, although each of its 105,000 entries may have 1.5 MB.
   */
  readonly logBytesMax: number;
  /** While this returns true, more entries than `logBytesMax` are kept for lagging members. @default never */
  readonly hasSpareMemory?: () => boolean;
  /** Changes that are applied but not in the backend; beyond this size, applying waits for the disk. */
  readonly backendBacklogBytesMax: number;
  /**
   * The maximum total size of the values in the v2 store's event history.
   * @default 256 MiB
   */
  readonly v2HistoryBytesMax?: number;
  readonly leaseCheckpoint: boolean;
  readonly leaseCheckpointPersist: boolean;
  /** The feature gate PriorityRequest. @default false */
  readonly prioritizesRevocations?: boolean;
  /** Rejects changes of membership that would cost the cluster its quorum. */
  readonly strictReconfigCheck: boolean;
  /** The maximum number of learners. A member writes its limit into the entry when it proposes to add a learner. */
  readonly learnersMax: number;
  /** Compares this member's data with the others' before it serves clients. */
  readonly initialCorruptCheck: boolean;
  /** The intervals at which the leader compares the data and the hashes of compactions. 0 disables a check. */
  readonly corruptCheckMs: number;
  readonly compactHashCheckMs: number;
  readonly version: string;
}

/** A running cluster as its members see it, including the joining member. */
export interface JoinedCluster {
  readonly clusterId: bigint;
  /** The identifier that the cluster gave to the joining member. */
  readonly memberId: bigint;
  readonly members: readonly ClusterMember[];
}

/**
 * Automatic compaction (`--auto-compaction-mode`, `--auto-compaction-retention`).
 * - periodic: keep the last `periodMs` of history.
 * - revision: keep the last `revisions` revisions.
 */
export type CompactionPolicy =
  | { readonly kind: "off" }
  | { readonly kind: "periodic"; readonly periodMs: number }
  | { readonly kind: "revision"; readonly revisions: number };
