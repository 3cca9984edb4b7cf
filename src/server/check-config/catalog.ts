// The findings of `etcd --check-config`, by code. Scripts rely on the codes and parameter names: never change or reuse
// one.
import { computedSettings } from "../../admin/settings/machine-config.ts";
import {
  certificateExpiryCatalog,
  type FindingCatalog,
  findingFactory,
  humanBytes,
  mismatchCatalog,
  rejectionCatalog,
} from "../../platform/base/index.ts";
import { overlapRemedy } from "../../platform/host/index.ts";

const advertiseRemedy = "advertise the address or name that other machines use to reach this one";
const clockRemedy = "set the clock, and keep it synchronized with a time service (chrony, systemd-timesyncd)";
const ownerRemedy = "use a directory that belongs to the member's user (chown, mode 700)";

function formatWarning({ message, fields }: { message: string; fields: Readonly<Record<string, string>> }): string {
  const details = Object.entries(fields)
    .map(([key, value]) => `${key} ${value}`)
    .join(", ");
  return details === "" ? message : `${message}: ${details}`;
}

function listenRemedy(errno: string): string {
  if (errno === "EADDRINUSE") return "stop the process that listens there (ss -ltnp), or choose another port";
  if (errno === "EADDRNOTAVAIL")
    return "use an address of this machine (ip -brief address); if a member with data has a new address, run etcdctl cluster move --offline";
  return "use an address of this machine and a port above 1023";
}

