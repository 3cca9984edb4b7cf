// Findings about a single server. Pure functions.

import { X509Certificate } from "node:crypto";
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { examineEnd, type Finding, fine, found, humanBytes } from "../../platform/base/index.ts";
import type { FlagValues } from "../../platform/cli/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { backupDirectoryDefault } from "../backup/settings.ts";
import { type Metrics, quantileOf } from "../server-metrics.ts";

const { AlarmType } = etcdserverpb;

export function examineServer(server: ServerFacts, now: Date): Finding[] {
  const { endpoint, failure, metrics, status, certificateEnd } = server;
  if (status === undefined) {
    return [
      found("problem", endpoint, {
        text: `does not answer: ${failure ?? "unknown reason"}`,
        remedy: "see whether it runs (systemctl status etcd) and whether the address and certificates are right",
      }),
    ];
  }
  return [
    ...(status.leader === 0n ? [withoutLeader(endpoint)] : []),
    ...status.errors.map((error) => found("problem", endpoint, { text: error, remedy: "see the server's log" })),
    ...examineEncryption(server),
    ...(certificateEnd === undefined
      ? []
      : [examineEnd(endpoint, { what: "its certificate", end: certificateEnd, now })]),
    ...examineSpace(server),
    ...(metrics === undefined ? [unmeasured(endpoint)] : examineMetrics(endpoint, metrics)),
  ];
}

function withoutLeader(endpoint: string): Finding {
  return found("problem", endpoint, {
    text: "knows no leader",
    remedy: "check the network between the members, and whether more than half of them run",
  });
}

function unmeasured(endpoint: string): Finding {
  return found("note", endpoint, {
    text: "its metrics cannot be read at the client address: disk, quota and open files are unknown",
    remedy: "see --listen-metrics-urls of the server",
  });
}

const loopback = /^(?:https?:\/\/)?(?:127\.|localhost\b|\[::1\])|^unixs?:/;

function examineEncryption({ endpoint, isEncrypted }: ServerFacts): Finding[] {
  if (isEncrypted || loopback.test(endpoint)) return [];
  return [
    found("warning", endpoint, {
      text: "everything goes over the network in the clear, passwords too",
      remedy: "give the servers certificates (--cert-file, --key-file) and clients --cacert",
    }),
  ];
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
  const sizes = `${humanBytes(size)} of ${humanBytes(quota)}`;
  if (size > quota * fullShareMax) {
    return [
      found("warning", endpoint, {
        text: `its store has ${sizes}`,
        remedy: `etcdctl compaction <revision> and etcdctl defrag, --auto-compaction-retention, or a larger --quota-backend-bytes; etcdctl du shows where the bytes are`,
      }),
    ];
  }
  if (used > 0 && size - used > freeBytesMin && used < size * usedShareMin) {
    return [
      found("note", endpoint, {
        text: `its store has ${sizes}, of which ${humanBytes(size - used)} are free inside`,
        remedy: "etcdctl defrag, one member after the other, gives them back",
      }),
    ];
  }
  return [fine(endpoint, `its store has ${sizes}`)];
}

/** In seconds, the limits that etcd's documentation recommends for the 99th percentile. */
const disks = [
  { metric: "etcd_disk_wal_fsync_duration_seconds", what: "syncing the log", secondsMax: 0.01 },
  { metric: "etcd_disk_backend_commit_duration_seconds", what: "committing the store", secondsMax: 0.025 },
] as const;
const openFilesShareMax = 0.8;

function examineMetrics(endpoint: string, metrics: Metrics): Finding[] {
  const findings: Finding[] = [];
  for (const { metric, what, secondsMax } of disks) {
    const seconds = quantileOf(metrics, metric, 0.99);
    if (seconds === undefined) continue;
    // Bounds of the buckets are powers of two of a millisecond: the next one above the limit still counts as within it.
    if (seconds <= secondsMax * 2) {
      findings.push(fine(endpoint, `${what} takes up to ${shownMs(seconds)} (99 of 100)`));
      continue;
    }
    findings.push(
      found("warning", endpoint, {
        text: `${what} takes up to ${shownMs(seconds)} (99 of 100); ${secondsMax * 1_000} ms are advised`,
        remedy: "use a faster disk (SSD), for etcd alone; a slow one costs leaders and every write",
      }),
    );
  }
  const open = metrics.get("process_open_fds");
  const openMax = metrics.get("process_max_fds");
  if (open !== undefined && openMax !== undefined && open > openMax * openFilesShareMax) {
    findings.push(
      found("warning", endpoint, {
        text: `${open} of ${openMax} files and connections are open`,
        remedy: "raise the limit (LimitNOFILE= of the unit), or find who opens so many connections",
      }),
    );
  }
  return findings;
}

function shownMs(seconds: number): string {
  return Number.isFinite(seconds) ? `${seconds * 1_000} ms` : "more than can be measured";
}

// Findings about etcdctl's own settings, and the backups on this machine.

