// Findings about a single server. Pure functions.

import { readFile } from "node:fs/promises";
import { examineCertificateExpiry, type Finding } from "../../platform/base/index.ts";
import { readCertificates } from "../../platform/pem/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { estimateQuantile, type Metrics } from "../server-metrics.ts";
import { finding } from "./catalog.ts";

const { AlarmType } = etcdserverpb;

export function examineServer(server: ServerFacts, now: Date): Finding[] {
  const { endpoint, failure, metrics, status, certificateEnd } = server;
  if (status === undefined) {
    // Its user cannot log in without a quorum, but the server is running.
    if (metrics?.get("etcd_server_has_leader") === 0) return [finding("server-no-leader", endpoint)];
    return [finding("server-unreachable", endpoint, { reason: failure ?? null })];
  }
  return [
    ...(status.leader === 0n ? [finding("server-no-leader", endpoint)] : []),
    ...status.errors.map((error) => finding("server-error", endpoint, { message: error })),
    ...examineEncryption(server),
    ...(certificateEnd === undefined ? [] : [examineCertificateExpiry(endpoint, { end: certificateEnd, now })]),
    ...examineSpace(server),
    ...(metrics === undefined ? [finding("metrics-unavailable", endpoint)] : examineMetrics(endpoint, metrics)),
  ];
}

const loopback = /^(?:https?:\/\/)?(?:127\.|localhost\b|\[::1\])|^unixs?:/;

function examineEncryption({ endpoint, isEncrypted }: ServerFacts): Finding[] {
  if (isEncrypted || loopback.test(endpoint)) return [];
  return [finding("connection-unencrypted", endpoint)];
}

/** Default quota of a member (etcd: DefaultQuotaBytes). */
const quotaBytesDefault = 2 * 1024 ** 3;
const fullShareMax = 0.8;
/** Reclaiming less than this is not worth blocking the member for a defragmentation. */
const freeBytesMin = 100 * 1024 ** 2;
const usedShareMin = 0.5;

function examineSpace({ endpoint, metrics, status }: ServerFacts): Finding[] {
  const size = Number(status!.dbSize);
  const used = Number(status!.dbSizeInUse);
  const quota = metrics?.get("etcd_server_quota_backend_bytes") || quotaBytesDefault;
  const sizes = { sizeBytes: size, quotaBytes: quota };
  if (size > quota * fullShareMax) {
    return [finding("database-near-quota", endpoint, sizes)];
  }
  if (used > 0 && size - used > freeBytesMin && used < size * usedShareMin) {
    return [finding("database-fragmented", endpoint, { ...sizes, freeBytes: size - used })];
  }
  return [finding("database-size-ok", endpoint, sizes)];
}

/** The limits that etcd's documentation recommends for the p99. */
const diskLatencies = [
  { metric: "etcd_disk_wal_fsync_duration_seconds", name: "wal-fsync", limitMs: 10 },
  { metric: "etcd_disk_backend_commit_duration_seconds", name: "backend-commit", limitMs: 25 },
] as const;
const openFilesShareMax = 0.8;

function examineMetrics(endpoint: string, metrics: Metrics): Finding[] {
  const findings: Finding[] = [];
  for (const { metric, name, limitMs } of diskLatencies) {
    const seconds = estimateQuantile(metrics, metric, 0.99);
    if (seconds === undefined) continue;
    const p99Ms = seconds * 1_000;
    // Bucket bounds are powers of two in milliseconds, so the first one above the limit still counts as within it.
    if (p99Ms <= limitMs * 2) findings.push(finding(`${name}-ok`, endpoint, { p99Ms }));
    else findings.push(finding(`${name}-slow`, endpoint, { p99Ms: Number.isFinite(p99Ms) ? p99Ms : null, limitMs }));
  }
  const open = metrics.get("process_open_fds");
  const openMax = metrics.get("process_max_fds");
  if (open !== undefined && openMax !== undefined && open > openMax * openFilesShareMax) {
    findings.push(finding("file-descriptors-high", endpoint, { open, limit: openMax }));
  }
  return [...findings, ...examineClientMemory(endpoint, metrics)];
}

