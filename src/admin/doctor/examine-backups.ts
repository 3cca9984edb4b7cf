// Findings about the backups on this machine.

import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Finding } from "../../platform/base/index.ts";
import { backupDirectoryDefault } from "../backup/settings.ts";
import { finding } from "./catalog.ts";

const hourMs = 3_600 * 1_000;
const ageHoursMax = 24;

const aboutBackups = "backups";

export interface BackupCheck {
  /** A file, or a directory whose newest file is examined. Empty: `serviceDirectory`, if it exists. */
  readonly path: string;
  readonly serviceDirectory?: string;
  /** How the user can specify another location, for remedies. */
  readonly setting?: string;
}

export async function examineBackups(
  { path, serviceDirectory = backupDirectoryDefault, setting = "--backup PATH" }: BackupCheck,
  now: Date,
): Promise<Finding[]> {
  try {
    if (path !== "" || (await isThere(serviceDirectory))) return [await examineAge(path || serviceDirectory, now)];
  } catch (error) {
    return [finding("backup-unreadable", aboutBackups, { reason: (error as Error).message, setting })];
  }
  return [finding("backup-not-configured", aboutBackups, { setting })];
}

async function examineAge(path: string, now: Date): Promise<Finding> {
  const newest = await newestFile(path);
  if (newest === undefined) return finding("backup-missing", aboutBackups, { path });
  const ageHours = Math.floor((now.getTime() - newest.writtenAt.getTime()) / hourMs);
  return finding(ageHours > ageHoursMax ? "backup-stale" : "backup-recent", aboutBackups, {
    path: newest.path,
    ageHours,
  });
}

/** @throws the system's error, if access is denied */
async function isThere(path: string): Promise<boolean> {
  return (await statIfExists(path)) !== undefined;
}

async function statIfExists(path: string) {
  return stat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
    throw error;
  });
}

interface FoundFile {
  readonly path: string;
  readonly writtenAt: Date;
}

async function newestFile(path: string): Promise<FoundFile | undefined> {
  const facts = await statIfExists(path);
  if (facts === undefined) return undefined;
  if (!facts.isDirectory()) return { path, writtenAt: facts.mtime };
  const files: FoundFile[] = [];
  for (const entry of await readdir(path, { withFileTypes: true })) {
    // Dot files are locks. A .part file is incomplete or left by a failed save. Changes are no snapshot.
    if (!entry.isFile() || /^\.|\.part$|\.changes(\.partial|\.age)?$|\.cluster\.age$/.test(entry.name)) continue;
    const file = join(path, entry.name);
    files.push({ path: file, writtenAt: (await stat(file)).mtime });
  }
  return files.sort((a, b) => b.writtenAt.getTime() - a.writtenAt.getTime())[0];
}
