// Communication between members, whatever carries it: etcd's rafthttp in production, a simulated network in tests.
import type { MonotonicMs, ProxyContact, TlsReport } from "../../platform/base/index.ts";
import type { Message, ReceivedMessage } from "../../raft/index.ts";

/** Sends to the other members. Nothing here throws or waits: what cannot be delivered is dropped and reported. */
export interface PeerTransport {
  /** Sends raft messages, in order for each receiver; those with a snapshot need `sendSnapshot`. */
  send(messages: readonly Message[]): void;
  /** Streams a snapshot. In every case its end is reported to `PeerHandler.snapshotSent`, and `body` closed. */
  sendSnapshot(message: Message, body: SnapshotBody): void;
  /** Starts to communicate with a member or, if it is known, changes its URLs. */
  setMember(id: bigint, peerUrls: readonly string[]): void;
  removeMember(id: bigint): void;
  /** Since when the member has been reachable without interruption; undefined while it is not. */
  activeSinceMs(id: bigint): MonotonicMs | undefined;
  /** Why the member cannot be reached, if that is known. */
  findFailure?(id: bigint): string | undefined;
  /** Returns the kind of store that the member announced when it was last heard from. */
  findStoreKind(id: bigint): StoreKind;
  readonly queries: PeerQueries;
  stop(): Promise<void>;
}

/**
 * Form of a store on the wire: a bbolt file, which every member accepts, or the files of the appliance's own database.
 */
export type SnapshotFormat = "bolt" | "files";

/** The store at a point in time. */
export interface SnapshotBody {
  readonly format: SnapshotFormat;
  /** The total size, or undefined if it is not known in advance. */
  readonly sizeBytes: number | undefined;
  /** Can be read once. A chunk is overwritten when the next one is requested. Rejects if the store cannot be read. */
  chunks(): AsyncIterable<Buffer>;
  close(): void;
}

/** A store being received. */
export interface ReceivedSnapshotBody {
  readonly format: SnapshotFormat;
  /** The reader owns the chunks. */
  readonly chunks: AsyncIterable<Buffer>;
}

/** This member's store at a point in time, as a bbolt file. The caller must close it in any case. */
export interface StoreCopy {
  /** Resolves with the size in bytes. */
  prepare(): Promise<number>;
  /** Streams the file after `prepare`. The caller owns each chunk and its memory. */
  chunks(): AsyncIterable<Buffer>;
  close(): void;
}

/** A renewed lease's TTL in seconds, 0 if it does not exist, or undefined if it needs a request of its own. */
export type BatchedTtl = bigint | undefined;

/**
 * Queries to one member, over its peer URLs. All reject with an Error that names the member, or with the member's
 * EtcdError.
 */
export interface PeerQueries {
  version(id: bigint): Promise<PeerVersions>;
  /** Renews a lease on the leader; returns its TTL in seconds. */
  renewLease(id: bigint, leaseId: bigint, signal?: AbortSignal): Promise<bigint>;
  /** Returns undefined if the leader runs upstream etcd. */
  renewLeases(id: bigint, leaseIds: readonly bigint[], signal?: AbortSignal): Promise<BatchedTtl[] | undefined>;
  leaseTimeToLive(
    id: bigint,
    lease: { readonly leaseId: bigint; readonly keys: boolean },
    signal?: AbortSignal,
  ): Promise<PeerLease>;
  /** Asks the leader to promote a learner, for the client with this auth token. */
  promote(id: bigint, learnerId: bigint, token?: string): Promise<void>;
  hashKv(id: bigint, revision: number): Promise<PeerHash>;
  /** Rejects or returns undefined unless the member has a NOSPACE alarm and lets the leader disarm it. */
  quota?(id: bigint): Promise<QuotaReport | undefined>;
}

/** A member's view of a NOSPACE alarm. */
export interface QuotaReport {
  /** Whether its database is well below its own quota. */
  readonly hasRoom: boolean;
  /** Whether it has raised its alarm because its database was full. */
  readonly ownsAlarm: boolean;
}

export interface PeerVersions {
  /** The member's etcd version, such as `3.7.4`. */
  readonly server: string;
  /** The cluster version, such as `3.5.0`, or `not_decided`. */
  readonly cluster: string;
  /** True for an appliance member, which can run in a cluster of any version from 3.4 on. */
  readonly isFlexible: boolean;
}

export interface PeerLease {
  /** Seconds left; -1 for an unknown lease. */
  readonly ttl: bigint;
  readonly grantedTtl: bigint;
  /** The attached keys as Latin-1 strings. There may be a million of them. */
  readonly keys: readonly string[];
}

