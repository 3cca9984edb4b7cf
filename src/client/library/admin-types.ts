import type { Bytes, CallOptions, KeyRange, LeaseId } from "./types.ts";

/** Options for calls that target a single member. */
export interface MemberCallOptions extends CallOptions {
  /** The endpoint of the member to call. @default the member that the client is connected to */
  readonly endpoint?: string | undefined;
}

/** The ID of a member, in hexadecimal as etcdctl shows it. */
export type MemberId = string;

export interface Member {
  readonly id: MemberId;
  /** Empty until the member has started. */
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
  /** The ID of the leader, or undefined if the member has no leader. */
  readonly leaderId: MemberId | undefined;
  readonly isLearner: boolean;
  readonly version: string;
  readonly revision: number;
  /** Size of the member's database, in bytes. */
  readonly storeBytes: number;
  /** Bytes in use: the size of the database after a defragmentation. */
  readonly usedBytes: number;
  readonly raftTerm: number;
  /** The raft commit index. */
  readonly raftIndex: number;
  /** The raft applied index. */
  readonly appliedIndex: number;
  /** Errors that the member reports, such as an alarm. */
  readonly errors: readonly string[];
}

export interface Alarm {
  readonly memberId: MemberId;
  /** `no space`: the database has reached its quota. `corrupt`: the member's data differs from its peers'. */
  readonly kind: "no space" | "corrupt";
}

export interface Maintenance {
  status(options?: MemberCallOptions): Promise<MemberStatus>;
  /** Deletes the history before a revision. Resolves when the space is free for new data. */
  compact(revision: number, options?: CallOptions): Promise<void>;
  /** Returns the database's free space to the file system. Blocks the member while it runs. @default timeoutMs: none */
  defragment(options?: MemberCallOptions): Promise<void>;
  /** Streams a snapshot of the database in chunks, for `etcdutl snapshot restore`. @default timeoutMs: none */
  snapshot(options?: MemberCallOptions): AsyncIterableIterator<Uint8Array>;
  alarms(options?: CallOptions): Promise<readonly Alarm[]>;
  /** Clears all alarms. Fix the cause first. */
  disarm(options?: CallOptions): Promise<void>;
  /** Transfers leadership to another member. The client's endpoints must include the leader. */
  moveLeader(to: MemberId, options?: CallOptions): Promise<void>;
}

export interface LeaseStatus {
  readonly id: LeaseId;
  /** Remaining TTL, in seconds. */
  readonly leftSeconds: number;
  readonly ttlSeconds: number;
  /** Keys attached to the lease. */
  readonly keys: readonly Uint8Array[];
}

/** All leases in the cluster, including those of other clients. */
export interface ClusterLeases {
  list(options?: CallOptions): Promise<readonly LeaseId[]>;
  /** Returns the status of a lease, or undefined if it has expired or was revoked. */
  get(id: LeaseId, options?: CallOptions): Promise<LeaseStatus | undefined>;
  /** Revokes a lease, which deletes its keys. */
  revoke(id: LeaseId, options?: CallOptions): Promise<void>;
}

export interface Users {
  list(options?: CallOptions): Promise<readonly string[]>;
  /** Returns the names of the user's roles. */
  rolesOf(name: string, options?: CallOptions): Promise<readonly string[]>;
  /** Adds a user. A user without a password can only authenticate with a client certificate whose CN is its name. */
  add(name: string, options?: CallOptions & { readonly password?: string | undefined }): Promise<void>;
  setPassword(name: string, password: string, options?: CallOptions): Promise<void>;
  grantRole(name: string, role: string, options?: CallOptions): Promise<void>;
  revokeRole(name: string, role: string, options?: CallOptions): Promise<void>;
  delete(name: string, options?: CallOptions): Promise<void>;
}

export interface Permission {
  readonly access: "read" | "write" | "readwrite";
  /** A key or a key range. Keys that are not valid UTF-8 are returned as bytes. */
  readonly target: Bytes | KeyRange;
}

export interface Roles {
  list(options?: CallOptions): Promise<readonly string[]>;
  permissionsOf(name: string, options?: CallOptions): Promise<readonly Permission[]>;
  add(name: string, options?: CallOptions): Promise<void>;
  grant(name: string, permission: Permission, options?: CallOptions): Promise<void>;
  /** Revokes a permission. `target` must match the target of one of the role's permissions. */
  revoke(name: string, target: Bytes | KeyRange, options?: CallOptions): Promise<void>;
  delete(name: string, options?: CallOptions): Promise<void>;
}

/** Controls whether authentication is enabled. */
export interface Auth {
  isEnabled(options?: CallOptions): Promise<boolean>;
  /** Enables authentication. Requires a user `root` with the role `root`. */
  enable(options?: CallOptions): Promise<void>;
  disable(options?: CallOptions): Promise<void>;
}
