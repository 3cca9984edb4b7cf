// How the remedy of each of doctor's findings is tested. Paths are relative to `test`.

export type Row =
  /** There is no remedy, or it names no command that changes anything. */
  | { readonly kind: "no-command" }
  /** These files cause the state, run the commands as printed, and see the finding go. */
  | { readonly kind: "tested"; readonly files: readonly string[] }
  /** docs/internals/testing/suites.md lists these. */
  | { readonly kind: "impossible"; readonly reason: string };

const noCommand: Row = { kind: "no-command" };
const testedIn = (...files: string[]): Row => ({ kind: "tested", files });

const oneMember = "remedies/one-member.test.ts";
const access = "remedies/leftover-access.test.ts";
const members = "remedies/members.full.test.ts";
const data = "remedies/data.full.test.ts";
const certificates = "remedies/certificates.full.test.ts";
const upstream = "remedies/upstream.full.test.ts";
const memberFaults = "faults/member-faults.ts";
const siteFaults = "faults/site-faults.ts";

export const remedyTable: Readonly<Record<string, Row>> = {
  "access-unrestricted": noCommand,
  "admin-locked-out": noCommand,
  "alarm-corrupt": testedIn(siteFaults, data),
  "alarm-nospace": testedIn(siteFaults, upstream),
  "alarms-none": noCommand,
  "backend-commit-ok": noCommand,
  "backend-commit-slow": noCommand,
  "backup-copy-failed": testedIn(siteFaults),
  "backup-future": testedIn(siteFaults),
  "backup-missing": testedIn(oneMember),
  "backup-not-configured": testedIn(oneMember),
  "backup-not-enabled": testedIn(oneMember),
  "backup-of-cluster": noCommand,
  "backup-pending": testedIn(oneMember),
  "backup-recent": noCommand,
  "backup-stale": testedIn(oneMember, siteFaults),
  "backup-unit-hidden": noCommand,
  "backup-unreadable": noCommand,
  "backup-unverified": testedIn(members),
  "certificate-expired": testedIn(certificates, "lifecycle/expired-ca.full.test.ts"),
  "certificate-expiring": testedIn(memberFaults, certificates),
  "certificate-rejected": noCommand,
  "certificate-valid": noCommand,
  "client-memory-high": noCommand,
  "clock-differs": {
    kind: "impossible",
    reason: "timedatectl needs a time server. The fault matrix resets a simulated clock in its place.",
  },
  "clock-skew": noCommand,
  "clocks-ok": noCommand,
  "clocks-unknown": noCommand,
  "cluster-differs": noCommand,
  "cluster-id-mismatch": noCommand,
  "compaction-missing": noCommand,
  "connection-unencrypted": noCommand,
  "cpu-wait-high": noCommand,
  "data-damaged": testedIn(memberFaults, data),
  "data-disputed": testedIn(data),
  "data-diverged": testedIn(memberFaults, "server/repair/revert-majority.ts"),
  "data-failing-disk": testedIn(data),
  "data-kept": testedIn("server/repair/reverted-majority.full.test.ts"),
  "data-repaired": noCommand,
  "data-repairing": testedIn(data),
  "database-fragmented": testedIn(upstream),
  "database-near-quota": testedIn(oneMember, upstream),
  "database-size-ok": noCommand,
  "disk-full": noCommand,
  "disk-nearly-full": noCommand,
  "disk-slow": noCommand,
  "file-descriptors-high": noCommand,
  "hash-mismatch": testedIn(data),
  "hashes-disputed": noCommand,
  "hashes-ok": noCommand,
  "hashes-unknown": noCommand,
  "keys-left": testedIn(access),
  "leader-mismatch": noCommand,
  "cors-allows-all": noCommand,
  "login-required": noCommand,
  "machine-lost": testedIn(access),
  "member-cloned": testedIn(members),
  "member-unstarted": testedIn(members),
  "members-not-queried": noCommand,
  "metrics-unavailable": noCommand,
  "peer-urls-dead": testedIn(members),
  "peers-unreachable": noCommand,
  "proxies-cloned": testedIn(members),
  "proxy-cluster-differs": noCommand,
  "proxy-no-leader": noCommand,
  "proxy-no-members": testedIn(members),
  "quorum-lost": testedIn(siteFaults, members),
  "quorum-ok": noCommand,
  "quorum-unknown": noCommand,
  "recorder-behind": noCommand,
  "recorder-copy-failed": testedIn(oneMember),
  "recorder-current": noCommand,
  "recorder-stopped": testedIn(oneMember),
  "release-differs": testedIn(members),
  "renewal-blocked": testedIn(certificates),
  "restart-pending": testedIn(memberFaults),
  "role-differs": noCommand,
  "root-certificate-left": testedIn(access),
  "server-error": noCommand,
  "server-no-leader": noCommand,
  "server-unreachable": testedIn(memberFaults),
  "service-not-enabled": testedIn("appliance/sections/backup"),
  "service-status": noCommand,
  "service-unit-hidden": noCommand,
  "setting-differs": testedIn(memberFaults),
  "settings-peer-urls-differ": testedIn(members),
  "settings-unchecked": noCommand,
  "settings-unreadable": noCommand,
  "settings-unstartable": {
    kind: "impossible",
    reason: "It repeats the remedies of etcd --check-config, whose commands need an installed unit.",
  },
  "tls-verification-disabled": noCommand,
  "versions-mixed": noCommand,
  "versions-ok": noCommand,
  "voters-even": noCommand,
  "voters-ok": noCommand,
  "voters-single": testedIn(members),
  "voters-too-many": noCommand,
  "wal-fsync-ok": noCommand,
  "wal-fsync-slow": noCommand,
};
