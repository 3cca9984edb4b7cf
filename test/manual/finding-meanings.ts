// What each code of `etcdctl doctor` and `etcd --check-config` means. The type check fails if a code of the catalogs is
// missing here, or if its sentence does not name all of its parameters.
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

type Meanings<Catalog extends FindingCatalog> = {
  readonly [Code in Exclude<keyof Catalog, CertificateCode>]: Parameters<Catalog[Code]> extends [infer Params]
    ? TextWith<keyof Params>
    : string;
};

export const certificateMeanings = {
  "certificate-valid": "It needs no renewal yet",
  "certificate-expiring": "It expires soon",
  "certificate-expired": "It has expired",
} as const satisfies Record<CertificateCode, string>;

export const certificateParams: TextWith<keyof Parameters<(typeof certificateExpiryCatalog)[CertificateCode]>[0]> =
  "The parameters are the `date` of expiry and `daysLeft`, and may include the `file`, its `setting` and its `holder`.";

export const doctorMeanings = {
  "alarm-corrupt": "CORRUPT is raised for `member` (`memberId`); the members in `unchecked` were not compared",
  "alarm-nospace": "NOSPACE is raised for `member` (`memberId`); compact up to `revision`",
  "alarms-none": "No alarm is raised",
  "backend-commit-ok": "Backend commits take `p99Ms`",
  "backend-commit-slow": "Backend commits take `p99Ms`, more than `limitMs`",
  "backup-copy-failed": "`unit` cannot copy backups (`reason`)",
  "backup-future": "The newest backup of `unit`, `path`, has the future date `takenAt`",
  "backup-missing": "`path` has no backup of `unit`",
  "backup-not-configured": "No backups were found; `setting` selects their location",
  "backup-recent": "The newest backup, `path`, is `ageHours` old",
  "backup-stale": "The newest backup of `unit`, `path`, is too old (`ageHours`)",
  "backup-unreadable": "The backups that `setting` selects cannot be read (`reason`)",
  "backup-unverified": "The newest backup of `unit`, `path`, is unverified (`reason`)",
  "client-memory-high": "Over half of `budgetBytes` was in use; the largest `clients` held `clientBytes`",
  "clock-differs": "The member's clock is `aheadMs` ahead of `peer`",
  "clock-skew": "The clock of `endpoint` is `aheadMs` ahead of this machine",
  "clocks-ok": "The clocks agree",
  "clocks-unknown": "Not every server reports its time",
  "cluster-id-mismatch": "The endpoints belong to several `clusters`",
  "connection-unencrypted": "The connection has no TLS",
  "cpu-wait-high": "The member waited for a CPU during `waitPercent` of the last minute",
  "data-damaged": "A file is damaged (`detail`, `remedy`)",
  "data-disputed": "No majority confirms the member's data (`detail`, `remedy`)",
  "data-diverged": "The member's data differs from the majority's (`detail`, `remedy`)",
  "data-failing-disk": "The member needs repairs too often (`detail`, `remedy`)",
  "data-repaired": "The member had recent `repairs`, the last one for `reason`",
  "data-repairing": "The member is repairing its data (`detail`, `remedy`)",
  "database-fragmented": "The database uses `sizeBytes` of `quotaBytes`; `freeBytes` can be reclaimed",
  "database-near-quota": "The database's `sizeBytes` approaches `quotaBytes`",
  "database-size-ok": "The database uses `sizeBytes` of `quotaBytes`",
  "disk-full": "The disk is full",
  "disk-nearly-full": "The disk is `usedPercent` full, with `freeBytes` left",
  "disk-slow": "Recent WAL fsyncs take `fsyncMs`",
  "file-descriptors-high": "The `open` descriptors approach their `limit`",
  "hash-mismatch": "The member differs from the majority, `peers`, at `revision`",
  "hashes-disputed": "`peers` differ at `revision`, and no majority agrees",
  "hashes-ok": "`peers` have the same data at `revision`",
  "hashes-unknown": "Some members could not be compared (`reason`)",
  "leader-mismatch": "Members report different leaders",
  "member-unstarted": "`memberId` at `peerUrls` was added but never started",
  "members-not-queried": "`skipped` of the `members` were not queried",
  "metrics-unavailable": "The client URL serves no metrics",
  "peers-unreachable": "The member cannot reach `peers`",
  "proxy-no-leader": "None of the proxy's members has a leader",
  "proxy-no-members": "The proxy reaches no member",
  "quorum-lost": "There is no quorum (`reason`, `isMajorityRunning`); the members in `silent` do not respond",
  "quorum-ok": "There is a quorum; `isUnanimous` if all follow one leader",
  "quorum-unknown": "A quorum could not be confirmed (`reason`)",
  "recorder-behind": "The recorder `unit` is `lagSeconds` behind (`reason`)",
  "recorder-copy-failed": "The recorder `unit` cannot copy its files (`reason`)",
  "recorder-current": "Changes are recorded up to `revision`, as of `lagSeconds` ago",
  "recorder-stopped": "The recorder `unit` for `path` is not running",
  "release-differs": "The member has release `running`, but `peer` has `peerValue`",
  "restart-pending": "The `running` release is not the `installed` one",
  "server-error": "The server reports the error `message`",
  "server-no-leader": "The member has no leader; `isIsolated` if the others have a quorum",
  "server-unreachable": "The server does not respond (`reason`, `cause`)",
  "setting-differs": "`setting` is `value`, but `peerValue` on `peer`",
  "tls-verification-disabled": "Server certificates are not verified",
  "versions-mixed": "Members run different `versions`",
  "versions-ok": "All queried members run `version`",
  "voters-even": "The number of `voters` is even, which adds no `tolerated` failure",
  "voters-ok": "The `voters` survive `tolerated` failures",
  "voters-single": "There is only one voter",
  "voters-too-many": "The `voters` exceed `limit`; each write waits for `quorum` of them",
  "wal-fsync-ok": "WAL fsyncs take `p99Ms`",
  "wal-fsync-slow": "WAL fsyncs take `p99Ms`, more than `limitMs`",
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
  "certificate-not-yet-valid": "The certificate is not valid before `validFrom`",
  "clock-behind-data": "The time `now` is before the last write, `writtenAt`",
  "clock-implausible": "The time `now` is implausible",
  "clock-ok": "The time `now` is plausible",
  "data-dir-conflict": "Another configured directory holds a member (`message`)",
  "data-dir-empty": "`path` is empty",
  "data-dir-for-proxy": "`path` is for the proxy's member list",
  "data-dir-foreign-files": "`path` contains the unrelated files `names`",
  "data-dir-import-pending": "Upstream's data in `path` will be imported",
  "data-dir-import-unfinished": "The next start completes an import in `path`",
  "data-dir-member": "`path` holds a member (`isRunning`)",
  "data-dir-missing": "`path` will be created",
  "data-dir-permissive": "The `mode` of `path` gives other users access",
  "data-dir-proxy": "`path` holds a proxy, so a proxy will start",
  "data-dir-restore-unfinished": "A restore was interrupted (`message`)",
  "data-dir-damaged": "The member will start, but some values are damaged (`detail`, `remedy`)",
  "data-dir-needs-repair":
    "The next start has to repair the data (`detail`), and may need the other members (`needsOthers`)",
  "data-dir-unusable": "The WAL or the backend prevents a start (`detail`, `remedy`)",
  "data-dir-unreadable": "The data directory cannot be read (`reason`)",
  "data-dir-upstream": "`path` holds upstream's data, which needs an import",
  "directory-inaccessible": "`path` cannot be used (`reason`)",
  "directory-not-creatable": "`path` cannot be created (`reason`)",
  "disk-space-low": "`freeBytes` suffices for `quotaBytesMax`, but not for `quotaBytes`",
  "disk-space-ok": "`freeBytes` suffices for the quota and the WAL",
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
  "sandbox-read-only": "`path` is outside the unit's `writable` directories",
  "setting-invalid": "The `value` of `setting` in the source `from` is invalid (`reason`, `allowed`, `hint`)",
  "setting-warning": "A setting causes the warning `message` with `fields`",
  "settings-file-unreadable": "The settings file cannot be read (`reason`)",
  "socket-not-creatable": "The socket `url` cannot be created (`reason`)",
  "socket-path-occupied": "`url` exists and is not a socket",
  "socket-path-too-long": "The path of `url` exceeds `limitBytes`",
  "tls-file-invalid": "`path` cannot be used for TLS (`reason`)",
  "tls-file-unreadable": "A TLS file cannot be read (`reason`)",
  "tls-suites-unavailable": "The cipher suites are unusable (`reason`)",
} as const satisfies Meanings<typeof checkConfigCatalog>;