export interface PeerHash {
  readonly hash: number;
  readonly compactRevision: number;
  /** The member's current revision. */
  readonly revision: number;
}

export interface DataQuery {
  /** Requests the hash of the keys at this revision. */
  readonly hashRevision?: number;
  /** Requests a raft snapshot, if the member leads. */
  readonly withSnapshot?: boolean;
}

/** What a member with a quorum reports to one that checks or repairs its own data. Identifiers are hex. */
export interface DataReport {
  readonly memberId: string;
  readonly clusterId: string;
  readonly term: number;
  readonly revision: number;
  readonly compactRevision: number;
  /** The member list as JSON. */
  readonly members: string;
  /** Whether the member's backend has failed a checksum. */
  readonly isDamaged: boolean;
  /** Hashes are comparable only if their compact revisions are equal. */
  readonly hash?: { readonly value: number; readonly compactRevision: number } | undefined;
  /** A raft snapshot in Base64. It covers all entries that the leader had when the query arrived. */
  readonly snapshot?: string | undefined;
}

/** "silent" means that the member is down or has no quorum, and "unsupported" that it runs upstream etcd. */
export type DataResponse = DataReport | "repairing" | "silent" | "unsupported";

export interface EntryPosition {
  readonly index: number;
  readonly term: number;
}

/** What a member has, which it reports without a quorum, and also while its start waits for a repair. */
export interface DataPosition {
  readonly memberId: string;
  /** Absent if the ID was lost with the WAL. */
  readonly clusterId?: string | undefined;
  /** The sorted IDs of the voters, separated by commas. Absent while the log has an unfinished membership change. */
  readonly voters?: string | undefined;
  readonly role: "leader" | "running" | "waiting";
  readonly term: number;
  readonly last: EntryPosition;
  readonly commit: EntryPosition;
  /** Whether its log has every entry that it has acknowledged and that may be committed. */
  readonly hasAllEntries: boolean;
  /** Whether its backend is intact, or can be rebuilt from its own WAL. */
  readonly hasBackend: boolean;
  /** The backend that it can send now. */
  readonly store?: { readonly index: number; readonly bytes: number } | undefined;
  /** An operator has accepted the loss of the entries after these indexes, for the start of this process. */
  readonly acceptedIndexes: readonly number[];
  /** Whether it can raise the revision after such a loss. Releases up to 1.4 cannot. */
  readonly canRaise?: boolean;
}

/** "unsupported" means that the member runs upstream etcd. */
export type PositionResponse = DataPosition | "silent" | "unsupported";

/** A member's state, available even without a quorum. Identifiers are hex. */
interface PeerState {
  readonly member: string;
  /** "0" if no leader is known. */
  readonly leader: string;
  /**
   * Term and index of the last log entry. The member with the higher term, then the higher index, is more up to date.
   */
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly revision: number;
  readonly quota?: QuotaReport;
}

/**
 * The log position in a member's last vote request. This is the only way to learn the position of an upstream member
 * that has no quorum.
 */
export interface PeerCandidate {
  readonly member: string;
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** Age of the vote request. The member may have had a leader since. */
  readonly agoMs: number;
}

