// Findings about the backups on this machine, and about the cluster's newest one if those do not suffice.

import type { Stats } from "node:fs";
import { lstat, readdir, readFile, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorMessage, type Finding } from "../../platform/base/index.ts";
import {
  type Backup,
  describeBackup,
  isSnapshotName,
  isVerified,
  listBackups,
  parseBackups,
} from "../backup/backup-directory.ts";
import { findBackupConf, findBackupUnits, findDefaultDirectory } from "../backup/backup-service.ts";
import { clockErrorMsMax } from "../backup/limits.ts";
import { backupDirectoryDefault, backupVariable } from "../backup/settings.ts";
import { describeUncopied, readCopyFailure } from "../backup/state-files.ts";
import { type Doubt, findDoubt } from "../backup/verification.ts";
import type { ConnectOptions } from "../connection.ts";
import { findHiddenUnits } from "../hidden-units.ts";
import { fetchMemberReport } from "../observe/fetch-report.ts";
import { parseConf } from "../settings/edit-conf.ts";
import { finding } from "./catalog.ts";
import type { LocalHost } from "./examine-host.ts";
import type { ClusterFacts } from "./facts.ts";

const hourMs = 3_600 * 1_000;
const ageHoursMax = 24;
/** The first backup is due this long after the timer was enabled. It may have to wait for the member. */
const firstBackupMsMax = hourMs;

const about = "backups";

export interface BackupCheck {
  /** A file, or a directory whose newest file is examined. If empty, that of the backup service, if it is in use. */
  readonly path: string;
  readonly serviceDirectory?: string;
  /** How the user can specify another location, for remedies. */
  readonly setting?: string;
  /** Whether systemd runs a member on this machine, which should then take backups. */
  readonly hasMember?: boolean;
  /** Whether this machine runs a proxy, which needs no backups. */
  readonly hasProxy?: boolean;
  /** The directory that stands for `/`. */
  readonly root?: string;
}

export async function examineBackups(check: BackupCheck, now: Date): Promise<Finding[]> {
  const { path, serviceDirectory = backupDirectoryDefault, setting = "--backup PATH", root = "/" } = check;
  const place = path || serviceDirectory;
  const unit = `etcd-backup${findInstance(place)}`;
  try {
    const isHidden = (await findHiddenUnits(root)).has("etcd-backup.timer");
    const link = join(root, `/etc/systemd/system/timers.target.wants/${unit}.timer`);
    const enabled = isHidden ? undefined : await lstat(link).catch(() => undefined);
    if (path === "" && enabled === undefined && !(await statIfExists(place))) {
      if (check.hasProxy) return [];
      const isMissed = check.hasMember === true && !isHidden;
      return [
        isMissed
          ? finding("backup-not-enabled", about, { unit })
          : finding("backup-not-configured", about, { setting }),
      ];
    }
    const findings = await examinePath(place, { now, unit });
    if (findings.length > 0) return findings;
    const isPending =
      path === "" && enabled !== undefined && Math.abs(now.getTime() - enabled.mtimeMs) < firstBackupMsMax;
    return [
      isPending ? finding("backup-pending", about, { unit }) : finding("backup-missing", about, { path: place, unit }),
    ];
  } catch (error) {
    return [finding("backup-unreadable", about, { reason: errorMessage(error), setting })];
  }
}

/** Returns `@NAME` if this is the backup directory of the instance etcd@NAME, and an empty string otherwise. */
export function findInstance(directory: string): string {
  const isOfService = dirname(directory) === dirname(backupDirectoryDefault);
  return isOfService && basename(directory) !== basename(backupDirectoryDefault) ? `@${basename(directory)}` : "";
}

/** Returns no findings if there is no snapshot. */
async function examinePath(
  place: string,
  { now, unit }: { readonly now: Date; readonly unit: string },
): Promise<Finding[]> {
  const files = await findNewest(place);
  if (files.length === 0) return [];
  const verified = files.find(({ doubt }) => doubt === undefined);
  // An unverified file never makes an old backup look recent.
  const { path, takenAtMs } = verified ?? files[0]!;
  const ageMs = now.getTime() - takenAtMs;
  const ageHours = Math.max(Math.floor(ageMs / hourMs), 0);
  const findings: Finding[] = [];
  if (ageMs < -clockErrorMsMax) {
    findings.push(finding("backup-future", about, { path, takenAt: new Date(takenAtMs).toISOString(), unit }));
  }
  if (ageHours > ageHoursMax) findings.push(finding("backup-stale", about, { path, ageHours, unit }));
  // Beside a recent backup, a complete snapshot of another tool does not matter, nor does a file such as a README.
  const matters = ({ isOwn, path, doubt }: FoundFile): boolean =>
    isOwn || (doubt?.kind === "damaged" && path.endsWith(".db"));
  const newest = verified !== undefined && findings.length === 0 ? files.find(matters)! : files[0]!;
  if (newest.doubt !== undefined) {
    findings.push(finding("backup-unverified", about, { path: newest.path, reason: newest.doubt.reason, unit }));
  }
  if (findings.length === 0) findings.push(finding("backup-recent", about, { path, ageHours }));
  const failure = await readCopyFailure(place);
  if (failure === undefined) return findings;
  const uncopied = describeUncopied(failure.uncopied ?? [], await listBackups(place));
  const reason = uncopied === undefined ? failure.reason : `${failure.reason}; ${uncopied}`;
  return [...findings, finding("backup-copy-failed", about, { reason, unit })];
}

