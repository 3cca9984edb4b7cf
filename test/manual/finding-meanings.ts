// What each code of `etcdctl doctor` and `etcd --check-config` means. Severities and remedies come from the catalogs.
// The type check fails if a code of the catalogs is missing here, or if its sentence does not name all its parameters.
import type { doctorCatalog } from "../../src/admin/doctor/catalog.ts";
import type { certificateExpiryCatalog, FindingCatalog } from "../../src/platform/base/index.ts";
import type { checkConfigCatalog } from "../../src/server/check-config/catalog.ts";

/** A text that has each name in backticks. Inferring the parameter turns the union of patterns into an intersection. */
type TextWith<Names> = (Names extends string ? (text: `${string}\`${Names}\`${string}`) => void : never) extends (
  text: infer Text,
) => void
  ? Text
  : never;

type CertificateCode = keyof typeof certificateExpiryCatalog;

export interface Row<Meaning = string, Params = object> {
  readonly meaning: Meaning;
  /** Alerts that report the same fault. A rule that selects the finding's code need not be listed. */
  readonly alerts?: readonly string[];
  /** The parameters with which the catalog gives each variant of the remedy, by the label of the variant. */
  readonly cases?: Readonly<Record<string, { readonly [Name in keyof Params]?: Params[Name] | undefined }>>;
  /** A link to the procedure. */
  readonly see?: string;
}

type Meanings<Catalog extends FindingCatalog> = {
  readonly [Code in Exclude<keyof Catalog, CertificateCode>]: Parameters<Catalog[Code]> extends [infer Params]
    ? TextWith<keyof Params> | Row<TextWith<keyof Params>, Params>
    : string | Row;
};

export const certificateMeanings = {
  "certificate-valid": "It needs no renewal yet",
  "certificate-expiring": {
    meaning: "It expires within 30 days, or a CA within 180. The alert fires 14 days ahead",
    alerts: ["EtcdCertificateEndsSoon"],
    cases: { "": { holder: undefined, isCa: undefined }, "For a CA": { holder: undefined, isCa: true, daysLeft: 1 } },
    see: "[Renew certificates](../guide/maintain.md#renew-certificates)",
  },
  "certificate-expired": {
    meaning: "It has expired",
    alerts: ["EtcdCertificateEnded"],
    cases: { "": { holder: undefined, isCa: undefined }, "For a CA": { holder: undefined, isCa: true, daysLeft: -1 } },
    see: "[Replace an expired CA](../how-to/tls.md#replace-an-expired-ca)",
  },
} as const satisfies Record<CertificateCode, string | Row>;

export const certificateParams: TextWith<keyof Parameters<(typeof certificateExpiryCatalog)[CertificateCode]>[0]> =
  "The parameters are the `date` of expiry and `daysLeft`, and may include the `file`, its `setting`, its `holder` and `isCa`.";

