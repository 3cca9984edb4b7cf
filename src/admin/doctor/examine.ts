// Findings about a single server. Pure functions.

import { readFile } from "node:fs/promises";
import { examineCertificateExpiry, type Finding, isDataProblem } from "../../platform/base/index.ts";
import { readCertificates } from "../../platform/pem/index.ts";
import { needsLogin } from "../observe/members.ts";
import { estimateQuantile, type Metrics } from "../server-metrics.ts";
import { finding } from "./catalog.ts";
import {
  type ClusterFacts,
  hasCondition,
  hasLeader,
  hasQuorum,
  isMember,
  isRunning,
  type ServerFacts,
} from "./facts.ts";

export function examineServer(server: ServerFacts, cluster: ClusterFacts): Finding[] {
  const { endpoint, failure = null, silence = null, metrics, status } = server;
  if (!isRunning(server)) return [finding("server-unreachable", endpoint, { reason: failure, cause: silence })];
  const conditions = [...examineLeader(server, cluster), ...selectConditions(server, cluster)];
  if (status === undefined && !needsLogin(server.failure)) {
    if (conditions.some(({ severity }) => severity === "problem")) return conditions;
    return [finding("server-error", endpoint, { message: `runs, but returns no status: ${failure}` }), ...conditions];
  }
  const measured =
    metrics === undefined ? [finding("metrics-unavailable", endpoint)] : examineMetrics(endpoint, metrics);
  return [
    ...conditions,
    ...(server.allowsAnyOrigin ? [finding("cors-allows-all", endpoint)] : []),
    ...(status === undefined ? [finding("login-required", endpoint)] : examineErrors(server, cluster)),
    ...examineEncryption(server),
    ...(server.setup?.isOpen ? [finding("access-unrestricted", endpoint)] : []),
    ...examineCertificate(server, cluster.now),
    ...(status === undefined ? [] : examineSpace(server)),
    // The p99 covers the whole uptime and reacts slowly, so the server's own report of a slow disk overrides it.
    ...measured.filter(({ code }) => code !== "wal-fsync-ok" || !hasCondition(server, "disk-slow")),
  ];
}

function examineLeader(server: ServerFacts, cluster: ClusterFacts): Finding[] {
  const isOutOfService = server.status === undefined && server.conditions.some(isDataProblem);
  // If the read succeeded, the election that was running when the status was taken has finished.
  if (hasLeader(server) !== false || server.readFailure === undefined || server.isProxy || isOutOfService) return [];
  // A member with a full disk cannot persist a new term. That explains the missing leader without a network fault.
  if (hasCondition(server, "disk-full")) return [];
  return [finding("server-no-leader", server.endpoint, { isIsolated: hasQuorum(cluster) })];
}

/** Returns the conditions that the server reports, except those covered by doctor's own cluster-wide findings. */
function selectConditions({ conditions }: ServerFacts, { alarms, members = [], servers }: ClusterFacts): Finding[] {
  const faulty = members
    .filter((member) => servers.some((server) => isMember(server, member) && hasLeader(server) !== true))
    .map(({ name }) => name);
  return conditions.filter(({ code, params }) => {
    if (code === "peers-unreachable") return (params!.peers as string[]).some((name) => !faulty.includes(name));
    return code?.startsWith("alarm-") ? alarms === undefined : code !== "server-no-leader";
  });
}

/** Reports the errors in the server's status and its failed read, unless another finding explains them. */
function examineErrors(server: ServerFacts, cluster: ClusterFacts): Finding[] {
  const { endpoint, status, conditions, readFailure } = server;
  const areAlarmsKnown =
    cluster.alarms !== undefined || conditions.some(({ code }) => /^alarm-|^disk-full/.test(code!));
  const messages = status!.errors.filter(
    (error) => !error.endsWith("no leader") && !(areAlarmsKnown && error.includes("alarm:")),
  );
  const isExplained =
    status!.isLearner || status!.leader === 0n || conditions.some(({ severity }) => severity === "problem");
  if (readFailure !== undefined && hasQuorum(cluster) && !isExplained) {
    messages.push(`a linearizable read fails, although the cluster has a quorum: ${readFailure}`);
  }
  return messages.map((message) => finding("server-error", endpoint, { message }));
}

function examineCertificate({ endpoint, certificateEnd: end, conditions }: ServerFacts, now: Date): Finding[] {
  const isReported = conditions.some(({ params }) => params?.setting === "--cert-file");
  return end === undefined || isReported ? [] : [examineCertificateExpiry(endpoint, { end, now })];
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
  const quota = metrics?.get("etcd_server_quota_backend_bytes") || Number(status!.dbSizeQuota) || quotaBytesDefault;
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
const cpuWaitPercentMax = 25;

function examineMetrics(endpoint: string, metrics: Metrics): Finding[] {
  const findings: Finding[] = [];
  const waitPercent = Math.round(100 * (metrics.get("etcd_server_cpu_wait_ratio") ?? 0));
  const starved = waitPercent > cpuWaitPercentMax && { isCpuStarved: true };
  for (const { metric, name, limitMs } of diskLatencies) {
    const seconds = estimateQuantile(metrics, metric, 0.99);
    if (seconds === undefined) continue;
    const p99Ms = seconds * 1_000;
    // Bucket bounds are powers of two in milliseconds, so the first one above the limit still counts as within it.
    if (p99Ms <= limitMs * 2) findings.push(finding(`${name}-ok`, endpoint, { p99Ms }));
    else
      findings.push(
        finding(`${name}-slow`, endpoint, { p99Ms: Number.isFinite(p99Ms) ? p99Ms : null, limitMs, ...starved }),
      );
  }
  const open = metrics.get("process_open_fds");
  const openMax = metrics.get("process_max_fds");
  if (open !== undefined && openMax !== undefined && open > openMax * openFilesShareMax) {
    findings.push(finding("file-descriptors-high", endpoint, { open, limit: openMax }));
  }
  if (starved) findings.push(finding("cpu-wait-high", endpoint, { waitPercent }));
  return [...findings, ...examineClientMemory(endpoint, metrics)];
}

/** A server exports its largest clients only while its memory budget is running low, and shortly afterwards. */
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
  /** Whether `--insecure-skip-tls-verify` is set. */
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
    const { validTo, ca: isCa } = readCertificates({ path: file, setting: about }, await readFile(file))[0]!;
    findings.push(examineCertificateExpiry(about, { file, end: new Date(validTo), now, isCa }));
  }
  return findings;
}