export const checkConfigCatalog = {
  // Settings.
  "setting-invalid": (p: {
    setting: string;
    value: string;
    from: string;
    reason: string;
    allowed: string;
    hint: string | null;
  }) => ({
    severity: "problem",
    text: `${p.reason}: value ${JSON.stringify(p.value)} from ${p.from}`,
    remedy: p.hint === null ? `allowed: ${p.allowed}` : `allowed: ${p.allowed}; ${p.hint}`,
  }),
  "setting-warning": (p: { message: string; fields: Readonly<Record<string, string>> }) => ({
    severity: "warning",
    text: formatWarning(p),
    remedy: "remove settings that have no effect; etcd --help lists the names and values",
  }),
  "settings-file-unreadable": (p: { reason: string }) => ({
    severity: "problem",
    text: p.reason,
    remedy: "run the check as root, or pass other settings: etcd --check-config <flags>",
  }),
  "settings-file-missing": () => ({
    severity: "problem",
    text: "the unit requires this file, which does not exist",
    remedy: "restore the file, or remove its EnvironmentFile= from the unit",
  }),
  "limits-file-invalid": (p: { reason: string }) => ({
    severity: "problem",
    text: p.reason,
    remedy: "correct the file",
  }),
  "log-output-unusable": (p: { path: string; reason: string }) => ({
    severity: "problem",
    text: `${p.path} cannot be opened: ${p.reason}`,
    remedy: "use stderr, or a file in a directory that the member's user can write to",
  }),
  "auth-token-invalid": (p: { reason: string }) => ({
    severity: "problem",
    text: p.reason,
    remedy: "give jwt a sign-method, and matching keys that the member's user can read",
  }),

  // The unit.
  "unit-settings-computed": () => ({ severity: "warning", ...computedSettings }),
  "unit-not-reloaded": () => ({
    severity: "warning",
    text: "its files have changed since systemd read them, and were not checked",
    remedy: "run systemctl daemon-reload",
  }),
  "unit-program-differs": (p: { path: string }) => ({
    severity: "problem",
    text: `it starts ${p.path}, which is not the appliance`,
    remedy: "run /usr/bin/etcdctl cluster convert, or correct its ExecStart=",
  }),
  "unit-directory-linked": (p: { path: string; property: string }) => ({
    severity: "warning",
    text: `${p.path} is a symbolic link, with which many versions of systemd fail a unit that has ${p.property}=`,
    remedy: `systemctl edit etcd, and add two lines below [Service]: ${p.property}= and ReadWritePaths=${p.path}`,
  }),
  "sandbox-forbids-jit": () => ({
    severity: "problem",
    text: "MemoryDenyWriteExecute=yes keeps Node.js from compiling code",
    remedy: "systemctl edit etcd, and add: [Service] MemoryDenyWriteExecute=no",
  }),
  "sandbox-kills": () => ({
    severity: "warning",
    text: "SystemCallFilter= kills Node.js if it tries an optional system call, such as pkey_alloc",
    remedy: "systemctl edit etcd, and add: [Service] SystemCallErrorNumber=EPERM",
  }),
  "sandbox-hides": (p: { path: string; line: string }) => ({
    severity: "problem",
    text: `the unit hides ${p.path} from the service`,
    remedy: `systemctl edit etcd, and add: [Service] ${p.line}`,
  }),

  // Listeners.
  "listen-ok": (p: { url: string }) => ({ severity: "fine", text: `${p.url} is available` }),
  "listen-in-use-by-member": (p: { url: string }) => ({
    severity: "fine",
    text: `${p.url} is in use by the member that runs with this data directory`,
  }),
  "listen-failed": (p: { url: string; reason: string; errno: string }) => ({
    severity: "problem",
    text: p.reason,
    remedy: listenRemedy(p.errno),
  }),
  "listen-overlap": (p: { url: string; reason: string }) => ({
    severity: "problem",
    text: `cannot listen on ${p.url}: ${p.reason}`,
    remedy: overlapRemedy,
  }),
  "listen-privileged-port": (p: { url: string; account: string }) => ({
    severity: "warning",
    text: `${p.url} has a port below 1024, which ${p.account} cannot bind without a capability`,
    remedy: "use another port, or set AmbientCapabilities=CAP_NET_BIND_SERVICE in the unit",
  }),
  "listen-unencrypted": (p: { url: string }) => ({
    severity: "warning",
    text: `${p.url} is plain HTTP on a network address: anyone on that network can read and change all data`,
    remedy: "listen on localhost only, or restrict access to members and clients with a firewall",
  }),
  "socket-path-too-long": (p: { url: string; limitBytes: number }) => ({
    severity: "problem",
    text: `the path of ${p.url} is too long`,
    remedy: `use a path of at most ${p.limitBytes} bytes`,
  }),
  "socket-not-creatable": (p: { url: string; reason: string }) => ({
    severity: "problem",
    text: `${p.url} cannot be created: ${p.reason}`,
    remedy: "use a path in a directory that the member can write to",
  }),
  "socket-path-occupied": (p: { url: string }) => ({
    severity: "problem",
    text: `${p.url} exists and is not a socket`,
    remedy: "use another path; only a socket is replaced",
  }),
  "advertise-wildcard": (p: { url: string }) => ({
    severity: "warning",
    text: `${p.url} is a wildcard address, which other machines cannot connect to`,
    remedy: advertiseRemedy,
  }),
  "advertise-loopback": (p: { url: string }) => ({
    severity: "warning",
    text: `${p.url} is a loopback address, which other machines cannot reach`,
    remedy: advertiseRemedy,
  }),

  // TLS files.
  "tls-file-unreadable": (p: { reason: string }) => ({
    severity: "problem",
    text: `the file cannot be read: ${p.reason}`,
    remedy: "use a PEM file that the member's user can read",
  }),
  "tls-file-invalid": (p: { path: string; reason: string }) => ({
    severity: "problem",
    text: `${p.path} cannot be used: ${p.reason}`,
    remedy: "use PEM: -----BEGIN CERTIFICATE----- or an unencrypted -----BEGIN PRIVATE KEY-----",
  }),
  "tls-suites-unavailable": (p: { reason: string }) => ({
    severity: "problem",
    text: p.reason,
    remedy: "add a suite with AES-GCM or ChaCha20, or remove the setting",
  }),
  "key-world-readable": (p: { path: string; mode: string }) => ({
    severity: "warning",
    text: `all users of this machine can read the private key ${p.path} (mode ${p.mode})`,
    remedy: `chmod 600 ${p.path}`,
  }),
  "key-mismatch": (p: { certificateSetting: string }) => ({
    severity: "problem",
    text: `the key does not match the certificate in ${p.certificateSetting}`,
    remedy: "use the key that the certificate was requested with",
  }),
  "certificate-host-mismatch": (p: { host: string; url: string }) => ({
    severity: "warning",
    text: `the certificate is not valid for ${p.host}, which is advertised as ${p.url}`,
    remedy: "use a certificate whose SANs include every advertised host",
  }),
  "certificate-not-yet-valid": (p: { validFrom: string }) => ({
    severity: "problem",
    text: `the certificate is valid only from ${p.validFrom}`,
    remedy: "wait until then, or set this machine's clock if it is wrong (date -u)",
  }),
  "host-user-exposed": (p: { user: string; url: string }) => ({
    severity: "problem",
    text: `other machines can reach ${p.url}, but the proxy's certificate has the host user ${p.user}`,
    remedy: "listen on localhost only, or use a join file without --host-user",
  }),
  "renewal-inaccessible": (p: { reason: string; owner: string; paths: readonly string[] }) => ({
    severity: "warning",
    text: `the certificates cannot renew themselves: ${p.reason}`,
    remedy: `chown -h ${p.owner}: ${p.paths.join(" ")}`,
  }),
  "renewal-read-only": (p: { path: string }) => ({
    severity: "warning",
    text: `the certificates cannot renew themselves: the unit does not let the service write to ${p.path}`,
    remedy: `systemctl edit etcd, and add: [Service] ReadWritePaths=${p.path}`,
  }),

  // The data directory.
  "data-dir-missing": (p: { path: string }) => ({ severity: "fine", text: `${p.path} will be created` }),
  "data-dir-empty": (p: { path: string }) => ({ severity: "fine", text: `${p.path} is empty: a new member` }),
  "data-dir-member": (p: { path: string; isRunning: boolean }) => ({
    severity: "fine",
    text: `${p.path} holds a member of the appliance${p.isRunning ? ", which is running" : ""}`,
  }),
  "data-dir-for-proxy": (p: { path: string }) => ({
    severity: "fine",
    text: `${p.path} is for the proxy's member list`,
  }),
  "data-dir-proxy": (p: { path: string }) => ({
    severity: "note",
    text: `${p.path} holds a proxy, which takes precedence over --proxy`,
    remedy: "to run a member, use another directory or move this one away",
  }),
  "data-dir-upstream": (p: { path: string }) => ({
    severity: "problem",
    text: `${p.path} holds a member of upstream etcd`,
    remedy: "run etcdctl cluster convert, or start with --import-upstream-data; both keep the original",
  }),
  "data-dir-import-pending": (p: { path: string }) => ({
    severity: "fine",
    text: `${p.path} holds upstream etcd's data, which will be imported`,
  }),
  "data-dir-restore-unfinished": (p: { message: string }) => ({
    severity: "problem",
    text: p.message,
    remedy: "run etcdctl restore again",
  }),
  "data-dir-conflict": (p: { message: string; remedy: string }) => ({
    severity: "problem",
    text: p.message,
    remedy: p.remedy,
  }),
  "data-dir-doubtful": (p: { message: string; remedy: string }) => ({
    severity: "warning",
    text: `the member may have been created by accident: ${p.message}`,
    remedy: p.remedy,
  }),
  "data-dir-needs-repair": (p: { detail: string; needsOthers: boolean }) => ({
    severity: "warning",
    text: `the next start has to repair the data: ${p.detail}`,
    remedy: p.needsOthers ? "make sure that all other members run, and check the disk" : "check the disk",
  }),
  "data-dir-damaged": (p: { detail: string; remedy: string }) => ({
    severity: "warning",
    text: `the member will run with damaged values: ${p.detail}`,
    remedy: p.remedy,
  }),
  "data-dir-unusable": (p: { detail: string; remedy: string }) => ({
    severity: "problem",
    text: p.detail,
    remedy: p.remedy,
  }),
  "data-dir-unreadable": (p: { reason: string }) => ({
    severity: "problem",
    text: p.reason,
    remedy: "run the check as the member's user or as root, or use another directory",
  }),
  "data-dir-permissive": (p: { path: string; mode: string }) => ({
    severity: "warning",
    text: `${p.path} has mode ${p.mode}: other users can access it`,
    remedy: `chmod 700 ${p.path}`,
  }),
  "peers-file-unwritable": (p: { path: string; reason: string }) => ({
    severity: "warning",
    text: `cannot write ${p.path}, which keeps a member that has lost its data from starting a second cluster: ${p.reason}`,
    remedy: "make the parent of the data directory writable, or use a subdirectory as --data-dir",
  }),
  "data-dir-foreign-files": (p: { path: string; names: readonly string[] }) => ({
    severity: "warning",
    text: `${p.path} has files that are not etcd's: ${p.names.join(", ")}`,
    remedy: "move them away, or give the member a dedicated directory",
  }),
  "directory-not-creatable": (p: { path: string; reason: string }) => ({
    severity: "problem",
    text: `${p.path} cannot be created: ${p.reason}`,
    remedy: ownerRemedy,
  }),
  "directory-inaccessible": (p: { path: string; reason: string }) => ({
    severity: "problem",
    text: `${p.path} cannot be used: ${p.reason}`,
    remedy: ownerRemedy,
  }),
  "sandbox-read-only": (p: { path: string; writable: readonly string[] }) => ({
    severity: "problem",
    text: `the unit does not let the service write to ${p.path}`,
    remedy: `systemctl edit etcd, and add: [Service] ReadWritePaths=${p.path}; or use a directory below ${p.writable.join(", ")}`,
  }),
  "disk-space-ok": (p: { freeBytes: number }) => ({
    severity: "fine",
    text: `the disk has ${humanBytes(p.freeBytes)} free, enough for the quota and the WAL`,
  }),
  "disk-space-low": (p: { freeBytes: number; quotaBytes: number | null; quotaBytesMax: number }) => ({
    severity: "warning",
    text: `the disk has ${humanBytes(p.freeBytes)} free and ${p.quotaBytes === null ? "there is no quota" : `the quota is ${humanBytes(p.quotaBytes)}`}: it may fill up before the quota is reached`,
    remedy: `use a larger disk${p.quotaBytesMax > 0 ? `, or a quota of at most ${p.quotaBytesMax} bytes` : ""}`,
  }),

  // Bootstrap.
  ...mismatchCatalog,
  "bootstrap-proxy": () => ({ severity: "fine", text: "is used by the proxy to discover and refresh the member list" }),
  "bootstrap-ignored": () => ({
    severity: "fine",
    text: "is ignored: the existing data directory defines the cluster",
  }),
  "bootstrap-discovery": () => ({
    severity: "note",
    text: "members are found through discovery, which is queried only at startup",
    remedy: "no action is needed if the discovery service is reachable from this machine",
  }),
  "bootstrap-host-unresolved": (p: { host: string }) => ({
    severity: "warning",
    text: `cannot resolve the host ${p.host}`,
    remedy: "add the name to DNS or /etc/hosts, or use an IP address",
  }),
  "bootstrap-join": (p: { others: number }) => ({
    severity: "note",
    text: `this member joins a running cluster of ${p.others} others, which are contacted only at startup`,
    remedy: "run etcdctl member add, if you have not yet",
  }),
  "bootstrap-join-alone": () => ({
    severity: "problem",
    text: "this member joins a running cluster, but no other member is listed",
    remedy: "list all members, as etcdctl member add prints them",
  }),
  "bootstrap-single": () => ({ severity: "fine", text: "a new single-member cluster" }),
  "bootstrap-new": (p: { members: number }) => ({ severity: "fine", text: `a new cluster of ${p.members} members` }),
  "bootstrap-even": (p: { members: number; tolerated: number }) => ({
    severity: "warning",
    text: `${p.members} members tolerate ${p.tolerated} ${p.tolerated === 1 ? "failure" : "failures"}, no more than ${p.members - 1} would`,
    remedy: "use an odd number of members",
  }),

  // The clock.
  "clock-ok": (p: { now: string }) => ({ severity: "fine", text: `it is ${p.now}` }),
  "clock-implausible": (p: { now: string }) => ({
    severity: "warning",
    text: `it is ${p.now} on this machine`,
    remedy: clockRemedy,
  }),
  "clock-behind-data": (p: { now: string; writtenAt: string }) => ({
    severity: "warning",
    text: `it is ${p.now} on this machine, but data was written at ${p.writtenAt}`,
    remedy: clockRemedy,
  }),

  ...certificateExpiryCatalog,
  ...rejectionCatalog,
} satisfies FindingCatalog;

export const finding = findingFactory(checkConfigCatalog);
