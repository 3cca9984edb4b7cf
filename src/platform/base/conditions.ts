// A condition is a fault that a member or proxy detects in itself. Conditions appear in its status line and metrics,
// and proxies, `etcdctl doctor` and the console read them. Scripts and alerts rely on the codes and parameter names, so
// these must never be changed or reused.
import type { DataCondition } from "./data-condition.ts";
import { certificateExpiryCatalog, type Finding, type FindingCatalog, findingFactory } from "./finding.ts";
import { humanBytes } from "./human-bytes.ts";
import { shellQuote } from "./shell-quote.ts";

export const conditionsPath = "/appliance/conditions";

/**
 * The response at `conditionsPath`. It is served without authentication or a quorum, so it must not contain keys, users
 * or peer URLs.
 */
export type ConditionReport = { readonly conditions: readonly Finding[] } & (
  | { readonly role: "proxy" }
  | {
      readonly role: "member";
      readonly memberId: string;
      readonly members: readonly NamedMember[];
      /** Absent up to release 1.4. */
      readonly setup?: MemberSetup;
      /** When the newest verified backup on its machine was taken, if that is known. */
      readonly backupAtMs?: number | undefined;
    }
);

/** Choices that are no faults of the member, but about which doctor advises. */
export interface MemberSetup {
  /** As in the settings. The retention is "0" if automatic compaction is off. */
  readonly autoCompaction: { readonly mode: "periodic" | "revision"; readonly retention: string };
  /** Whether other machines can use it with neither a client certificate nor a user. */
  readonly isOpen: boolean;
}