export async function examineSettings(flags: FlagValues, now: Date): Promise<Finding[]> {
  const about = "etcdctl";
  const findings: Finding[] = [];
  if (flags.bool("insecure-skip-tls-verify")) {
    findings.push(
      found("warning", about, {
        text: "takes any certificate (--insecure-skip-tls-verify): it may talk to anybody",
        remedy: "use --cacert",
      }),
    );
  }
  for (const name of ["cert", "cacert"]) {
    const file = flags.text(name);
    if (file === "") continue;
    const { validTo } = new X509Certificate(await readFile(file));
    findings.push(examineEnd(about, { what: `the certificate ${file}`, end: new Date(validTo), now }));
  }
  return findings;
}

const hourMs = 3_600 * 1_000;
const ageHoursMax = 24;

const aboutBackups = "backups";
const remedy =
  "systemctl enable --now etcd-backup.timer, or etcdctl snapshot save FILE, every day and after every change of members";

/**
 * @param path a file, or a directory whose newest file counts; empty: the service's directory, if it exists on this
 * machine
 */
export async function examineBackups(
  path: string,
  now: Date,
  { ofService = backupDirectoryDefault, setting = "--backup PATH" } = {},
): Promise<Finding> {
  try {
    if (path !== "" || (await isThere(ofService))) return await examineAge(path || ofService, now);
  } catch (error) {
    const { message } = error as Error;
    const text = `their age is unknown: ${message}`;
    return found("note", aboutBackups, { text, remedy: `run doctor as root, or name another place: ${setting}` });
  }
  return found("note", aboutBackups, {
    text: "their age is unknown",
    remedy: `name the file or the directory: ${setting}; for one a day: systemctl enable --now etcd-backup.timer`,
  });
}

async function examineAge(path: string, now: Date): Promise<Finding> {
  const newest = await newestFile(path);
  if (newest === undefined) {
    return found("problem", aboutBackups, { text: `there is no snapshot file at ${path}`, remedy });
  }
  const hours = Math.floor((now.getTime() - newest.writtenAt.getTime()) / hourMs);
  const text = `the newest, ${newest.path}, is ${hours} hours old`;
  return hours > ageHoursMax ? found("warning", aboutBackups, { text, remedy }) : fine(aboutBackups, text);
}

/** @throws the system's error, if access is denied */
async function isThere(path: string): Promise<boolean> {
  return (await factsOf(path)) !== undefined;
}

async function factsOf(path: string) {
  return stat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
    throw error;
  });
}

interface FoundFile {
  readonly path: string;
  readonly writtenAt: Date;
}

