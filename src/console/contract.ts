// What the console's page and its host agree on. Both import this file.
//
// Paths, relative to the page at `/console/`:
//   ../v3/...                     the API as JSON (docs/reference/json-gateway.md). For long streams use a websocket
//                                 at the same path: browsers open only six other connections to a host.
//   api/host                      GET   ConsoleHost
//   api/health                    GET   ConsoleHealth; it uses no token, so polling keeps no login alive
//   api/proxies                   GET   ConsoleProxies
//   api/leases                    POST  ConsoleLeasesRequest: ConsoleLeases
//   api/members                   GET   ConsoleMembers
//   api/member/<id>/<path>        POST  like ../v3/<path>, but handled by this member: for maintenance/status,
//                                       /defragment, /hashkv, /transfer-leadership (send it to the leader). <id> is
//                                       decimal, as in the JSON of the API.
//   api/doctor                    POST  {}: ConsoleFindings
//   api/certificates              GET   ConsoleCertificates
//   api/backups                   GET   ConsoleBackups
//   api/writers                   POST  ConsoleWritersRequest: ConsoleWriters
//
// Every request of the page, also to ../v3/, has the header `X-Etcd-Console: page`, and `Content-Type:
// application/json` if it has a body. After a login it has `Authorization: <token>` too. Other pages cannot send these
// headers.
//
// The page's CSP forbids inline styles: CodeMirror needs a shadow root, where it uses constructed ones.
//
// An error has a status from 400 on and the body ConsoleError, in the form of the API's errors. 401 with `login:
// "visitor"` means that the visitor must enter etcdctl's password again: reload the page. Times are ISO 8601,
// identifiers and revisions decimal strings.

export type { DoctorParams } from "../admin/doctor/catalog.ts";

export const consoleHeader = "X-Etcd-Console";

/** Names the session of `etcdctl console` in the fragment after a login, and in the query of a websocket. */
export const sessionParameter = "session";

export interface ConsoleError {
  /** gRPC's code. */
  readonly code: number;
  readonly message: string;
  readonly login?: "visitor";
}

/** Queries that a host may not support. */
export type ConsoleQuery = "members" | "proxies" | "doctor" | "certificates" | "backups" | "writers";

export interface ConsoleHost {
  readonly servedBy: "member" | "etcdctl";
  /** Version of the program that serves the page. */
  readonly version: string;
  /** The cluster has users, and calls without a token have no user: the page asks for a name and a password. */
  readonly needsLogin: boolean;
  /** The user for calls without a token, if etcdctl has one. */
  readonly user?: string;
  /** Prefix for equivalent commands, without secrets: `etcdctl --endpoints=10.0.0.1:2379 --cacert=ca.crt`. */
  readonly command: string;
  /**
   * Why each unsupported query is unavailable, or for `writers` the command to run instead. Queries not listed are
   * supported.
   */
  readonly unanswered: Readonly<Partial<Record<ConsoleQuery, string>>>;
}

export interface ConsoleHealth {
  /** In hex. Absent if the cluster does not report it without a login. */
  readonly clusterId?: string | undefined;
  /**
   * A degraded cluster serves, but one of its members does not. An unhealthy one serves reads, but has an alarm or a
   * full disk. An unavailable one has no leader, or no member responds.
   */
  readonly state: "healthy" | "degraded" | "unhealthy" | "unavailable";
}

export interface ConsoleLeasesRequest {
  /** The maximum number of leases, and of queues, in the response. All leases are examined in any case. */
  readonly limit: number;
}

/** Keys, prefixes and values are in base64. */
export interface ConsoleLeases {
  /** By ID. */
  readonly leases: readonly ConsoleLease[];
  readonly leaseCount: number;
  /** By prefix. */
  readonly queues: readonly ConsoleLockQueue[];
  readonly queueCount: number;
}

export interface ConsoleLease {
  readonly id: string;
  readonly grantedSeconds: number;
  readonly secondsLeft: number;
  /** The first few. */
  readonly keys: readonly string[];
  readonly keyCount: number;
}

/** A lock or an election. */
export interface ConsoleLockQueue {
  readonly prefix: string;
  /** The holder, then the first waiters in order. Each has the beginning of its value. */
  readonly entries: readonly { readonly key: string; readonly lease: string; readonly value: string }[];
  readonly entryCount: number;
}

/** As printed by `etcdctl cluster proxies -w json`. */
export interface ConsoleProxies<Time = string> {
  readonly proxies: readonly {
    readonly name: string;
    readonly address: string | null;
    readonly version: string | null;
    readonly hostUser: string | null;
    readonly isConnected: boolean;
    readonly lastContact: Time | null;
    readonly certificateEnd: Time | null;
  }[];
  /** The members that could not be asked for their proxies. */
  readonly unreported: readonly string[];
}

