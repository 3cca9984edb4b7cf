// The findings of `etcdctl doctor`, by code. Scripts rely on the codes and parameter names: never change or reuse one.
import {
  type CatalogParams,
  certificateExpiryCatalog,
  type FindingCatalog,
  findingFactory,
  humanBytes,
  memberConditionCatalog,
  proxyConditionCatalog,
  shellQuote,
} from "../../platform/base/index.ts";

type ClusterEndpoints = { readonly id: string; readonly endpoints: readonly string[] };

/** The latencies include the time in which the server waits for a CPU. */
const diskRemedy = ({ isCpuStarved }: { isCpuStarved?: boolean }): string =>
  isCpuStarved
    ? "first fix its wait for a CPU, which is part of this time; the disk may be fast enough"
    : "use a faster disk (SSD) dedicated to etcd; a slow disk delays every write and causes leader elections";
const backupRemedy = (unit: string): string =>
  `run systemctl enable --now ${unit}.timer && systemctl start ${unit}; without systemd, schedule a daily run of etcdctl backup`;

/** A p99 is null if it exceeds the largest bucket of its histogram. */
function formatP99(p99Ms: number | null): string {
  return p99Ms === null ? "above the measurable range" : `${p99Ms} ms`;
}

function formatSize({ sizeBytes, quotaBytes }: { sizeBytes: number; quotaBytes: number }): string {
  return `the database uses ${humanBytes(sizeBytes)} of its ${humanBytes(quotaBytes)} quota`;
}

function formatTolerance({ voters, tolerated }: { voters: number; tolerated: number }): string {
  return `${voters} voting members tolerate ${tolerated} ${tolerated === 1 ? "failure" : "failures"}`;
}

const silences = {
  refused: { text: " (nothing listens at this address)", remedy: "run systemctl start etcd on its machine" },
  timeout: {
    text: " (it hangs or is still starting, or its machine cannot be reached)",
    remedy: "check systemctl status etcd on its machine; if it hangs, run systemctl restart etcd",
  },
  tls: {
    text: " (it accepts connections, so TLS is the likely cause)",
    remedy: "run doctor as root on a member, or check the endpoint's scheme, --cacert, --cert and --key",
  },
  unknown: {
    text: "",
    remedy: "check that it is running (systemctl status etcd) and that the address and certificates are correct",
  },
};

type Comparison = { revision: number; peers: readonly string[] };