/** A server lists its largest clients only while, and shortly after, its memory budget is short. */
function examineClientMemory(endpoint: string, metrics: Metrics): Finding[] {
  const largest = [...metrics].flatMap(([name, bytes]) => {
    const client = /^etcd_client_memory_largest_bytes\{client="(.*)"\}$/.exec(name)?.[1];
    return client === undefined ? [] : [{ client, bytes }];
  });
  if (largest.length === 0) return [];
  largest.sort((a, b) => b.bytes - a.bytes);
  const budgetBytes = metrics.get("etcd_client_memory_budget_bytes") ?? 0;
  const [clients, clientBytes] = [largest.map(({ client }) => client), largest.map(({ bytes }) => bytes)];
  return [finding("client-memory-high", endpoint, { budgetBytes, clients, clientBytes })];
}

// Findings about the client's own settings.

export interface ClientTls {
  /** `--insecure-skip-tls-verify` */
  readonly skipsVerification: boolean;
  /** The client's certificate and CA. */
  readonly certificateFiles: readonly string[];
}

export async function examineSettings(
  { skipsVerification, certificateFiles }: ClientTls,
  now: Date,
): Promise<Finding[]> {
  const about = "etcdctl";
  const findings = skipsVerification ? [finding("tls-verification-disabled", about)] : [];
  for (const file of certificateFiles) {
    const { validTo } = readCertificates({ path: file, setting: about }, await readFile(file))[0]!;
    findings.push(examineCertificateExpiry(about, { file, end: new Date(validTo), now }));
  }
  return findings;
}

// Findings about the members together. Pure functions.

const aboutCluster = "cluster";

export function examineCluster(facts: ClusterFacts): Finding[] {
  return [
    ...examineIdentity(facts),
    ...examineQuorum(facts),
    ...examineMembers(facts),
    ...examineAlarms(facts),
    ...examineVersions(facts),
    ...examineClocks(facts),
  ];
}

function examineQuorum({ members = [], quorumFailure, servers }: ClusterFacts): Finding[] {
  const leaders = new Set(servers.flatMap(({ status }) => status?.leader ?? []));
  if (quorumFailure !== undefined) {
    const failed = servers.filter(({ status }) => status === undefined).map(({ endpoint }) => endpoint);
    const silent = members.filter(
      ({ clientUrls }) => clientUrls.length > 0 && clientUrls.every((url) => failed.includes(url)),
    );
    return [finding("quorum-lost", aboutCluster, { reason: quorumFailure, silent: silent.map(({ name }) => name) })];
  }
  if (leaders.size > 1) {
    return [finding("leader-mismatch", aboutCluster)];
  }
  return [finding("quorum-ok", aboutCluster)];
}

/** More members make writes slower without more safety (etcd's FAQ). */
const votersMax = 7;

function examineMembers({ members, servers }: ClusterFacts): Finding[] {
  if (members === undefined) return [];
  const findings: Finding[] = [];
  const voters = members.filter(({ isLearner }) => !isLearner);
  const tolerated = Math.floor((voters.length - 1) / 2);
  if (voters.length === 1) {
    findings.push(finding("voters-single", aboutCluster));
  } else if (voters.length % 2 === 0) {
    findings.push(finding("voters-even", aboutCluster, { voters: voters.length, tolerated }));
  } else if (voters.length > votersMax) {
    findings.push(
      finding("voters-too-many", aboutCluster, { voters: voters.length, quorum: tolerated + 1, limit: votersMax }),
    );
  } else findings.push(finding("voters-ok", aboutCluster, { voters: voters.length, tolerated }));
  for (const { name, id, peerUrls } of members) {
    if (name !== "") continue;
    findings.push(finding("member-unstarted", aboutCluster, { memberId: id.toString(16), peerUrls }));
  }
  const responding = servers.filter(({ status }) => status !== undefined).length;
  if (responding < members.length && responding === servers.length) {
    findings.push(
      finding("members-not-queried", aboutCluster, { skipped: members.length - responding, members: members.length }),
    );
  }
  return findings;
}

