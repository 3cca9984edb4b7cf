// Communication between members, whatever carries it: etcd's rafthttp in production, a simulated network in tests.
import type { MonotonicMs, ProxyContact } from "../../platform/base/index.ts";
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
  /** What the member said when it was last heard from. */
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
  /** undefined if it is unknown before the last chunk */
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
  /** The file, after `prepare`. Each chunk with its memory belongs to the caller. */
  chunks(): AsyncIterable<Buffer>;
  close(): void;
}

/**
 * Queries to one member, over its peer URLs. All reject with an Error that names the member, or with the member's
 * EtcdError.
 */
export interface PeerQueries {
  version(id: bigint): Promise<PeerVersions>;
  /** Renews a lease on the leader; returns its TTL in seconds. */
  renewLease(id: bigint, leaseId: bigint): Promise<bigint>;
  leaseTimeToLive(id: bigint, lease: { readonly leaseId: bigint; readonly keys: boolean }): Promise<PeerLease>;
  /** Asks the leader to promote a learner, for the client with this auth token. */
  promote(id: bigint, learnerId: bigint, token?: string): Promise<void>;
  hashKv(id: bigint, revision: number): Promise<PeerHash>;
}

export interface PeerVersions {
  /** `3.7.4` */
  readonly server: string;
  /** `3.5.0`, or `not_decided` */
  readonly cluster: string;
  /** A member of the appliance, since 3.7, which can be in a cluster of any version since 3.4. */
  readonly isFlexible: boolean;
}

export interface PeerLease {
  /** Seconds left; -1 for an unknown lease. */
  readonly ttl: bigint;
  readonly grantedTtl: bigint;
  /** Latin1. There may be a million keys. */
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
  /** Its backend has failed a checksum. */
  readonly isDamaged: boolean;
  /** It would send its store to the caller. */
  readonly sendsStore: boolean;
  /** Hashes are comparable only if their compact revisions are equal. */
  readonly hash?: { readonly value: number; readonly compactRevision: number } | undefined;
  /** Base64. It includes all entries that the leader had when the query arrived. */
  readonly snapshot?: string | undefined;
}

/** "silent": the member is down or has no quorum. "unsupported": it is upstream etcd, or release 1.0. */
export type DataResponse = DataReport | "repairing" | "silent" | "unsupported";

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
  /**
   * The member's process is gone: its streams broke, and every one of its peer URLs has refused a connection since.
   * Called once, until the member is reached again. Silence, resets and network failures prove nothing, and are not
   * reported.
   */
  gone(id: bigint): void;
  snapshotSent(id: bigint, ok: boolean): void;
  /** Whether the member was removed. Its ID is never reused, and its requests are rejected. */
  isRemoved(id: bigint): boolean;
  /** Another member says that this one was removed from the cluster. */
  removed(): void;
  /** Body of `GET /members`: the member list as JSON. */
  membersJson(): string;
  clusterVersion(): string;
  /** The version that upstream members see when they check whether a downgrade is complete: `3.7.4`. */
  serverVersion(): string;
  /** `unknown` while the cluster has no version. */
  storageVersion(): string;
  renewLease(leaseId: bigint): Promise<bigint>;
  leaseTimeToLive(lease: { readonly leaseId: bigint; readonly keys: boolean }): Promise<PeerLease>;
  /** Returns the member list, as JSON, after the promotion. Without a caller, the request is anonymous. */
  promote(learnerId: bigint, caller?: PeerCaller): Promise<string>;
  hashKv(revision: number): Promise<PeerHash>;
  state(): PeerState;
  /** Absent: not served. */
  reportData?(query: DataQuery, caller: PeerCaller): Promise<DataReport>;
  /** The proxies that have probed this member since its start. */
  listProxies?(): readonly ProxyContact[];
  /** Absent: this member does not share a CA. */
  readonly sharedCa?: SharedCaHandler | undefined;
  /** What the member's data were restored from, as JSON; undefined: they were not. Absent: unknown. */
  restoredFrom?(): Promise<string | undefined>;
  /**
   * For a member that lost its store. undefined: too many copies are open.
   * @throws {EtcdError} if the caller lacks the permission
   */
  copyStore(caller: PeerCaller): StoreCopy | undefined;
  /** Whether the cluster is being downgraded: queried by a member of 3.5 or later that joins. Absent: not served. */
  downgradeEnabled?(): Promise<boolean>;
}

/** A member's response to the periodic probe. */
export interface PeerProbe {
  /** By how much its clock is certainly ahead, whatever part of the round trip each direction took. */
  readonly aheadMs: number;
  /** Values that should be equal on all members, by name. Upstream etcd and release 1.0 report none. */
  readonly traits: Readonly<Record<string, string>>;
}

export interface ProbeListener {
  /** What this member responds to probes. */
  readonly traits: PeerProbe["traits"];
  probed(id: bigint, probe: PeerProbe): void;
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
  /** Whether it presented a certificate that is accepted for members. */
  readonly isMember: boolean;
  /** The auth token of the client on whose behalf it is sent. */
  readonly token: string | undefined;
}

/** A member's copy of the CA of `etcdctl certs`. */
export interface SharedCaHandler {
  /** Empty without a copy. */
  digest(): string;
  /** Merges another member's copy. @returns the response @throws {Error} with the reason to reject it */
  merge(copy: string): Promise<string>;
}

/**
 * What another member stores its data in. An appliance of the same data format receives a snapshot as files; all others
 * receive a bbolt file. A member that has not been heard from counts as upstream.
 */
export type StoreKind = "upstream" | "other-format" | "same-format";