export const doctorCatalog = {
  // Findings about a single server.
  ...memberConditionCatalog,
  ...proxyConditionCatalog,
  "server-unreachable": (p: { reason: string | null; cause: "refused" | "timeout" | "tls" | null }) => ({
    severity: "problem",
    text: `does not respond: ${p.reason ?? "unknown reason"}${silences[p.cause ?? "unknown"].text}`,
    remedy: silences[p.cause ?? "unknown"].remedy,
  }),
  "server-error": (p: { message: string }) => ({
    severity: "problem",
    text: p.message,
    remedy: "see the server's log",
  }),
  "cors-allows-all": () => ({
    severity: "note",
    text: "--cors is *: any web page can send requests to it, from a browser that reaches it",
    remedy: "remove ETCD_CORS from its settings, or list the origins that need it",
  }),
  "login-required": () => ({
    severity: "note",
    text: "its version, database size and data were not checked: that needs a user with the role root",
    remedy: "run doctor with --user, or set ETCDCTL_USER",
  }),
  "metrics-unavailable": () => ({
    severity: "note",
    text: "metrics are not available at the client URL: disk latency, quota and open files are unknown",
    remedy: "see the server's --listen-metrics-urls",
  }),
  "connection-unencrypted": () => ({
    severity: "warning",
    text: "traffic is not encrypted, including passwords",
    remedy: "configure TLS on the servers (--cert-file, --key-file) and clients (--cacert)",
  }),
  "access-unrestricted": () => ({
    severity: "warning",
    text: "any host that reaches it can read and change all data: it requires neither a client certificate nor a user",
    remedy: "require certificates as the manual's how-to/enable-tls.md describes, or enable authentication",
  }),
  "database-size-ok": (p: { sizeBytes: number; quotaBytes: number }) => ({ severity: "fine", text: formatSize(p) }),
  "database-near-quota": (p: { sizeBytes: number; quotaBytes: number }) => ({
    severity: "warning",
    text: formatSize(p),
    remedy:
      "run etcdctl compaction --physical <revision> with the Revision from etcdctl endpoint status -w fields, then etcdctl defrag --cluster if any member runs upstream etcd; or set --auto-compaction-retention, or raise --quota-backend-bytes; etcdctl du --history shows the usage by prefix",
  }),
  "database-fragmented": (p: { sizeBytes: number; quotaBytes: number; freeBytes: number }) => ({
    severity: "note",
    text: `${formatSize(p)}; ${humanBytes(p.freeBytes)} of that is free space`,
    remedy: "to reclaim it, run etcdctl defrag --cluster, which blocks one member at a time",
  }),
  "wal-fsync-ok": (p: { p99Ms: number }) => ({ severity: "fine", text: `WAL fsync p99 is ${p.p99Ms} ms` }),
  "wal-fsync-slow": (p: { p99Ms: number | null; limitMs: number; isCpuStarved?: boolean }) => ({
    severity: "warning",
    text: `WAL fsync p99 is ${formatP99(p.p99Ms)}; it should be below ${p.limitMs} ms`,
    remedy: diskRemedy(p),
  }),
  "backend-commit-ok": (p: { p99Ms: number }) => ({ severity: "fine", text: `backend commit p99 is ${p.p99Ms} ms` }),
  "backend-commit-slow": (p: { p99Ms: number | null; limitMs: number; isCpuStarved?: boolean }) => ({
    severity: "warning",
    text: `backend commit p99 is ${formatP99(p.p99Ms)}; it should be below ${p.limitMs} ms`,
    remedy: diskRemedy(p),
  }),
  "file-descriptors-high": (p: { open: number; limit: number }) => ({
    severity: "warning",
    text: `${p.open} of ${p.limit} file descriptors are in use`,
    remedy: "raise the limit (LimitNOFILE= in the unit), or find the client that opens so many connections",
  }),
  "cpu-wait-high": (p: { waitPercent: number }) => ({
    severity: "warning",
    text: `waited for a CPU during ${p.waitPercent}% of the last minute`,
    remedy: "raise its CPU priority (CPUWeight=, or its container's CPU request), or move other work off its machine",
  }),
  "client-memory-high": (p: { budgetBytes: number; clients: readonly string[]; clientBytes: readonly number[] }) => ({
    severity: "warning",
    text: `clients used more than half of their ${humanBytes(p.budgetBytes)} of memory in the last five minutes: ${p.clients
      .map((client, at) => `${client} (${humanBytes(p.clientBytes[at]!)})`)
      .join(", ")}`,
    remedy:
      "make these clients read in pages and read their responses, or raise the server's memory limit (MemoryMax=)",
  }),

  // Findings about this machine.
  "service-status": (p: { unit: string; status: string }) => ({
    severity: "note",
    text: `its status line is: ${p.status}`,
    remedy: `see journalctl -u ${p.unit}`,
  }),
  "service-not-enabled": (p: { unit: string }) => ({
    severity: "warning",
    text: "it is running, but will not start after a reboot",
    remedy: `run systemctl enable ${p.unit}`,
  }),
  "service-unit-hidden": (p: { path: string }) => ({
    severity: "note",
    text: `${p.path} is in effect instead of the packaged unit, which has a watchdog and a sandbox`,
    remedy: "to adopt the packaged unit, see the manual's reference/installations.md",
  }),
  "backup-unit-hidden": (p: { path: string }) => ({
    severity: "warning",
    text: `${p.path} hides the packaged unit of that name, so the appliance's backups do not work as described`,
    remedy: "to use them, disable that unit, give it another name, and enable it again",
  }),
  "settings-unchecked": () => ({
    severity: "note",
    text: "the settings could not be checked",
    remedy: "run etcd --check-config",
  }),
  "settings-unreadable": (p: { reason: string }) => ({
    severity: "note",
    text: `this machine's settings were not checked: ${p.reason}`,
    remedy: "run doctor as root",
  }),
  "settings-unstartable": (p: { reason: string; remedy: string }) => ({
    severity: "problem",
    text: `the next start would fail: ${p.reason}`,
    remedy: p.remedy,
  }),
  "settings-peer-urls-differ": (p: { setting: string; urls: readonly string[]; listed: readonly string[] }) => ({
    severity: "warning",
    text: `${p.setting} is ${p.urls.join()}, but the other members connect to ${p.listed.join()}`,
    remedy:
      "before the next restart, correct the setting, or the member's URLs with etcdctl member update ID --peer-urls URLS",
  }),
  "machine-lost": (p: { machineId: string }) => ({
    severity: "warning",
    text: "its member was removed, but its certificates still give access as root",
    remedy: `run etcdctl certs revoke ${p.machineId}`,
  }),
  "root-certificate-left": (p: { machine: string }) => ({
    severity: "warning",
    text: `the client certificate that etcdctl init left on ${p.machine} is valid, and gives access as root`,
    remedy:
      "run etcdctl certs revoke root; if programs use it, give them new files with etcdctl certs issue client root",
  }),
  "keys-left": (p: { path: string }) => ({
    severity: "warning",
    text: `${p.path} has a copy of its private keys, which its machine has received`,
    remedy: `run rm -r ${shellQuote(p.path)}`,
  }),
  "tls-verification-disabled": () => ({
    severity: "warning",
    text: "server certificates are not verified (--insecure-skip-tls-verify): anyone can impersonate a server",
    remedy: "use --cacert instead",
  }),
  "backup-recent": (p: { path: string; ageHours: number }) => ({
    severity: "fine",
    text: `the newest, ${p.path}, is ${p.ageHours} hours old`,
  }),
  "backup-stale": (p: { path: string; ageHours: number; unit: string }) => ({
    severity: "warning",
    text: `the newest, ${p.path}, is ${p.ageHours} hours old`,
    remedy: backupRemedy(p.unit),
  }),
  "backup-future": (p: { path: string; takenAt: string; unit: string }) => ({
    severity: "warning",
    text: `the newest, ${p.path}, is dated ${p.takenAt}, which is in the future: this machine's clock was or is wrong`,
    remedy: `check the clock with timedatectl, then run systemctl start ${p.unit}`,
  }),
  "backup-unverified": (p: { path: string; reason: string; unit: string }) => ({
    severity: "warning",
    text: `the newest, ${p.path}, is not verified: ${p.reason}`,
    remedy: `when this machine reaches a majority of the members, run systemctl start ${p.unit}`,
  }),
  "backup-copy-failed": (p: { reason: string; unit: string }) => ({
    severity: "warning",
    text: `not all backups are copied elsewhere: ${p.reason}`,
    remedy: `check the bucket or command in ETCD_BACKUP_COPY_TO, then run systemctl start ${p.unit}`,
  }),
  "backup-missing": (p: { path: string; unit: string }) => ({
    severity: "problem",
    text: `there is no snapshot file at ${p.path}`,
    remedy: backupRemedy(p.unit),
  }),
  "backup-not-configured": (p: { setting: string }) => ({
    severity: "note",
    text: "none found on this machine",
    remedy: `enable daily backups with systemctl enable --now etcd-backup.timer && systemctl start etcd-backup, or specify their location with ${p.setting}`,
  }),
  "backup-not-enabled": (p: { unit: string }) => ({
    severity: "warning",
    text: "this member takes none, so it cannot restore the cluster if the other machines are lost",
    remedy: backupRemedy(p.unit),
  }),
  "backup-pending": (p: { unit: string }) => ({
    severity: "note",
    text: "they were enabled within the last hour, and none has succeeded yet",
    remedy: `to take it now, run systemctl start ${p.unit}`,
  }),
  "backup-of-cluster": (p: { machine: string; ageHours: number }) => ({
    severity: "note",
    text: `the cluster's newest verified one, on ${p.machine}, is ${p.ageHours} hours old`,
    remedy: "until this machine has a recent one, begin a restore on that machine",
  }),
  "backup-unreadable": (p: { reason: string; setting: string }) => ({
    severity: "note",
    text: `their age is unknown: ${p.reason}`,
    remedy: `run doctor as root, or specify another location with ${p.setting}`,
  }),
  "recorder-current": (p: { lagSeconds: number; revision: number }) => ({
    severity: "fine",
    text: `changes are recorded up to revision ${p.revision}, as of ${p.lagSeconds} s ago`,
  }),
  "recorder-behind": (p: { lagSeconds: number; reason: string | null; unit: string }) => ({
    severity: "warning",
    text: `the changes of the last ${p.lagSeconds} s may not be recorded${p.reason === null ? "" : `: ${p.reason}`}`,
    remedy: `see systemctl status ${p.unit}`,
  }),
  "recorder-stopped": (p: { path: string; unit: string }) => ({
    severity: "warning",
    text: `the recorder of changes for ${p.path} is not running`,
    remedy: `run systemctl start ${p.unit}; if continuous backup was turned off, the next backup clears this`,
  }),
  "recorder-copy-failed": (p: { reason: string; unit: string }) => ({
    severity: "warning",
    text: `the recorded changes are not copied elsewhere: ${p.reason}`,
    remedy: `check the bucket or command in ETCD_BACKUP_COPY_TO, then run systemctl restart ${p.unit}`,
  }),

  // Findings about the cluster as a whole.
  "cluster-id-mismatch": (p: { clusters: readonly ClusterEndpoints[] }) => ({
    severity: "problem",
    text: `these endpoints belong to ${p.clusters.length} different clusters: ${p.clusters.map(({ id, endpoints }) => `${id} at ${endpoints.join(", ")}`).join("; ")}`,
    remedy:
      "stop the cluster that was created by accident (often an empty one, started by a member that lost its data), and add its member to the other cluster",
  }),
  "quorum-ok": (p: { isUnanimous: boolean }) => ({
    severity: "fine",
    text: `the cluster has a quorum${p.isUnanimous ? ", and all queried members follow the same leader" : ""}`,
  }),
  "quorum-lost": (p: { reason: string; silent: readonly string[]; isMajorityRunning: boolean }) => ({
    severity: "problem",
    text: `no quorum: ${p.reason}${p.silent.length > 0 ? `; no response from ${p.silent.join(", ")}` : ""}`,
    remedy: p.isMajorityRunning
      ? "a majority is running: fix the problems of its members, and the network between their peer URLs"
      : "run systemctl start etcd on their machines; only if they are permanently lost, run etcdctl cluster recover on a survivor",
  }),
  "quorum-unknown": (p: { reason: string }) => ({
    severity: "problem",
    text: `a quorum could not be confirmed from here: ${p.reason}`,
    remedy: "fix the other problems, or run etcdctl doctor --cluster again on another member's machine",
  }),
  "leader-mismatch": () => ({
    severity: "warning",
    text: "members report different leaders",
    remedy: "run doctor again; if this persists, check the network between the members",
  }),
  "voters-ok": (p: { voters: number; tolerated: number }) => ({ severity: "fine", text: formatTolerance(p) }),
  "voters-single": () => ({
    severity: "note",
    text: "only one member: if it fails, the cluster is unavailable",
    remedy: "add two members (etcdctl cluster grow NAME=ADDRESS,NAME=ADDRESS) to tolerate a failure",
  }),
  "voters-even": (p: { voters: number; tolerated: number }) => ({
    severity: "warning",
    text: `${formatTolerance(p)}, no more than ${p.voters - 1} would`,
    remedy: "add or remove one member",
  }),
  "voters-too-many": (p: { voters: number; quorum: number; limit: number }) => ({
    severity: "warning",
    text: `${p.voters} voting members: every write waits for ${p.quorum} of them`,
    remedy: `remove members until there are ${p.limit} or fewer`,
  }),
  "member-unstarted": (p: { memberId: string; peerUrls: readonly string[] }) => ({
    severity: "warning",
    text: `member ${p.memberId} (${p.peerUrls.join(", ")}) was added and never started`,
    remedy: `start it, or remove it, which needs a quorum: etcdctl member remove ${p.memberId}`,
  }),
  "members-not-queried": (p: { skipped: number; members: number; isProxied?: boolean }) => ({
    severity: "note",
    text: `${p.skipped} of ${p.members} members were not queried`,
    remedy: p.isProxied ? "run etcdctl doctor --cluster on a member's machine" : "list all endpoints, or use --cluster",
  }),
  "alarms-none": () => ({ severity: "fine", text: "no alarm is raised" }),
  "compaction-missing": () => ({
    severity: "note",
    text: "the history has never been compacted, and automatic compaction is off: the database grows until it rejects writes",
    remedy: "set ETCD_AUTO_COMPACTION_RETENTION=24h on all members, unless a client compacts, as Kubernetes does",
  }),
  "hashes-ok": (p: Comparison) => ({
    severity: "fine",
    text: `${p.peers.join(", ")} have the same data at revision ${p.revision}`,
  }),
  "hash-mismatch": (p: Comparison) => ({
    severity: "problem",
    text: `its data differs from that of the majority (${p.peers.join(", ")}) at revision ${p.revision}`,
    remedy:
      "with ETCD_AUTO_REPAIR=true and data checks enabled, it repairs itself at its next check; otherwise run systemctl stop etcd on its machine, etcdctl alarm disarm on another, and then etcdctl init --replace NAME --endpoints URL on its machine, with its name and another member's client URL",
  }),
  "hashes-disputed": (p: Comparison) => ({
    severity: "problem",
    text: `${p.peers.join(", ")} have different data at revision ${p.revision}, and no majority agrees`,
    remedy:
      "keep all data directories; start any member that is down, and run etcdctl doctor --cluster again; if all of them run and still differ, restore a backup",
  }),
  "hashes-unknown": (p: { reason: string }) => ({
    severity: "note",
    text: `the data of some members could not be compared: ${p.reason}`,
    remedy: "run doctor again; with authentication, it needs the role root",
  }),
  "versions-ok": (p: { version: string }) => ({
    severity: "fine",
    text: `all queried members run version ${p.version}`,
  }),
  "versions-mixed": (p: { versions: readonly string[] }) => ({
    severity: "warning",
    text: `members run different versions: ${p.versions.join(", ")}`,
    remedy: "finish the upgrade, one member at a time",
  }),
  "clocks-ok": () => ({ severity: "fine", text: "clocks agree, to the second" }),
  "clocks-unknown": () => ({
    severity: "note",
    text: "clocks could not be compared: not every server reports its time",
    remedy: "compare them on the machines: date -u",
  }),
  "clock-skew": (p: { endpoint: string; aheadMs: number }) => ({
    severity: "warning",
    text: `the clock of ${p.endpoint} is ${(Math.abs(p.aheadMs) / 1_000).toFixed(1)} s ${p.aheadMs > 0 ? "ahead of" : "behind"} this machine's`,
    remedy:
      "run a time service (chrony, systemd-timesyncd) on every machine: certificates and tokens depend on the time",
  }),

  ...certificateExpiryCatalog,
} satisfies FindingCatalog;

export type DoctorParams = CatalogParams<typeof doctorCatalog>;

export const finding = findingFactory(doctorCatalog);
