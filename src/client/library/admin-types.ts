import type { Bytes, CallOptions, KeyRange, LeaseId } from "./types.ts";

/** For calls that concern one member alone. */
export interface MemberCallOptions extends CallOptions {
  /** The member to ask. @default the one that the client is connected to */
  readonly endpoint?: string | undefined;
}

/** The ID of a member, in hexadecimal as etcdctl shows it. */
export type MemberId = string;

export interface Member {
  readonly id: MemberId;
  /** Empty until it has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** A learner receives all data, but does not vote. */
  readonly isLearner: boolean;
}

export interface Members {
  list(options?: CallOptions): Promise<readonly Member[]>;
  /** Adds a member to the cluster. Start the member afterwards. */
  add(
    peerUrls: readonly string[],
    options?: CallOptions & { readonly isLearner?: boolean | undefined },
  ): Promise<Member>;
  /** Promotes a learner that has caught up to a voting member. */
  promote(id: MemberId, options?: CallOptions): Promise<void>;
  /** Changes a member's peer URLs. */
  update(id: MemberId, peerUrls: readonly string[], options?: CallOptions): Promise<void>;
  remove(id: MemberId, options?: CallOptions): Promise<void>;
}

export interface MemberStatus {
  readonly memberId: MemberId;
  /** undefined while there is none. */
  readonly leaderId: MemberId | undefined;
  readonly isLearner: boolean;
  readonly version: string;
  readonly revision: number;
  /** Size of its store, and the part that a defragmentation would leave. */
  readonly storeBytes: number;
  readonly usedBytes: number;
  readonly raftTerm: number;
  /** The committed and applied log indexes. */
  readonly raftIndex: number;
  readonly appliedIndex: number;
  /** Errors that the member reports, such as an alarm. */
  readonly errors: readonly string[];
}

export interface Alarm {
  readonly memberId: MemberId;
  /** `no space`: the store has reached its quota. `corrupt`: its data differ from those of the others. */
  readonly kind: "no space" | "corrupt";
}

export interface Maintenance {
  status(options?: MemberCallOptions): Promise<MemberStatus>;
  /** Deletes the history before a revision. Resolves when the space is free for new data. */
  compact(revision: number, options?: CallOptions): Promise<void>;
  /** Gives free space of the store back to the machine. The member is blocked meanwhile. @default timeoutMs: none */
  defragment(options?: MemberCallOptions): Promise<void>;
  /** The whole store as a file that `etcdutl snapshot restore` takes, in pieces. @default timeoutMs: none */
  snapshot(options?: MemberCallOptions): AsyncIterableIterator<Uint8Array>;
  alarms(options?: CallOptions): Promise<readonly Alarm[]>;
  /** Clears all alarms. Fix the cause first. */
  disarm(options?: CallOptions): Promise<void>;
  /** Hands the leadership to another member. One of the client's endpoints must be the leader's. */
  moveLeader(to: MemberId, options?: CallOptions): Promise<void>;
}

export interface LeaseStatus {
  readonly id: LeaseId;
  /** Seconds left. */
  readonly leftSeconds: number;
  readonly ttlSeconds: number;
  /** Keys attached to the lease. */
  readonly keys: readonly Uint8Array[];
}

/** All leases of the cluster, whoever holds them. */
export interface ClusterLeases {
  list(options?: CallOptions): Promise<readonly LeaseId[]>;
  /** undefined if it has ended. */
  get(id: LeaseId, options?: CallOptions): Promise<LeaseStatus | undefined>;
  /** Ends a lease, which deletes its keys. */
  revoke(id: LeaseId, options?: CallOptions): Promise<void>;
}

export interface Users {
  list(options?: CallOptions): Promise<readonly string[]>;
  /** The names of its roles. */
  rolesOf(name: string, options?: CallOptions): Promise<readonly string[]>;
  /** Without a password the user can only authenticate by a certificate with its name. */
  add(name: string, options?: CallOptions & { readonly password?: string | undefined }): Promise<void>;
  setPassword(name: string, password: string, options?: CallOptions): Promise<void>;
  grantRole(name: string, role: string, options?: CallOptions): Promise<void>;
  revokeRole(name: string, role: string, options?: CallOptions): Promise<void>;
  delete(name: string, options?: CallOptions): Promise<void>;
}

export interface Permission {
  readonly access: "read" | "write" | "readwrite";
  /** A key, or a range. Bytes where it is not UTF-8. */
  readonly target: Bytes | KeyRange;
}

export interface Roles {
  list(options?: CallOptions): Promise<readonly string[]>;
  permissionsOf(name: string, options?: CallOptions): Promise<readonly Permission[]>;
  add(name: string, options?: CallOptions): Promise<void>;
  grant(name: string, permission: Permission, options?: CallOptions): Promise<void>;
  /** The target must be that of a permission of the role. */
  revoke(name: string, target: Bytes | KeyRange, options?: CallOptions): Promise<void>;
  delete(name: string, options?: CallOptions): Promise<void>;
}

/** Controls whether authentication is enabled. */
export interface Auth {
  isEnabled(options?: CallOptions): Promise<boolean>;
  /** Needs a user `root` with the role `root`. */
  enable(options?: CallOptions): Promise<void>;
  disable(options?: CallOptions): Promise<void>;
}