async function newestFile(path: string): Promise<FoundFile | undefined> {
  const facts = await factsOf(path);
  if (facts === undefined) return undefined;
  if (!facts.isDirectory()) return { path, writtenAt: facts.mtime };
  const files: FoundFile[] = [];
  for (const entry of await readdir(path, { withFileTypes: true })) {
    // Dot files are locks. A .part file is incomplete or left by a failed save.
    if (!entry.isFile() || /^\.|\.part$/.test(entry.name)) continue;
    const file = join(path, entry.name);
    files.push({ path: file, writtenAt: (await stat(file)).mtime });
  }
  return files.sort((a, b) => b.writtenAt.getTime() - a.writtenAt.getTime())[0];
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

function examineQuorum({ quorumFailure, servers }: ClusterFacts): Finding[] {
  const leaders = new Set(servers.flatMap(({ status }) => status?.leader ?? []));
  if (quorumFailure !== undefined) {
    return [
      found("problem", aboutCluster, {
        text: `no quorum answers: ${quorumFailure}`,
        remedy:
          "start members until more than half of them run; if they are lost for good, restore a snapshot (etcdutl snapshot restore)",
      }),
    ];
  }
  if (leaders.size > 1) {
    return [
      found("warning", aboutCluster, {
        text: "members name different leaders",
        remedy: "run doctor again; if this persists, check the network between the members",
      }),
    ];
  }
  return [fine(aboutCluster, "a quorum answers, and all that were asked follow one leader")];
}

/** More members make writes slower without more safety (etcd's FAQ). */
const votersMax = 7;

function examineMembers({ members, servers }: ClusterFacts): Finding[] {
  if (members === undefined) return [];
  const findings: Finding[] = [];
  const voters = members.filter(({ isLearner }) => !isLearner);
  const spare = Math.floor((voters.length - 1) / 2);
  if (voters.length === 1) {
    findings.push(
      found("note", aboutCluster, {
        text: "only one member: if it fails, the cluster is unavailable",
        remedy: "for a cluster that survives a failure, add two members (etcdctl member add)",
      }),
    );
  } else if (voters.length % 2 === 0) {
    findings.push(
      found("warning", aboutCluster, {
        text: `${voters.length} voting members survive the failure of ${spare}, as ${voters.length - 1} would`,
        remedy: "add or remove one member",
      }),
    );
  } else if (voters.length > votersMax) {
    findings.push(
      found("warning", aboutCluster, {
        text: `${voters.length} voting members: every write waits for ${spare + 1} of them`,
        remedy: `remove members until there are ${votersMax} or fewer`,
      }),
    );
  } else findings.push(fine(aboutCluster, `${voters.length} voting members survive the failure of ${spare}`));
  for (const { name, id, peerUrls } of members) {
    if (name !== "") continue;
    const hex = id.toString(16);
    findings.push(
      found("warning", aboutCluster, {
        text: `member ${hex} (${peerUrls.join(", ")}) was added and never started`,
        remedy: `start it, or remove it: etcdctl member remove ${hex}`,
      }),
    );
  }
  const answering = servers.filter(({ status }) => status !== undefined).length;
  if (answering < members.length && answering === servers.length) {
    findings.push(
      found("note", aboutCluster, {
        text: `${members.length - answering} of ${members.length} members were not asked`,
        remedy: "name all endpoints, or use --cluster",
      }),
    );
  }
  return findings;
}

function examineAlarms({ alarms }: ClusterFacts): Finding[] {
  if (alarms === undefined) return [];
  if (alarms.length === 0) return [fine(aboutCluster, "no alarm is raised")];
  return alarms.map(({ memberId, alarm }) => {
    const who = `member ${memberId.toString(16)}`;
    return alarm === AlarmType.NOSPACE
      ? found("problem", aboutCluster, {
          text: `${who} is out of space: the cluster takes no more writes`,
          remedy:
            "etcdctl compaction <revision>, etcdctl defrag --cluster, or a larger --quota-backend-bytes; then etcdctl alarm disarm",
        })
      : found("problem", aboutCluster, {
          text: `${who} has data that differ from the others'`,
          remedy:
            "compare etcdctl endpoint hashkv --cluster; remove the member, delete its data, add it again; then etcdctl alarm disarm",
        });
  });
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
  const clusters = [...endpoints].map(([id, those]) => `${id} at ${those.join(", ")}`);
  return [
    found("problem", aboutCluster, {
      text: `these endpoints are of ${endpoints.size} clusters with different data: ${clusters.join("; ")}`,
      remedy:
        "stop the cluster that was begun by mistake, often an empty one of a member that lost its data, and add its member to the other one",
    }),
  ];
}

function examineVersions({ servers }: ClusterFacts): Finding[] {
  const versions = [...new Set(servers.flatMap(({ status }) => status?.version ?? []))].sort();
  if (versions.length === 0) return [];
  if (versions.length === 1) return [fine(aboutCluster, `every member that was asked is ${versions[0]}`)];
  // Upstream members work together only up to one minor version apart: a larger difference means that some are
  // appliances.
  return [
    found("warning", aboutCluster, {
      text: `members are of versions ${versions.join(", ")}`,
      remedy: "finish the upgrade, one member after the other",
    }),
  ];
}

/** Clocks are reported in whole seconds, so smaller differences are not visible. */
const clockSkewMsMax = 2_000;

function examineClocks({ servers }: ClusterFacts): Finding[] {
  const told = servers.filter(
    (server): server is ServerFacts & { clockAheadMs: number } => server.clockAheadMs !== undefined,
  );
  // Servers that do not answer at all are reported elsewhere.
  const answering = servers.filter(({ status }) => status !== undefined).length;
  if (told.length < answering || told.length === 0) {
    const remedy = "compare them on the machines: date -u";
    const text = "clocks could not be compared: not every server reports its time";
    return [found("note", aboutCluster, { text, remedy })];
  }
  const ahead = told.map(({ clockAheadMs }) => clockAheadMs);
  const skewMs = Math.max(...ahead.map(Math.abs), Math.max(...ahead) - Math.min(...ahead));
  if (skewMs <= clockSkewMsMax) return [fine(aboutCluster, "clocks agree, to the second")];
  const furthest = told.reduce((a, b) => (Math.abs(b.clockAheadMs) > Math.abs(a.clockAheadMs) ? b : a));
  const seconds = (Math.abs(furthest.clockAheadMs) / 1_000).toFixed(1);
  const side = furthest.clockAheadMs > 0 ? "ahead of" : "behind";
  return [
    found("warning", aboutCluster, {
      text: `the clock of ${furthest.endpoint} is ${seconds} s ${side} that of this machine`,
      remedy:
        "run a time service (chrony, systemd-timesyncd) on every machine: certificates and tokens depend on the time",
    }),
  ];
}

/** The answers of one server; undefined if missing. */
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
  /** The endpoints asked. */
  readonly servers: readonly ServerFacts[];
  /** Undefined if no member answered. */
  readonly members: readonly etcdserverpb.Member[] | undefined;
  readonly alarms: readonly etcdserverpb.AlarmMember[] | undefined;
  /** Whether a linearizable read succeeded, and the error if not. */
  readonly quorumFailure: string | undefined;
}
