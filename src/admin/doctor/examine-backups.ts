// Findings about the backups on this machine.

import type { Stats } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorMessage, type Finding } from "../../platform/base/index.ts";
import { describeBackup, isSnapshotName, listBackups, parseBackups, readDoubt } from "../backup/backup-directory.ts";
import { clockErrorMsMax } from "../backup/limits.ts";
import { backupDirectoryDefault } from "../backup/settings.ts";
import { describeUncopied, readCopyFailure } from "../backup/state-files.ts";
import { findHiddenUnits } from "../hidden-units.ts";
import { finding } from "./catalog.ts";

const hourMs = 3_600 * 1_000;
const ageHoursMax = 24;

const about = "backups";

export interface BackupCheck {
  /** A file, or a directory whose newest file is examined. If empty, that of the backup service, if it is in use. */
  readonly path: string;
  readonly serviceDirectory?: string;
  /** How the user can specify another location, for remedies. */
  readonly setting?: string;
}

export async function examineBackups(
  { path, serviceDirectory = backupDirectoryDefault, setting = "--backup PATH" }: BackupCheck,
  now: Date,
): Promise<Finding[]> {
  const timerLink = `/etc/systemd/system/timers.target.wants/etcd-backup${findInstance(serviceDirectory)}.timer`;
  const isEnabled = async () => (await statIfExists(timerLink)) && !(await findHiddenUnits()).has("etcd-backup.timer");
  try {
    const isExpected = path !== "" || (await statIfExists(serviceDirectory)) || (await isEnabled());
    if (isExpected) return await examinePath(path || serviceDirectory, now);
  } catch (error) {
    return [finding("backup-unreadable", about, { reason: errorMessage(error), setting })];
  }
  return [finding("backup-not-configured", about, { setting })];
}

/** Returns `@NAME` if this is the backup directory of the instance etcd@NAME, and an empty string otherwise. */
export function findInstance(directory: string): string {
  const isOfService = dirname(directory) === dirname(backupDirectoryDefault);
  return isOfService && basename(directory) !== basename(backupDirectoryDefault) ? `@${basename(directory)}` : "";
}

async function examinePath(place: string, now: Date): Promise<Finding[]> {
  const unit = `etcd-backup${findInstance(place)}`;
  const newest = await findNewest(place);
  if (newest === undefined) return [finding("backup-missing", about, { path: place, unit })];
  const { path, takenAtMs, doubt } = newest;
  const ageMs = now.getTime() - takenAtMs;
  const ageHours = Math.max(Math.floor(ageMs / hourMs), 0);
  const findings: Finding[] = [];
  if (ageMs < -clockErrorMsMax) {
    findings.push(finding("backup-future", about, { path, takenAt: new Date(takenAtMs).toISOString(), unit }));
  }
  if (ageHours > ageHoursMax) findings.push(finding("backup-stale", about, { path, ageHours, unit }));
  if (doubt !== undefined) findings.push(finding("backup-unverified", about, { path, reason: doubt, unit }));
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
  /** The reason why the backup is not verified. */
  readonly doubt?: string | undefined;
}

/** Returns the last backup by name, even if earlier ones have later dates, or a newer snapshot of another tool. */
async function findNewest(path: string): Promise<FoundFile | undefined> {
  const facts = await statIfExists(path);
  if (facts === undefined) return undefined;
  if (!facts.isDirectory()) return { path, takenAtMs: facts.mtimeMs };
  const names = (await readdir(path, { withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map(({ name }) => name);
  const backups = parseBackups(names);
  const files: FoundFile[] = [];
  for (const last of backups.slice(0, 1)) {
    const { takenAtMs } = await describeBackup(path, last);
    files.push({ path: join(path, last.name), takenAtMs, doubt: await readDoubt(path, last) });
  }
  for (const name of names.filter(isSnapshotName)) {
    if (backups.some((backup) => backup.name === name)) continue;
    files.push({ path: join(path, name), takenAtMs: (await stat(join(path, name))).mtimeMs });
  }
  return files.sort((a, b) => b.takenAtMs - a.takenAtMs)[0];
}
