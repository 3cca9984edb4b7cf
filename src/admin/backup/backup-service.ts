// The units and files of the backup service that belongs to a member's settings file.
import { basename, dirname, join } from "node:path";
import { serviceFiles } from "../../platform/config/index.ts";
import { findUnitName, isUnitFile } from "../unit-name.ts";
import { backupDirectoryDefault } from "./settings.ts";

export interface BackupUnits {
  readonly member: string;
  readonly backup: string;
  readonly timer: string;
  readonly retryTimer: string;
  readonly recorder: string;
}

/** Undefined unless a unit of the package reads the settings file. */
export function findBackupUnits(memberFile: string): BackupUnits | undefined {
  const instance = /^etcd(@.+)?$/.exec(findUnitName(memberFile) ?? "");
  if (instance === null) return undefined;
  const [member, at = ""] = instance;
  return {
    member: `${member}.service`,
    backup: `etcd-backup${at}.service`,
    timer: `etcd-backup${at}.timer`,
    retryTimer: `etcd-backup-retry${at}.timer`,
    recorder: `etcd-backup-changes${at}.service`,
  };
}

/** `/etc/etcd/backup.conf`, or `/etc/etcd/NAME-backup.conf` for etcd@NAME. */
export function findBackupConf(memberFile: string): string {
  return isMainMember(memberFile)
    ? join(dirname(serviceFiles[0]!), "backup.conf")
    : `${memberFile.replace(/\.conf$/, "")}-backup.conf`;
}

export function findDefaultDirectory(memberFile: string): string {
  if (isMainMember(memberFile)) return backupDirectoryDefault;
  return join(dirname(backupDirectoryDefault), basename(memberFile, ".conf"));
}

function isMainMember(memberFile: string): boolean {
  return serviceFiles.includes(memberFile) || isUnitFile(memberFile);
}