export interface ConsoleMembers {
  /** Absent if no leader is known. */
  readonly leaderId?: string;
  readonly members: readonly ConsoleMember[];
  /** The alarms that any member reports. */
  readonly alarms: readonly ConsoleAlarm[];
  /** Whether the caller has the role root, or authentication is disabled. */
  readonly mayAdminister: boolean;
  /**
   * In a member's console, api/member/<id>/ works only for this ID. Behind a proxy, it can change at any time. It is
   * absent in etcdctl, which calls every member.
   */
  readonly servingId?: string;
}

export interface ConsoleAlarm {
  /** "0" for the whole cluster. */
  readonly memberId: string;
  readonly name: "NOSPACE" | "CORRUPT";
}

export interface ConsoleMember {
  readonly id: string;
  /** Empty until the member has started once. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  /** Absent if the member could not be queried. */
  readonly status?: ConsoleMemberStatus;
  /** Why the query has failed. */
  readonly failure?: string;
  /** Why it was not queried: its client URLs would expose the credentials, or they lead to another server. */
  readonly unqueried?: "unprotected" | "foreign";
  /** Absent if its metrics cannot be read. */
  readonly counters?: ConsoleCounters;
}

/** Upper bounds in seconds, ascending and null for infinity, each with the count of observations up to it. */
export type ConsoleHistogram = readonly (readonly [bound: number | null, count: number])[];

/** Totals since the member's start. */
export interface ConsoleCounters {
  /** The time at which the counters were read, on the host's clock. */
  readonly atMs: number;
  /** The release of the appliance that has counted them; absent for upstream etcd. */
  readonly release?: string;
  /** Completed gRPC and JSON calls. */
  readonly requests: number;
  readonly latency: ConsoleHistogram;
  readonly walFsync: ConsoleHistogram;
}

export interface ConsoleMemberStatus {
  readonly isLeader: boolean;
  readonly version: string;
  /** The member's latest revision. */
  readonly revision: string;
  readonly raftTerm: string;
  readonly raftIndex: string;
  /** Entries behind the member that is furthest ahead, as far as it can be known. */
  readonly lagEntries?: number;
  readonly storeBytes: number;
  readonly storeBytesInUse: number;
  /** The backend quota. It is absent if the member's status has none, as before etcd 3.6. */
  readonly quotaBytes?: number;
  /** What the member itself reports as wrong, other than alarms. */
  readonly errors: readonly string[];
}

export interface ConsoleFindings {
  /** The findings, most severe first. */
  readonly findings: readonly ConsoleFinding[];
  /** False if the caller may not see the backups. */
  readonly hasCheckedBackups: boolean;
}

/** A finding of `etcdctl doctor`. */
export interface ConsoleFinding {
  readonly severity: "fine" | "note" | "warning" | "problem";
  /** An endpoint, or a word such as "cluster". */
  readonly about: string;
  /** The name of the member at that endpoint. */
  readonly member?: string;
  readonly text: string;
  /** What to do. */
  readonly remedy?: string;
  /** A key of `DoctorParams`, unless the finding comes from another release. */
  readonly code?: string;
  readonly params?: Readonly<Record<string, unknown>>;
}

export interface ConsoleCertificates {
  readonly certificates: readonly ConsoleCertificate[];
  /** What could not be read, and why. */
  readonly failures: readonly string[];
}

export interface ConsoleCertificate {
  /** The certificate's holder: an endpoint or a member's name, or a name from etcdctl's CA. */
  readonly holder: string;
  readonly kind: "server" | "peer" | "client" | "authority" | "member" | "proxy";
  /** Names and addresses for which it is valid. */
  readonly hosts: readonly string[];
  readonly end: string;
  /** Whole days; negative after expiry. */
  readonly daysLeft: number;
  readonly isRevoked: boolean;
}

export interface ConsoleBackups {
  /** Where the backups are stored. */
  readonly place: string;
  /** The flag or variable that selects the place. */
  readonly setting: string;
  /** The newest backups, newest first. */
  readonly backups: readonly ConsoleBackup[];
  /** The number of all backups. */
  readonly count: number;
}

export interface ConsoleBackup {
  readonly name: string;
  readonly takenAt: string;
  readonly bytes: number;
  /**
   * A verified backup has passed its test restore, has the hash of a majority, and is still complete. An unconfirmed
   * one lacks that majority, and a foreign one was made by another tool.
   */
  readonly verification: "verified" | "unconfirmed" | "foreign" | "damaged" | "unreadable";
  /** Absent if the name does not include it. */
  readonly revision?: string;
}

/** Asks who made these changes. A request may list at most 1,000. */
export interface ConsoleWritersRequest {
  readonly changes: readonly { readonly revision: string; readonly type: "PUT" | "DELETE" }[];
}

export interface ConsoleWriters {
  /** Maps each revision to its writer. Revisions that no audit log mentions are absent. */
  readonly writers: Readonly<Record<string, ConsoleWriter>>;
  /** The audit logs that could not be read, each with the system's error code. */
  readonly unreadable: readonly { readonly file: string; readonly code: string }[];
}

interface ConsoleWriter {
  readonly user?: string;
  /** The name in the client's certificate. */
  readonly certificate?: string;
  /** The client's address. */
  readonly remote: string;
  readonly time: string;
}