export const doctorMeanings = {
  "admin-locked-out": {
    meaning: "No user with the role root can log in at this member",
    see: "[Forgotten root password](../how-to/root-password.md)",
  },
  "alarm-corrupt": {
    meaning: "CORRUPT is raised for `member` (`memberId`); the members in `unchecked` were not compared",
    cases: { "": { unchecked: undefined } },
    see: "[The CORRUPT alarm](../how-to/repair.md#the-corrupt-alarm)",
  },
  "alarm-nospace": {
    meaning: "NOSPACE is raised for `member` (`memberId`); compact up to `revision`",
    see: "[Free space](../guide/recover.md#free-space)",
  },
  "alarms-none": "No alarm is raised",
  "backend-commit-ok": "Backend commits take `p99Ms`",
  "backend-commit-slow": {
    meaning: "Backend commits take `p99Ms`, more than `limitMs`; with `isCpuStarved`, the disk may not be the cause",
    alerts: ["EtcdSlowStore"],
    cases: { "": { isCpuStarved: false }, "If it waits for a CPU": { isCpuStarved: true } },
  },
  "backup-copy-failed": {
    meaning: "`unit` cannot copy backups (`reason`)",
    alerts: ["EtcdBackupNotCopied"],
    cases: { "": { unit: "etcd-backup" } },
  },
  "backup-future": {
    meaning: "The newest backup of `unit`, `path`, has the future date `takenAt`",
    alerts: ["EtcdBackupInFuture"],
    cases: { "": { unit: "etcd-backup" } },
  },
  "backup-missing": {
    meaning: "`path` has no backup of `unit`",
    alerts: ["EtcdBackupFails"],
    cases: { "": { unit: "etcd-backup" } },
    see: "[A backup fails](errors.md#a-backup-fails)",
  },
  "backup-not-configured": {
    meaning: "No backups were found; `setting` selects their location",
    cases: { "": { setting: "--backup" } },
    see: "[Back up](../guide/back-up.md)",
  },
  "backup-not-enabled": {
    meaning: "This machine has a member, but no backups, and the timer of `unit` is not enabled",
    cases: { "": { unit: "etcd-backup" } },
    see: "[Back up](../guide/back-up.md)",
  },
  "backup-of-cluster":
    "This machine has no recent verified backup. The cluster's newest is on `machine`, and `ageHours` old",
  "backup-pending": {
    meaning: "The timer of `unit` was enabled within the last hour, and there is no backup yet",
    cases: { "": { unit: "etcd-backup" } },
  },
  "backup-recent": "The newest backup, `path`, is `ageHours` old",
  "backup-stale": {
    meaning: "The newest backup of `unit`, `path`, is too old (`ageHours`)",
    alerts: ["EtcdBackupOld", "EtcdBackupFails"],
    cases: { "": { unit: "etcd-backup" } },
    see: "[A backup fails](errors.md#a-backup-fails)",
  },
  "backup-unit-hidden": "The operator's unit in `path` has the name of a packaged backup unit",
  "backup-unreadable": {
    meaning: "The backups that `setting` selects cannot be read (`reason`)",
    cases: { "": { setting: "--backup" } },
  },
  "backup-unverified": {
    meaning: "The newest backup of `unit`, `path`, is unverified (`reason`)",
    alerts: ["EtcdBackupUnverified"],
    cases: { "": { unit: "etcd-backup" } },
    see: "[Verification](backups.md#verification)",
  },
  "client-memory-high": {
    meaning: "Over half of `budgetBytes` was in use; the largest `clients` held `clientBytes`",
    see: "[The memory budget](limits.md#the-memory-budget)",
  },
  "clock-differs": "The member's clock is `aheadMs` ahead of `peer`; the limit is 2 s",
  "clock-skew": "The clock of `endpoint` is `aheadMs` ahead of this machine",
  "clocks-ok": "The clocks agree",
  "clocks-unknown": "Not every server reports its time",
  "cluster-differs": "The settings list `peers` that the member's cluster does not have",
  "cluster-id-mismatch": {
    meaning: "The endpoints belong to several `clusters`",
    cases: { "": { clusters: [] } },
    see: "[Replace a member](../guide/members.md#replace-a-member)",
  },
  "access-unrestricted": {
    meaning: "The member listens on the network, requires no client certificate there, and authentication is off",
    see: "[Move to TLS](../how-to/enable-tls.md)",
  },
  "certificate-rejected": {
    meaning:
      "Others will reject the certificate in `setting`; `reason` is `serverAuth`, `clientAuth`, `host`, `chain` or `malformed`",
    see: "[TLS](../how-to/tls.md)",
  },
  "compaction-missing": {
    meaning: "No queried member has automatic compaction, and no client has ever compacted",
    see: "[Quota and compaction](sizing.md#quota-and-compaction)",
  },
  "service-not-enabled": "`unit` is running, but is not enabled",
  "connection-unencrypted": {
    meaning: "The connection, or a client URL of this machine's server on the network, has no TLS",
    see: "[Move to TLS](../how-to/enable-tls.md)",
  },
  "cpu-wait-high": {
    meaning: "The member waited for a CPU during `waitPercent` of the last minute, over 25%",
    see: "[Busy hosts](sizing.md#busy-hosts)",
  },
  "data-damaged": {
    meaning: "A file is damaged (`detail`, `remedy`)",
    alerts: ["EtcdDataNotIntact"],
    cases: { "": { remedy: "follow the printed remedy" } },
    see: "[Repair](../how-to/repair.md#when-a-member-needs-you)",
  },
  "data-disputed": {
    meaning: "No majority confirms the member's data (`detail`, `remedy`)",
    alerts: ["EtcdDataNotIntact"],
    cases: { "": { remedy: "follow the printed remedy" } },
    see: "[Repair](../how-to/repair.md#when-a-member-needs-you)",
  },
  "data-diverged": {
    meaning: "The member's data differs from the majority's (`detail`, `remedy`)",
    alerts: ["EtcdDataNotIntact"],
    cases: { "": { remedy: "follow the printed remedy" } },
    see: "[Repair](../how-to/repair.md#when-a-member-needs-you)",
  },
  "data-failing-disk": {
    meaning: "The member needs repairs too often (`detail`, `remedy`)",
    alerts: ["EtcdDataNotIntact"],
    cases: { "": { remedy: "follow the printed remedy" } },
    see: "[Repair](../how-to/repair.md#when-a-member-needs-you)",
  },
  "data-kept": {
    meaning:
      "A snapshot or a repair has replaced a backend that may have had the only copy of some writes. It is kept at `path`",
    see: "[Repair](../how-to/repair.md#a-member-has-kept-its-backend)",
  },
  "data-repaired": "The member had `repairs` in the last seven days, the last one for `reason`",
  "data-repairing": {
    meaning: "The member is repairing its data (`detail`, `remedy`)",
    alerts: ["EtcdRepairIsSlow"],
    cases: { "": { remedy: "" } },
    see: "[Repair](../how-to/repair.md#when-a-member-needs-you)",
  },
  "database-fragmented": "The database uses `sizeBytes` of `quotaBytes`; `freeBytes` can be reclaimed",
  "database-near-quota": {
    meaning: "The database's `sizeBytes` approaches `quotaBytes`",
    alerts: ["EtcdSpaceRunsOut", "EtcdSpaceRunsOutSoon"],
    see: "[Free space](../guide/recover.md#free-space)",
  },
  "database-size-ok": "The database uses `sizeBytes` of `quotaBytes`",
  "disk-full": "The disk is full",
  "disk-nearly-full": "The disk is `usedPercent` full, at least 90%, with `freeBytes` left",
  "disk-slow": "Recent WAL fsyncs take `fsyncMs`: over 250 ms on average, or one over 2 s",
  "file-descriptors-high": {
    meaning: "The `open` descriptors approach their `limit`",
    alerts: ["EtcdFilesRunOut"],
  },
  "hash-mismatch": {
    meaning: "The member differs from the majority, `peers`, at `revision`",
    see: "[Replace a member](../guide/members.md#replace-a-member)",
  },
  "hashes-disputed": {
    meaning: "`peers` differ at `revision`, and no majority agrees",
    see: "[Restore a backup](../guide/recover.md#restore-a-backup)",
  },
  "hashes-ok": "`peers` have the same data at `revision`",
  "hashes-unknown": "Some members could not be compared (`reason`)",
  "leader-mismatch": "Members report different leaders",
  "cors-allows-all": "`--cors` is `*`, so web pages of all sites can send requests to the server",
  "login-required": "Some checks were skipped, because they need a user with the role `root`",
  "keys-left": "`path` has keys that were written for another machine, which has confirmed that it uses them",
  "root-certificate-left": "The certificate for root that `init` of release 1.4 or earlier wrote on `machine` is valid",
  "machine-lost": "The member of `machineId` was removed, but the machine is not revoked",
  "member-unstarted": "`memberId` at `peerUrls` was added but never started",
  "members-not-queried":
    "`skipped` of the `members` were not queried; if `isProxied`, run doctor on a member's machine",
  "metrics-unavailable": "The client URL serves no metrics",
  "member-cloned": {
    meaning: "The member rejects a second process with the ID of `peer`, which connects from `address`",
    see: "[Cloned machines](../how-to/repair.md#cloned-machines)",
  },
  "peer-urls-dead": "The member is connected to `peers`, but new connections to one of their peer URLs fail",
  "peers-unreachable": "The member cannot reach `peers`",
  "renewal-blocked": {
    meaning:
      "The member cannot renew its certificates; `reason` is `no-ca`, `other-ca`, `revoked`, `failing` or `unreplaceable`",
    cases: {
      "`no-ca`": { reason: "no-ca" },
      "`other-ca` or `revoked`": { reason: "revoked" },
      "`failing`": { reason: "failing" },
      "`unreplaceable`": { reason: "unreplaceable" },
    },
    see: "[A member missed the rotation](../how-to/tls.md#a-member-missed-the-rotation)",
  },
  "proxies-cloned": "Each of that many `certificates` is used by several running proxies",
  "proxy-cluster-differs": {
    meaning: "The proxy follows another cluster than its settings name",
    see: "[Following the cluster](reverse-proxy.md#following-the-cluster)",
  },
  "proxy-no-leader": "None of the proxy's members has a leader",
  "proxy-no-members": {
    meaning: "The proxy reaches no member; `reason` is `unreachable`, or its certificate is `expired` or `rejected`",
    cases: { "": { reason: "unreachable" }, "If its certificate is expired or rejected": { reason: "expired" } },
  },
  "quorum-lost": {
    meaning: "There is no quorum (`reason`, `isMajorityRunning`); the members in `silent` do not respond",
    alerts: ["EtcdInsufficientMembers", "EtcdNoLeader"],
    cases: { "If a majority is silent": { isMajorityRunning: false }, "": { isMajorityRunning: true } },
    see: "[Recover from a lost quorum](../guide/recover.md#recover-from-a-lost-quorum)",
  },
  "quorum-ok": "There is a quorum; `isUnanimous` if all follow one leader",
  "quorum-unknown": "A quorum could not be confirmed (`reason`)",
  "recorder-behind": {
    meaning: "The recorder `unit` is `lagSeconds` behind (`reason`)",
    alerts: ["EtcdBackupChangesLag"],
    cases: { "": { unit: "etcd-backup-changes" } },
  },
  "recorder-copy-failed": {
    meaning: "The recorder `unit` cannot copy its files (`reason`)",
    alerts: ["EtcdBackupChangesNotCopied"],
    cases: { "": { unit: "etcd-backup-changes" } },
  },
  "recorder-current": "Changes are recorded up to `revision`, as of `lagSeconds` ago",
  "recorder-stopped": {
    meaning: "The recorder `unit` for `path` is not running",
    alerts: ["EtcdBackupChangesLag"],
    cases: { "": { unit: "etcd-backup-changes" } },
  },
  "release-differs": {
    meaning: "The member has release `running`, but `peer` has `peerValue`",
    see: "[Upgrade](../guide/maintain.md#upgrade)",
  },
  "restart-pending": "The `running` release is not the `installed` one",
  "role-differs": "The data gives the server another role (`actual`) than its settings",
  "server-error": "The server reports the error `message`",
  "server-no-leader": {
    meaning: "The member has no leader; `isIsolated` if the others have a quorum",
    alerts: ["EtcdNoLeader"],
    cases: { "": { isIsolated: false }, "If the others have a quorum": { isIsolated: true } },
  },
  "server-unreachable": {
    meaning: "The server does not respond (`reason`, `cause`)",
    alerts: ["EtcdMemberDown"],
    cases: { "`refused`": { cause: "refused" }, "`timeout`": { cause: "timeout" }, "`tls`": { cause: "tls" } },
    see: "[Replace a member](../guide/members.md#replace-a-member) whose machine is lost",
  },
  "service-status": {
    meaning: "The `status` line of this machine's `unit`; shown if there is a fault",
    cases: { "": { unit: "etcd" } },
  },
  "service-unit-hidden": {
    meaning: "The unit in `path` runs the member instead of the packaged one",
    see: "[Adopt the packaged unit](installations.md#adopt-the-packaged-unit)",
  },
  "setting-differs": {
    meaning: "`setting` is `value`, but `peerValue` on `peer`. A path or a key is only `set` or `unset`",
    see: "[Change a setting](../guide/maintain.md#change-a-setting)",
  },
  "settings-peer-urls-differ": "The `urls` in this machine's `setting` do not match the member's `listed` peer URLs",
  "settings-unchecked": "Doctor could not run the check of this machine's settings",
  "settings-unreadable": "A source of this machine's settings cannot be read (`reason`)",
  "settings-unstartable": {
    meaning: "This machine's settings would stop its next start (`reason`, `remedy`)",
    cases: { "": { remedy: "correct the settings as printed; etcd --check-config has the details" } },
  },
  "tls-verification-disabled": "Server certificates are not verified",
  "versions-mixed": "Members run different `versions`",
  "versions-ok": "All queried members run `version`",
  "voters-even": {
    meaning: "The number of `voters` is even, which adds no `tolerated` failure",
    see: "[Members](../guide/members.md)",
  },
  "voters-ok": "The `voters` survive `tolerated` failures",
  "voters-single": "There is only one voter",
  "voters-too-many": "The `voters` exceed `limit`; each write waits for `quorum` of them",
  "wal-fsync-ok": "WAL fsyncs take `p99Ms`",
  "wal-fsync-slow": {
    meaning: "WAL fsyncs take `p99Ms`, more than `limitMs`; with `isCpuStarved`, the disk may not be the cause",
    alerts: ["EtcdSlowLog"],
    cases: { "": { isCpuStarved: false }, "If it waits for a CPU": { isCpuStarved: true } },
  },
} as const satisfies Meanings<typeof doctorCatalog>;