/** @throws the system's error, if access is denied */
function statIfExists(path: string): Promise<Stats | undefined> {
  return stat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
    throw error;
  });
}

interface FoundFile {
  readonly path: string;
  readonly takenAtMs: number;
  /** Whether `etcdctl backup` has made it. */
  readonly isOwn: boolean;
  /** The reason why the backup is not verified. */
  readonly doubt: Doubt | undefined;
}

/**
 * Returns the last backup and the last verified one by name, even if earlier ones have later dates, and the newest
 * snapshot of another tool. The newest is first.
 */
async function findNewest(path: string): Promise<FoundFile[]> {
  const facts = await statIfExists(path);
  if (facts === undefined) return [];
  const directory = facts.isDirectory() ? path : dirname(path);
  const entries = await readdir(directory, { withFileTypes: true });
  const names = entries.filter((entry) => entry.isFile()).map(({ name }) => name);
  const snapshots = facts.isDirectory() ? names.filter(isSnapshotName) : [basename(path)];
  const backups = parseBackups(names).filter(({ name }) => snapshots.includes(name));
  const describeOwn = async (backup: Backup): Promise<FoundFile> => ({
    path: join(directory, backup.name),
    takenAtMs: (await describeBackup(directory, backup)).takenAtMs,
    isOwn: true,
    doubt: await findDoubt(directory, backup),
  });
  const own: FoundFile[] = [];
  for (const backup of backups.filter((one, at) => at === 0 || isVerified(one))) {
    const found = await describeOwn(backup);
    if (own.length === 0 || found.doubt === undefined) own.push(found);
    if (found.doubt === undefined) break;
  }
  const others = await Promise.all(
    snapshots
      .filter((name) => !backups.some((one) => one.name === name))
      .map(async (name) => ({ name, takenAtMs: (await stat(join(directory, name))).mtimeMs })),
  );
  const [other] = others.sort((a, b) => b.takenAtMs - a.takenAtMs);
  if (other === undefined || other.takenAtMs <= (own[0]?.takenAtMs ?? 0)) return own;
  const { name, takenAtMs } = other;
  // A file of another account must not hide the findings about the backups.
  const doubt = await findDoubt(directory, name).catch(
    (error): Doubt => ({ kind: "foreign", reason: errorMessage(error) }),
  );
  return [{ path: join(directory, name), takenAtMs, isOwn: false, doubt }, ...own];
}

/** Adds what follows from this machine's member: where its service keeps the backups, and that it should have some. */
export async function locateMemberBackups(check: BackupCheck, host: LocalHost | undefined): Promise<BackupCheck> {
  if (host === undefined || findBackupUnits(host.file) === undefined) return check;
  const conf = parseConf(await readFile(findBackupConf(host.file)).catch(() => Buffer.alloc(0)));
  const proxy = host.settings instanceof Error ? undefined : host.settings.proxy;
  return {
    serviceDirectory: conf.get(backupVariable("directory")) ?? findDefaultDirectory(host.file),
    hasMember: proxy === "off" && (await statIfExists("/run/systemd/system")) !== undefined,
    hasProxy: proxy !== undefined && proxy !== "off",
    ...check,
  };
}

/** Reports the newest verified backup that any member knows of on its machine. Those of release 1.4 do not tell. */
export async function examineClusterBackups(
  { members = [], servers, now }: ClusterFacts,
  { clientOptions, options }: ConnectOptions,
): Promise<Finding[]> {
  const query = async ({ id, name, clientUrls }: (typeof members)[number]) => {
    const url = servers.find(({ memberId }) => memberId === id)?.endpoint ?? clientUrls[0];
    const report = await fetchMemberReport(clientOptions, { id, url, timeoutMs: options.timeoutMs || 5_000 });
    return report?.backupAtMs ? [{ name, atMs: report.backupAtMs }] : [];
  };
  const reports = (await Promise.all(members.map(query))).flat();
  const [newest] = reports
    .filter(({ atMs }) => atMs <= now.getTime() + clockErrorMsMax)
    .sort((a, b) => b.atMs - a.atMs);
  if (newest === undefined) return [];
  const ageHours = Math.max(Math.floor((now.getTime() - newest.atMs) / hourMs), 0);
  return [finding("backup-of-cluster", about, { machine: newest.name, ageHours })];
}