interface NamedMember {
  /** The member ID in hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** `member` is null for an alarm that names no member. */
type AlarmParams = { memberId: string; member: string | null };
type DataParams = { detail: string; remedy: string };

const spaceRemedy = "free space on the disk of its data directory or WAL, or enlarge it; no restart is needed";
const restartRemedy = "run systemctl restart etcd on its machine";

function describeData(summary: string) {
  return (p: DataParams) =>
    ({
      severity: "problem",
      text: `${summary}: ${p.detail}`,
      remedy: p.remedy || "wait: the member repairs itself",
    }) as const;
}

/** `unchecked` is present if a majority was compared and no data differ. It names the members that were left out. */
function adviseOnCorruption({ unchecked }: { unchecked?: readonly string[] }): string {
  if (unchecked === undefined) {
    return "first fix the members whose data etcdctl doctor --cluster reports; then run etcdctl alarm disarm";
  }
  if (unchecked.length === 0) return "all members have the same data: run etcdctl alarm disarm";
  return `a majority has the same data, but ${unchecked.join(", ")} could not be compared: stop etcd there, run etcdctl alarm disarm, and replace each member that had other data`;
}

const afreshRemedy =
  "correct the setting; or, to start afresh without its data, stop etcd, move its data directory away, and start it";

const reissueRemedy =
  "on a member that has the cluster's CA, run etcdctl certs issue member NAME=ADDRESS for this one, and copy the files as it prints";

const renewalObstacles = {
  "no-ca": {
    text: "it has no copy of the CA",
    remedy:
      "start a member that has pki/authority.json, or restore that file; without a shared CA, unset ETCD_AUTO_RENEW_CERTS",
  },
  "other-ca": { text: "its certificate is not from the CA in its authority.json", remedy: reissueRemedy },
  revoked: { text: "its certificate is revoked", remedy: reissueRemedy },
  failing: {
    text: "its last attempt failed",
    remedy: `fix the error that its log has as "cannot renew the certificates", and ${restartRemedy}`,
  },
  unreplaceable: {
    text: "its TLS files are not set, or are systemd credentials",
    remedy: "unset ETCD_AUTO_RENEW_CERTS, and renew them with etcdctl certs renew or your own CA",
  },
} as const;

export type RenewalObstacle = keyof typeof renewalObstacles;

/** Members publish only "set" or "unset" for a path or a key. */
function describeAlignment({ setting, peer, peerValue }: { setting: string; peer: string; peerValue: string }): string {
  if (peerValue === "unset") return `remove ${setting} from its settings`;
  return peerValue === "set"
    ? `copy ${setting} from the settings of ${peer}`
    : `set ${setting}=${peerValue} in its settings`;
}

const certificateFaults = {
  serverAuth: "its extended key usage lacks serverAuth",
  clientAuth: "its extended key usage lacks clientAuth",
  host: "its SANs lack an advertised host",
  chain: "it has no valid chain to a CA in --peer-trusted-ca-file",
  malformed: "it is malformed",
} as const;

export type CertificateFault = keyof typeof certificateFaults;

export const rejectionCatalog = {
  "certificate-rejected": (p: { setting: string; reason: CertificateFault }) => ({
    severity: "warning",
    text: `new connections will reject the certificate in ${p.setting}: ${certificateFaults[p.reason] ?? p.reason}`,
    remedy: "replace the certificate before any member restarts; the member reloads it by itself",
  }),
} satisfies FindingCatalog;

export const mismatchCatalog = {
  "role-differs": (p: { actual: "member" | "proxy" }) => ({
    severity: "warning",
    text: `is a ${p.actual} because of its data directory, although ETCD_PROXY is ${p.actual === "proxy" ? "off" : "on"}`,
    remedy: afreshRemedy,
  }),
  "cluster-differs": (p: { peers: readonly string[] }) => ({
    severity: "warning",
    text: `ETCD_INITIAL_CLUSTER lists ${p.peers.join(", ")}, but its data is of a cluster without them`,
    remedy: afreshRemedy,
  }),
} satisfies FindingCatalog;

export const memberConditionCatalog = {
  ...mismatchCatalog,
  ...rejectionCatalog,
  "admin-locked-out": () => ({
    severity: "warning",
    text: "no administrator can log in: none has a password, and --client-cert-auth is off",
    remedy: "log in with a certificate as the manual's how-to/root-password.md describes",
  }),
  "server-no-leader": (p: { isIsolated: boolean }) => ({
    severity: "problem",
    text: p.isIsolated ? "has no leader: it is cut off from the other members, which have a quorum" : "has no leader",
    remedy: p.isIsolated
      ? "restore the network between its peer URL and theirs; systemctl status etcd on its machine shows the errors"
      : "check the network between the members, and that a majority of them is running",
  }),
  "peers-unreachable": (p: { peers: readonly string[] }) => ({
    severity: "warning",
    text: `cannot reach ${p.peers.join(", ")}`,
    remedy: "check that etcd runs there (systemctl status etcd), and the network between the peer URLs",
  }),
  "peer-urls-dead": (p: { peers: readonly string[] }) => ({
    severity: "warning",
    text: `cannot open new connections to a peer URL of ${p.peers.join(", ")}`,
    remedy:
      "a restarted member may not rejoin: compare etcdctl member list with their --listen-peer-urls, correct a wrong URL with etcdctl member update ID --peer-urls URLS, and check firewalls and peer certificates",
  }),
  "member-cloned": (p: { peer: string; address: string }) => ({
    severity: "warning",
    text: `rejects a clone of ${p.peer}: a second process with its member ID connects from ${p.address}`,
    remedy:
      "run systemctl disable --now etcd on the clone's machine; to make that machine a member, add it without the copied data",
  }),
  "disk-full": () => ({ severity: "problem", text: "its disk is full, so it rejects writes", remedy: spaceRemedy }),
  "disk-nearly-full": (p: { usedPercent: number; freeBytes: number }) => ({
    severity: "warning",
    text: `its disk is ${p.usedPercent}% full (${humanBytes(p.freeBytes)} free)`,
    remedy: spaceRemedy,
  }),
  "disk-slow": (p: { fsyncMs: number }) => ({
    severity: "warning",
    text: `its disk is slow: a WAL fsync takes ${p.fsyncMs} ms`,
    remedy: "stop other heavy I/O on its disk, or move it to a faster one",
  }),
  "alarm-nospace": (p: AlarmParams & { revision: number }) => ({
    severity: "problem",
    text: `the database${p.member === null ? "" : ` of ${p.member}`} has reached its quota: the cluster rejects writes`,
    remedy: `run etcdctl compaction --physical ${p.revision}, then etcdctl defrag --cluster if any member runs upstream etcd, then etcdctl alarm disarm; if the alarm returns, delete keys or raise --quota-backend-bytes`,
  }),
  "alarm-corrupt": (p: AlarmParams & { unchecked?: readonly string[] }) => ({
    severity: "problem",
    text: `a CORRUPT alarm is raised${p.member === null ? "" : ` for ${p.member}`}: the cluster rejects writes`,
    remedy: adviseOnCorruption(p),
  }),
  "data-damaged": describeData("its data is damaged"),
  "data-diverged": describeData("its data has diverged"),
  "data-disputed": describeData("no majority confirms its data"),
  "data-repairing": describeData("it is out of service"),
  "data-failing-disk": describeData("its disk is failing"),
  "data-kept": (p: { path: string }) => ({
    severity: "warning",
    text: "has kept its former backend: it may have writes that the other members lack",
    remedy: `if other members were reverted to older copies, see the manual's how-to/repair.md; otherwise run rm -r ${shellQuote(p.path)} on its machine`,
  }),
  "data-repaired": (p: { repairs: number; reason: string }) => ({
    severity: "warning",
    text: `its data was repaired in the last 7 days (repairs: ${p.repairs})`,
    remedy: `check the disk and the memory of its machine; the last cause was: ${p.reason}`,
  }),
  "clock-differs": (p: { aheadMs: number; peer: string }) => ({
    severity: "warning",
    text: `its clock is ${Math.round(Math.abs(p.aheadMs) / 1_000)} s ${p.aheadMs > 0 ? "ahead of" : "behind"} that of ${p.peer}`,
    remedy: "run timedatectl set-ntp true on its machine: certificates, tokens and backups depend on the time",
  }),
  "setting-differs": (p: { setting: string; value: string; peer: string; peerValue: string }) => ({
    severity: "warning",
    text: `${p.setting} is ${p.value}, but ${p.peerValue} on ${p.peer}`,
    remedy: `${describeAlignment(p)} and ${restartRemedy}, or change the other members`,
  }),
  "release-differs": (p: { running: string; peer: string; peerValue: string }) => ({
    severity: "warning",
    text: `runs release ${p.running}, but ${p.peer} runs ${p.peerValue}`,
    remedy: "install the same release on all machines, and run systemctl restart etcd on one at a time",
  }),
  "restart-pending": (p: { running: string; installed: string | null }) => ({
    severity: "warning",
    text: `runs release ${p.running}, but ${p.installed ?? "another program file"} is installed`,
    remedy: `${restartRemedy}, while the other members are healthy`,
  }),
  "proxies-cloned": (p: { certificates: number }) => ({
    severity: "warning",
    text: `${p.certificates} of the proxies' certificates ${p.certificates === 1 ? "is" : "are"} in use on several hosts`,
    remedy:
      "find the hosts with etcdctl cluster proxies, and give each its own name with etcdctl cluster add-proxy NAME=ADDRESS",
  }),
  "renewal-blocked": (p: { reason: RenewalObstacle }) => {
    const { text, remedy } = renewalObstacles[p.reason] ?? renewalObstacles.failing;
    return { severity: "warning", text: `cannot renew its certificates: ${text}`, remedy };
  },
  "certificate-expiring": certificateExpiryCatalog["certificate-expiring"],
  "certificate-expired": certificateExpiryCatalog["certificate-expired"],
} satisfies FindingCatalog;

export const proxyConditionCatalog = {
  "role-differs": mismatchCatalog["role-differs"],
  "proxy-cluster-differs": () => ({
    severity: "warning",
    text: "ETCD_PROXY_ENDPOINTS names another cluster than the one that this proxy first joined and still follows",
    remedy: "correct the setting; or, to switch, stop etcd, delete proxy/cluster in its data directory, and start it",
  }),
  "proxy-no-members": (p: { reason: "expired" | "rejected" | "unreachable" }) => ({
    severity: "problem",
    text: {
      expired: "the certificate of this proxy has expired",
      rejected: "members close this proxy's connections after the TLS handshake: its certificate may be revoked",
      unreachable: "no member can be reached from this proxy",
    }[p.reason],
    remedy:
      p.reason !== "unreachable"
        ? "write a new join file with etcdctl cluster add-proxy NAME=ADDRESS on a member, and run etcdctl init --from NAME.join here, or install a new certificate of your own CA; the members' logs have the reason"
        : "restore the network between the proxy and the members, or start them; the proxy's log has the errors",
  }),
  "proxy-no-leader": () => ({
    severity: "problem",
    text: "no member that this proxy reaches has a leader",
    remedy: "run etcdctl doctor --cluster on a member's machine",
  }),
} satisfies FindingCatalog;

export const createCondition = findingFactory({ ...memberConditionCatalog, ...proxyConditionCatalog });

export function listDataConditions(about: string, condition: DataCondition): Finding[] {
  const kept = (condition.keptBackends ?? []).slice(0, 1).map((path) => createCondition("data-kept", about, { path }));
  return [...listIntegrity(about, condition), ...kept];
}

function listIntegrity(about: string, { state, detail, remedy, repairs }: DataCondition): Finding[] {
  if (state !== "intact") return [createCondition(`data-${state}`, about, { detail, remedy })];
  if (repairs.length === 0) return [];
  return [createCondition("data-repaired", about, { repairs: repairs.length, reason: repairs.at(-1)!.cause })];
}

/** Whether the finding means that a server is not what its operator has set up, although it may serve requests. */
export function isMismatch({ code = "" }: Finding): boolean {
  return ["role-differs", "cluster-differs", "proxy-cluster-differs", "admin-locked-out"].includes(code);
}

/** Reports whether the finding means that the member's data cannot be trusted. */
export function isDataProblem({ code, severity }: Finding): boolean {
  return severity === "problem" && code?.startsWith("data-") === true;
}

/**
 * Rates a member for proxies, which prefer the lowest value. The result is 2 if the member fails requests that others
 * can serve, 1 if it serves them slowly, and 0 otherwise.
 */
export function rateImpairment(conditions: readonly Finding[]): number {
  if (conditions.some((one) => one.code === "disk-full" || isDataProblem(one))) return 2;
  return conditions.some(({ code }) => code === "disk-slow") ? 1 : 0;
}