export const checkConfigMeanings = {
  "advertise-loopback": "The advertised `url` is a loopback address",
  "advertise-wildcard": "The advertised `url` is a wildcard address",
  "auth-token-invalid": "The token settings are unusable (`reason`)",
  "bootstrap-discovery": "Discovery is queried only at startup",
  "bootstrap-even": "The number of `members` is even, which adds no `tolerated` failure",
  "bootstrap-host-unresolved": "`host` does not resolve",
  "bootstrap-ignored": "The existing data defines the cluster",
  "bootstrap-join": "The member joins `others`, which are contacted only at startup",
  "bootstrap-join-alone": "The joining member lists no other member",
  "bootstrap-new": "The `members` form a new cluster",
  "bootstrap-proxy": "The proxy discovers the members",
  "bootstrap-single": "One member forms a new cluster",
  "certificate-host-mismatch": "The certificate does not cover `host` of the advertised `url`",
  "certificate-rejected": "Others will reject the certificate in `setting`, for the same `reason` as in doctor",
  "certificate-not-yet-valid": "The certificate is not valid before `validFrom`",
  "clock-behind-data": "The time `now` is before the last write, `writtenAt`",
  "clock-implausible": "The time `now` is implausible",
  "clock-ok": "The time `now` is plausible",
  "cluster-differs": "The settings list `peers` that the member's cluster does not have",
  "data-dir-conflict": "A new member would start although one seems to exist elsewhere (`message`, `remedy`)",
  "data-dir-damaged": "The member will start, but some values are damaged (`detail`, `remedy`)",
  "data-dir-doubtful": "The settings suggest that the real member is elsewhere (`message`, `remedy`)",
  "data-dir-empty": "`path` is empty",
  "data-dir-for-proxy": "`path` is for the proxy's member list",
  "data-dir-foreign-files": "`path` contains the unrelated files `names`",
  "data-dir-import-pending": "Upstream's data in `path` will be imported",
  "data-dir-member": "`path` holds a member (`isRunning`)",
  "data-dir-missing": "`path` will be created",
  "data-dir-needs-repair":
    "The next start has to repair the data (`detail`), and may need the other members (`needsOthers`)",
  "data-dir-permissive": "The `mode` of `path` gives other users access",
  "data-dir-proxy": "`path` holds a proxy, so a proxy will start",
  "data-dir-restore-unfinished": "A restore or an import was interrupted (`message`)",
  "data-dir-unreadable": "The data directory cannot be read (`reason`)",
  "data-dir-unusable": "The WAL or the backend prevents a start (`detail`, `remedy`)",
  "data-dir-upstream": "`path` holds upstream's data, which needs an import",
  "directory-inaccessible": "`path` cannot be used (`reason`)",
  "directory-not-creatable": "`path` cannot be created (`reason`)",
  "disk-space-low": "`freeBytes` suffices for `quotaBytesMax`, but not for `quotaBytes`",
  "disk-space-ok": "`freeBytes` suffices for the quota and the WAL",
  "host-user-exposed": "A proxy with a host `user` cannot listen on `url`",
  "key-mismatch": "The key does not match the certificate in `certificateSetting`",
  "key-world-readable": "All users can read the key `path` (`mode`)",
  "limits-file-invalid": "The limits file is invalid (`reason`)",
  "listen-failed": "`url` cannot be bound (`reason`, `errno`)",
  "listen-in-use-by-member": "This member already listens on `url`",
  "listen-ok": "`url` is available",
  "listen-overlap": "`url` collides with another listen URL of the same settings (`reason`)",
  "listen-privileged-port": "`account` needs a capability to bind `url`",
  "listen-unencrypted": "`url` is plain HTTP on a network address",
  "log-output-unusable": "The log `path` cannot be opened (`reason`)",
  "peers-file-unwritable": "`path`, which guards against a split cluster, cannot be written (`reason`)",
  "renewal-inaccessible": "Certificates cannot be renewed until `paths` belong to `owner` (`reason`)",
  "renewal-read-only": "The unit forbids writing renewed certificates to `path`",
  "role-differs": "The data gives the server another role (`actual`) than its settings",
  "sandbox-forbids-jit": "The unit forbids executable memory",
  "sandbox-hides": "The unit hides `path`, unless it gets this `line`",
  "sandbox-kills": "The unit kills the process for a filtered system call",
  "sandbox-read-only": "`path` is outside the unit's `writable` directories",
  "setting-invalid": "The `value` of `setting` in the source `from` is invalid (`reason`, `allowed`, `hint`)",
  "setting-warning": "A setting causes the warning `message` with `fields`",
  "settings-file-missing": "An environment file that the unit requires does not exist",
  "settings-file-unreadable": "The settings file cannot be read (`reason`)",
  "socket-not-creatable": "The socket `url` cannot be created (`reason`)",
  "socket-path-occupied": "`url` exists and is not a socket",
  "socket-path-too-long": "The path of `url` exceeds `limitBytes`",
  "tls-file-invalid": "`path` cannot be used for TLS (`reason`)",
  "tls-file-unreadable": "A TLS file cannot be read (`reason`)",
  "tls-suites-unavailable": "The cipher suites are unusable (`reason`)",
  "unit-directory-linked": "`path` is a symbolic link, but systemd manages it through `property`",
  "unit-not-reloaded": "The unit has changed on disk",
  "unit-program-differs": "The unit starts `path`, which is not the appliance",
  "unit-settings-computed": "A script starts etcd, so its settings are unknown",
} as const satisfies Meanings<typeof checkConfigCatalog>;
