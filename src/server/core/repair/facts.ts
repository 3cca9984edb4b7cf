// The input and the output of `decide`.
import type { ClusterMember } from "../../../store/membership/index.ts";
import type { ReadableLog } from "../../../store/wal/index.ts";
import type { DataPosition, EntryPosition, PositionResponse } from "../../peer/index.ts";

export type LogState =
  /** This includes a torn last write, and the lack of a WAL in a new member. */
  | { readonly kind: "intact" }
  /** It is missing, or there are two. That is an error in the set-up, which no repair may hide. */
  | { readonly kind: "misplaced"; readonly cause: string; readonly remedy: string }
  /** It conflicts with the leader's, or the record that would say what is wrong with it is damaged. */
  | { readonly kind: "conflict" | "unknown"; readonly cause: string }
  | {
      readonly kind: "damaged";
      readonly cause: string;
      readonly loss: ReadableLog["loss"];
      /** Whether it can be used once its end is cut off. */
      readonly opens: boolean;
    };

export type BackendState =
  | { readonly kind: "intact"; readonly index: number }
  /** It lacks entries from before the WAL's snapshot. A missing backend is at index 0. */
  | { readonly kind: "behind"; readonly cause: string; readonly index: number }
  /** If it `opens`, only the requests that need the damaged values fail. */
  | { readonly kind: "damaged" | "diverged"; readonly cause: string; readonly opens: boolean }
  | { readonly kind: "newer"; readonly cause: string };

export interface Replayable {
  /** The WAL can bring a backend up to date from this index, or from any later one. 0 means an empty backend. */
  readonly fromIndex: number;
  /** The size of those entries. */
  readonly bytes: number;
}

/** What a member has found in its own data directory. */
export interface LocalFacts {
  readonly log: LogState;
  readonly backend: BackendState;
  /** Undefined if the WAL cannot bring any backend as far as the present one. */
  readonly replayable: Replayable | undefined;
  /** Undefined if the member is new, or has lost its ID or all knowledge of its cluster. */
  readonly position: DataPosition | undefined;
  /** The other members, as far as this one knows. */
  readonly others: readonly ClusterMember[];
  readonly backendBytes: number;
  /** This includes the files that earlier repairs have kept or left. */
  readonly freeBytes: number;
}

export interface Facts extends LocalFacts {
  readonly isAutomatic: boolean;
  /**
   * Set if the operator has declared all other members lost. `--force-new-cluster` accepts whatever the WAL still has.
   * `etcdctl cluster recover` accepts only the loss of entries that this member never had.
   */
  readonly forcedBy: "flag" | "recovery" | undefined;
  readonly isRunning: boolean;
  /** The limit on repairs is reached. */
  readonly isDiskFailing: boolean;
  /** The errors of the plans that have just been tried, without and with a copy from another member. */
  readonly failures: { readonly local?: string | undefined; readonly fetch?: string | undefined };
  /** Undefined until the other members have been queried. */
  readonly cluster: ClusterFacts | undefined;
}

export interface PeerFacts {
  readonly member: ClusterMember;
  readonly position: PositionResponse;
}

/** What the other members report. */
export interface ClusterFacts {
  /** All other members, including learners. */
  readonly peers: readonly PeerFacts[];
  /** The number of voters, which may include this member. */
  readonly voters: number;
  readonly clusterId: bigint | undefined;
  /** Some voter is upstream etcd. */
  readonly isMixed: boolean;
  /** Undefined unless another member has confirmed that the cluster has a quorum. */
  readonly quorum: QuorumFacts | undefined;
}

export interface QuorumFacts {
  readonly isRemoved: boolean;
  /** The other voters in the quorum whose backends are not damaged. */
  readonly intact: readonly ClusterMember[];
  /** The number of the other voters whose backends are. */
  readonly damagedVoters: number;
  /** Those of `intact` that have equal hashes, if they are a majority of all voters. Otherwise it is empty. */
  readonly majority: readonly ClusterMember[];
  /** The leader's last entry, if it is committed, and every other voter has responded without a higher term. */
  readonly leader: EntryPosition | undefined;
}

/** `bytes` is the free space that a step needs. */
export type BackendStep =
  /** "catch-up" applies entries of the WAL to the present backend, and "replay" to a new one. */
  | { readonly kind: "keep" | "catch-up" | "replay"; readonly bytes: number }
  | {
      readonly kind: "fetch";
      readonly bytes: number;
      readonly from: readonly ClusterMember[];
      readonly indexMin: number;
    };

export type LogStep =
  /** Opens the WAL, which cuts off an unusable end. */
  | { readonly kind: "keep" }
  /** Writes a new WAL with the readable entries that follow the backend. */
  | {
      readonly kind: "rewrite";
      /** The member counts as having voted in this term. If undefined, it keeps its term and its vote. */
      readonly term: number | undefined;
      /** The backend must include the entries up to here. */
      readonly indexMin: number;
      /** Set if the new WAL may lack acknowledged entries until the cluster has a leader again. */
      readonly incomplete?: { readonly acceptedIndex?: number; readonly raisesRevision?: boolean };
    };

/** In `accept-loss`, `recover` and `salvage`, the operator gives something up. An undefined `at` is this member. */
export type Remedy =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "restart" | "replace" | "replace-or-salvage" | "allow-repairs" | "enable-repair" | "doctor" }
  | { readonly kind: "choose-history" | "upgrade" | "rejoin" | "retry" }
  | { readonly kind: "free-space"; readonly bytes: number }
  | { readonly kind: "start"; readonly members: readonly ClusterMember[]; readonly otherwise: Remedy }
  /** While there are `outdated` members, the revision is not raised. */
  | { readonly kind: "accept-loss"; readonly index: number; readonly outdated: readonly ClusterMember[] }
  | { readonly kind: "recover"; readonly at: ClusterMember; readonly index: number }
  | { readonly kind: "salvage"; readonly at: ClusterMember | undefined };

/** Why there is no repair. */
export interface Obstacle {
  readonly kind: "obstacle";
  readonly reason: string;
  readonly remedy: Remedy;
}

export interface Plan {
  readonly kind: "repair";
  readonly backend: BackendStep;
  readonly log: LogStep;
}

export type Decision =
  | { readonly kind: "start" }
  /** The decision needs `Facts.cluster`. */
  | { readonly kind: "survey" }
  /** A running member restarts for it. */
  | Plan
  /** The member runs with its damage, stays out of the cluster and decides again later, or exits. */
  | { readonly kind: "run" | "wait" | "refuse"; readonly obstacle: Obstacle };
