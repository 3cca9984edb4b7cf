// etcd-backup(8), from the flags of the command that the service runs.

import { backupVariable } from "../../../src/admin/backup/settings.ts";
import { backupFlags } from "../../../src/bin/etcdctl/backup-flags.ts";
import { formatDefault } from "../../../src/platform/cli/flag.ts";
import { bold, italic, item, page, paragraph, section, verbatim } from "./roff.ts";
import type { PageDate } from "./settings-pages.ts";

const settings = backupFlags.map((flag) => {
  const text = flag.help.charAt(0).toUpperCase() + flag.help.slice(1);
  const initial = formatDefault(flag);
  return item(
    `${bold(backupVariable(flag.name))}=${italic(flag.kind)}`,
    `${text}.${initial === "" ? "" : ` Default: ${initial}.`}`,
  );
});

export function backupPage(dated: PageDate): string {
  const body = [
    section("Synopsis"),
    `${bold("systemctl enable --now etcd-backup.timer")}\n.br\n${bold("systemctl start etcd-backup")}\n`,
    section("Description"),
    paragraph(
      "etcd-backup.service takes a snapshot of the cluster, restores it into a scratch directory, reads the result, and compares it with the snapshot. It also compares the snapshot's hash with the members': if a majority differs, another member is tried, and if none confirms it, the backup is marked as unverified. Only then does the snapshot get its final name, and old backups are removed. If that fails, no backup is removed. If it or the copy fails, the service fails, and the journal has the reason; etcd-backup-retry.timer then starts it again after 15 minutes. Until a copy succeeds, only one backup a day counts towards the retention. etcd-backup.timer starts it every day. The timer is not enabled by default.",
    ),
    paragraph(
      "For etcd@NAME there are etcd-backup@NAME.service and etcd-backup@NAME.timer, with optional settings in /etc/etcd/NAME-backup.conf, and backups in /var/lib/etcd-backup/NAME.",
    ),
    section("Settings"),
    paragraph(
      "They are in /etc/etcd/backup.conf, which follows the rules of EnvironmentFile= in systemd.exec(5), or in the member's settings. Unknown names are rejected.",
    ),
    ...settings,
    item(
      `${bold("ETCDCTL_ENDPOINTS")}, ${bold("ETCDCTL_CACERT")}, ${bold("ETCDCTL_CERT")}, ${bold("ETCDCTL_KEY")}, ${bold("ETCDCTL_USER")}, ${bold("ETCDCTL_PASSWORD")}`,
      "How to reach the cluster, as with the options of etcdctl(1). The first endpoint with a quorum is used, or else another member of the same cluster. Without endpoints, ETCD_ADVERTISE_CLIENT_URLS of the member's settings is used, and with TLS the member's certificate.",
    ),
    section("Continuous backup"),
    paragraph(
      "With ETCD_BACKUP_CONTINUOUS=yes, etcd-backup-changes.service records everything that is written after the newest backup, in files beside it. etcdctl restore and etcdctl undo can then restore any revision or point in time. The service starts with etcd-backup.timer and with every backup. It moves to another member when its own is down, and starts from a new backup after a restore or recovery. etcdctl doctor reports its lag.",
    ),
    section("Copies"),
    paragraph(
      "With ETCD_BACKUP_COPY_TO, backups and recorded changes are copied to an S3 bucket, or by a custom command. The command is called as COMMAND put PATH NAME to store a file, COMMAND list to print the names, and COMMAND get NAME PATH to write a copy to a path. All members of a cluster may use one place, and no other cluster's backups go there without consent. Remote copies are never replaced or deleted. If a copy fails, the service fails, and the next run copies what is missing.",
    ),
    paragraph(
      "With ETCD_BACKUP_ENCRYPT_TO, the copies are encrypted to public keys of age(1), and include the CA and the member list. Local backups are not encrypted. etcdctl restore --from URL --identity KEY starts the rebuilding of a cluster on new machines.",
    ),
    section("Retention"),
    paragraph(
      "After a successful backup, the newest ETCD_BACKUP_KEEP backups are kept and older ones removed. Backups older than ETCD_BACKUP_KEEP_FOR are removed as well, except the newest ETCD_BACKUP_KEEP_AT_LEAST. If an old backup has a higher revision than the new one, the cluster was reset or is another one: nothing is removed until the new backups alone fill the retention, the last one that is ahead is kept, and a warning says so. An unverified backup never displaces the last verified one. Files with other names are never removed: rename a backup to keep it forever.",
    ),
    section("Files"),
    item(
      italic("/var/lib/etcd-backup/default/etcd-TIME-rREVISION.db"),
      "A backup, in the format of etcdctl snapshot save. The name has the time in UTC, and the revision.",
    ),
    item(
      italic("/var/lib/etcd-backup/default/etcd-TIME-rREVISION.FIRST.changes"),
      "The changes recorded after that backup, starting at revision FIRST. The file is removed with the backup.",
    ),
    item(
      italic("/var/cache/etcd-backup/etcd_backup_default.prom"),
      "Metrics for the textfile collector of node_exporter: time, size and revision of the last successful backup, the number of backups, and the result of the last run. Alerts for them are in /usr/share/etcd/prometheus.",
    ),
    item(
      italic("/var/cache/etcd-backup/etcd_backup_default.changes.prom"),
      "Metrics of continuous backup: the time until which all changes are recorded, their last revision, and the result of their last copy.",
    ),
    paragraph("Neither removing nor purging the package removes a backup."),
    section("Examples"),
    paragraph("Restore the member of this machine, m1:"),
    verbatim("etcdctl restore --latest"),
    paragraph("Then, on each other machine of the cluster:"),
    verbatim("etcdctl restore --like m1"),
    paragraph("Revert the last change to a key:"),
    verbatim("etcdctl undo /app/config"),
    paragraph(
      "etcdutl snapshot restore and etcdutl cluster restore do the same manually, and for other data directories: see etcdutl(1).",
    ),
    section("See also"),
    `${bold("etcdctl")}(1), ${bold("etcdutl")}(1), ${bold("etcd")}(8), ${bold("systemd.timer")}(5)\n`,
  ];
  const head = {
    name: "etcd-backup",
    section: 8,
    short: "daily backups of an etcd cluster, verified by a restore",
    ...dated,
  } as const;
  return page(head, body.join(""));
}
