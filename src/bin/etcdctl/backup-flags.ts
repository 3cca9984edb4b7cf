// Flags of backup, restore and undo. The command tables load this file at every start, so it only has definitions.
import { backupDirectoryDefault, copyDefaults } from "../../admin/backup/settings.ts";
import type { Flag } from "../../platform/cli/index.ts";

/** Each can also be set by a variable: `--keep-for` by ETCD_BACKUP_KEEP_FOR. */
export const backupFlags: readonly Flag[] = [
  {
    name: "directory",
    kind: "string",
    initial: backupDirectoryDefault,
    help: "directory for backups; it also needs free space for two copies of the database",
  },
  { name: "keep", kind: "uint", initial: "14", help: "number of backups to keep; 0 for no limit" },
  { name: "keep-for", kind: "duration", help: "age at which backups are removed, such as 720h; 0s for no limit" },
  {
    name: "keep-at-least",
    kind: "uint",
    initial: "3",
    help: "number of newest backups to keep regardless of their age",
  },
  {
    name: "metrics-file",
    kind: "string",
    help: "file with the result for node_exporter's textfile collector; its name must end in .prom",
  },
  {
    name: "continuous",
    kind: "string",
    initial: "no",
    help: "yes: etcd-backup-changes.service records all changes between the backups, for a restore to any revision or second",
    choices: ["yes", "no"],
  },
  {
    name: "copy-to",
    kind: "string",
    help: "where each backup is copied to: an S3 bucket as https://HOST/BUCKET/PREFIX, or the path of a command",
  },
  {
    name: "copy-credentials",
    kind: "string",
    help: "AWS shared credentials file for the bucket, in which AWS_PROFILE selects the profile; without it, the systemd credential backup-copy",
  },
  { name: "copy-region", kind: "string", initial: copyDefaults["copy-region"], help: "region of the bucket" },
  {
    name: "copy-style",
    kind: "string",
    initial: copyDefaults["copy-style"],
    help: "how the bucket is addressed: path, as in https://HOST/BUCKET, or virtual-host, as in https://BUCKET.HOST",
    choices: ["path", "virtual-host"],
  },
  {
    name: "copy-cacert",
    kind: "string",
    help: "CA certificate of the bucket's server, if it does not use a public CA",
  },
  {
    name: "encrypt-to",
    kind: "string",
    help: "public keys of age, separated by commas, that the copies are encrypted to; encrypted copies include the CA and the member list",
  },
  {
    name: "member-file",
    kind: "string",
    help: "settings file of this machine's member, which is read before each connection for its endpoint and certificate",
  },
];

/** These select what one run does. They are not settings. */
export const backupModeFlags: readonly Flag[] = [
  {
    name: "follow",
    kind: "bool",
    help: "keep running and record all changes after the newest backup, as etcd-backup-changes.service does",
  },
  {
    name: "if-older-than",
    kind: "duration",
    help: "do nothing if the newest backup is younger than this, verified, and its copy has not failed",
  },
  { name: "dry-run", kind: "bool", help: "shows what would be done, and changes nothing" },
];

export const revisionFlag: Flag = {
  name: "revision",
  kind: "uint",
  help: "the last revision to restore; for the state before a change, its revision minus one (etcdctl history shows it)",
};

export const timeFlag: Flag = {
  name: "at",
  kind: "string",
  help: "the time to go back to, such as 2030-06-15T14:03:00Z; without Z or an offset it is local time, and without a date it is today",
};