function examineAlarms({ alarms }: ClusterFacts): Finding[] {
  if (alarms === undefined) return [];
  if (alarms.length === 0) return [finding("alarms-none", aboutCluster)];
  return alarms.map(({ memberId, alarm }) =>
    finding(alarm === AlarmType.NOSPACE ? "alarm-nospace" : "alarm-corrupt", aboutCluster, {
      memberId: memberId.toString(16),
    }),
  );
}

/**
 * Detects endpoints of different clusters. This is the worst finding: clients that use them all read and write
 * different data.
 */
function examineIdentity({ servers }: ClusterFacts): Finding[] {
  const endpoints = new Map<string, string[]>();
  for (const { endpoint, status } of servers) {
    const id = status?.header?.clusterId.toString(16);
    if (id !== undefined) endpoints.set(id, [...(endpoints.get(id) ?? []), endpoint]);
  }
  if (endpoints.size <= 1) return [];
  const clusters = [...endpoints].map(([id, those]) => ({ id, endpoints: those }));
  return [finding("cluster-id-mismatch", aboutCluster, { clusters })];
}

function examineVersions({ servers }: ClusterFacts): Finding[] {
  const versions = [...new Set(servers.flatMap(({ status }) => status?.version ?? []))].sort();
  if (versions.length === 0) return [];
  if (versions.length === 1) return [finding("versions-ok", aboutCluster, { version: versions[0]! })];
  // Upstream members work together only up to one minor version apart: a larger difference means that some are
  // appliances.
  return [finding("versions-mixed", aboutCluster, { versions })];
}

/** Clocks are reported in whole seconds, so smaller differences are not visible. */
const clockSkewMsMax = 2_000;

function examineClocks({ servers }: ClusterFacts): Finding[] {
  const reporting = servers.filter(
    (server): server is ServerFacts & { clockAheadMs: number } => server.clockAheadMs !== undefined,
  );
  // Servers that do not respond at all are reported elsewhere.
  const responding = servers.filter(({ status }) => status !== undefined).length;
  if (reporting.length < responding || reporting.length === 0) {
    return [finding("clocks-unknown", aboutCluster)];
  }
  const ahead = reporting.map(({ clockAheadMs }) => clockAheadMs);
  const skewMs = Math.max(...ahead.map(Math.abs), Math.max(...ahead) - Math.min(...ahead));
  if (skewMs <= clockSkewMsMax) return [finding("clocks-ok", aboutCluster)];
  const furthest = reporting.reduce((a, b) => (Math.abs(b.clockAheadMs) > Math.abs(a.clockAheadMs) ? b : a));
  return [finding("clock-skew", aboutCluster, { endpoint: furthest.endpoint, aheadMs: furthest.clockAheadMs })];
}

/** The responses of one server; a field is undefined if its request failed. */
export interface ServerFacts {
  readonly endpoint: string;
  readonly isEncrypted: boolean;
  readonly status: etcdserverpb.StatusResponse | undefined;
  /** Why there is no status. */
  readonly failure: string | undefined;
  readonly metrics: Metrics | undefined;
  /** How far the server's clock is ahead of this machine's. */
  readonly clockAheadMs: number | undefined;
  readonly certificateEnd: Date | undefined;
}

export interface ClusterFacts {
  readonly now: Date;
  /** The endpoints that were queried. */
  readonly servers: readonly ServerFacts[];
  /** Undefined if no member responded. */
  readonly members: readonly etcdserverpb.Member[] | undefined;
  readonly alarms: readonly etcdserverpb.AlarmMember[] | undefined;
  /** The error of a linearizable read; undefined if it succeeded. */
  readonly quorumFailure: string | undefined;
}