/** Handles requests from other members. */
export interface PeerHandler {
  /** A message for this member; its cluster and sender have been checked. */
  receive(message: ReceivedMessage): void;
  /**
   * A snapshot for this member. Resolves once the body is safe on disk and the message was accepted; rejects, with
   * nothing changed, if it could not be read to its end or stored.
   */
  receiveSnapshot(message: ReceivedMessage, body: ReceivedSnapshotBody): Promise<void>;
  /** Messages to the member were dropped. */
  unreachable(id: bigint): void;
  /** A connection to the member failed, so the proposals that were sent to it may not have arrived. */
  interrupted(id: bigint): void;
  /**
   * The member's process is gone: its streams broke, and every one of its peer URLs has refused a connection since.
   * Called once, until a stream opens again in either direction. Silence, resets and network failures prove nothing,
   * and are not reported.
   */
  gone(id: bigint): void;
  snapshotSent(id: bigint, ok: boolean): void;
  /** Whether the member was removed. Its ID is never reused, and its requests are rejected. */
  isRemoved(id: bigint): boolean;
  /** Called when a peer reports that the local member was removed from the cluster. */
  removed(): void;
  /** Body of `GET /members`: the member list as JSON. */
  membersJson(): string;
  clusterVersion(): string;
  /** The version that upstream members see when they check whether a downgrade is complete: `3.7.4`. */
  serverVersion(): string;
  /** `unknown` while the cluster has no version. */
  storageVersion(): string;
  renewLease(leaseId: bigint): Promise<bigint>;
  /** If the method is absent, the endpoint responds with 404. */
  renewLeases?(leaseIds: readonly bigint[]): Promise<BatchedTtl[]>;
  leaseTimeToLive(lease: { readonly leaseId: bigint; readonly keys: boolean }): Promise<PeerLease>;
  /** Returns the member list, as JSON, after the promotion. Without a caller, the request is anonymous. */
  promote(learnerId: bigint, caller?: PeerCaller): Promise<string>;
  hashKv(revision: number): Promise<PeerHash>;
  state(): PeerState;
  /** Reports on this member's data. If the method is absent, the endpoint responds with 404. */
  reportData?(query: DataQuery): Promise<DataReport>;
  reportPosition?(): DataPosition;
  /** The proxies that have probed this member since its start. */
  listProxies?(): readonly ProxyContact[];
  reportTls?(): Promise<TlsReport>;
  /** This handler is absent if the member does not share a CA. */
  readonly sharedCa?: SharedCaHandler | undefined;
  /** Describes, as JSON, what the member's data was restored from. Resolves to undefined if it was not restored. */
  restoredFrom?(): Promise<string | undefined>;
  /** Opens a copy of the store for a member that has lost its own. Returns undefined if too many copies are open. */
  copyStore(): StoreCopy | undefined;
  /** Whether clients of the v3 or the v2 API need a user. */
  isAuthEnabled(): boolean;
  /**
   * Whether the cluster is being downgraded. A joining member of 3.5 or later queries this. If the method is absent,
   * the endpoint responds with 404.
   */
  downgradeEnabled?(): Promise<boolean>;
}

/** A member's response to the periodic probe. */
export interface PeerProbe {
  /**
   * How far the member's clock is ahead, or behind if negative. Only the part of the offset that the round-trip time
   * cannot explain is counted.
   */
  readonly aheadMs: number;
  /** Values that should be equal on all members, by name. Upstream etcd reports none. */
  readonly traits: Readonly<Record<string, string>>;
}

export interface ProbeListener {
  /** The traits that this member reports in its responses to probes. */
  readonly traits: PeerProbe["traits"];
  probed(id: bigint, probe: PeerProbe): void;
  /** Reports whether a member is connected, although one of its peer URLs repeatedly fails new connections. */
  redialed(id: bigint, hasDeadUrl: boolean): void;
  /** Called every few seconds while a second process with the member's ID sends requests from `address`. */
  cloned(id: bigint, address: string): void;
}

/** Counts the traffic between members. IDs are hex; sizes are bytes. */
export interface PeerMetrics {
  sentBytes(to: string, bytes: number): void;
  /** Includes heartbeats of the links. */
  receivedBytes(from: string, bytes: number): void;
  sendFailed(to: string): void;
  /** `from`: a member's ID, or an address if the member is unknown. */
  receiveFailed(from: string): void;
  known(remote: string, isKnown: boolean): void;
  /** The member became reachable or unreachable. */
  active(remote: string, isActive: boolean): void;
  roundTrip(to: string, seconds: number): void;
  snapshotSendBegan(to: string): void;
  snapshotSendEnded(to: string, result: { readonly ok: boolean; readonly seconds: number }): void;
  snapshotReceiveBegan(from: string): void;
  snapshotReceiveEnded(from: string, result: { readonly ok: boolean; readonly seconds: number }): void;
}

export const noPeerMetrics: PeerMetrics = {
  sentBytes() {},
  receivedBytes() {},
  sendFailed() {},
  receiveFailed() {},
  known() {},
  active() {},
  roundTrip() {},
  snapshotSendBegan() {},
  snapshotSendEnded() {},
  snapshotReceiveBegan() {},
  snapshotReceiveEnded() {},
};

/** What the sender of a request to the peer port has proven. Its headers, such as the member ID, prove nothing. */
export interface PeerCaller {
  /** Whether it presented a member's certificate. */
  readonly isMember: boolean;
  /** The auth token of the client on whose behalf it is sent. */
  readonly token: string | undefined;
}

/** A member's copy of the CA of `etcdctl certs`. */
export interface SharedCaHandler {
  /** Returns the digest of this member's copy, or an empty string if it has none. */
  digest(): string;
  /** Merges another member's copy. @returns the response @throws {Error} with the reason to reject it */
  merge(copy: string): Promise<void>;
}

/**
 * What another member stores its data in. An appliance of the same data format receives a snapshot as files; all others
 * receive a bbolt file. A member that has not been heard from counts as upstream.
 */
export type StoreKind = "upstream" | "other-format" | "same-format";
