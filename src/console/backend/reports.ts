// Reports shared by a member's console and `etcdctl console`: findings and backups.

import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { isSnapshotName, newestFirst, parseBackupName } from "../../admin/backup/backup-directory.ts";
import { backupDirectoryDefault, backupVariable } from "../../admin/backup/settings.ts";
import { diagnose } from "../../admin/doctor/doctor.ts";
import type { TlsOptions } from "../../client/light/index.ts";
import type { Finding } from "../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import type { ConsoleBackup, ConsoleBackups } from "../contract.ts";

const requestTimeoutMs = 3_000;

interface DoctorRequest {
  readonly endpoints: readonly string[];
  readonly tls: TlsOptions;
  /** The caller's token. */
  readonly token: string | undefined;
  /** Undefined if the caller is not allowed to see backups. */
  readonly backupDirectory: string | undefined;
}

/** The findings of `etcdctl doctor`, most severe first. */
export async function runDoctor({
  endpoints,
  tls,
  token,
  backupDirectory,
}: DoctorRequest): Promise<readonly Finding[]> {
  const metadata = token === undefined ? [] : [["token", token] as const];
  return diagnose({
    connect: {
      clientOptions: { endpoints, tls, whenUnreachable: "fail" },
      options: { timeoutMs: requestTimeoutMs, metadata },
    },
    endpoints,
    now: () => new Date(),
    backups: backupDirectory === undefined ? undefined : { path: "", serviceDirectory: backupDirectory, setting },
  });
}

export const backupVariableName = backupVariable("directory");
const setting = `${backupVariableName}=PATH`;

/**
 * Returns a member's backup directory. Unless the environment sets it, a member with its data in /var/lib/etcd/<name>
 * has a backup directory of the same name.
 */
export function findBackupDirectory(dataDir: string, env: Readonly<Record<string, string | undefined>>): string {
  const isOfService = dirname(dataDir) === "/var/lib/etcd";
  const name = isOfService ? basename(dataDir) : basename(backupDirectoryDefault);
  return env[backupVariableName] || join(dirname(backupDirectoryDefault), name);
}

/** Maximum number of backups shown, newest first. */
const shownMax = 1_000;

/**
 * Lists the backups in a directory, made by any tool.
 * @param options.setting the directory's setting, for errors
 * @throws {StatusError}
 */
export async function listBackups(place: string, { setting = "--backup" } = {}): Promise<ConsoleBackups> {
  const entries = await readdir(place, { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
    const text =
      error.code === "ENOENT"
        ? `No backups yet in ${place}. Enable them with "systemctl enable --now etcd-backup.timer", or set another directory with ${setting}`
        : `cannot list backups: ${error.message}; set another directory with ${setting}`;
    throw new StatusError(StatusCode.notFound, text);
  });
  const files = entries.filter((entry) => entry.isFile() && isSnapshotName(entry.name));
  const backups = await Promise.all(files.map(({ name }) => describe(place, name)));
  const newest = newestFirst(backups.filter((backup) => backup !== undefined));
  return { place, backups: newest.slice(0, shownMax).map(shown) };
}

interface BackupFile {
  readonly name: string;
  readonly bytes: number;
  readonly takenAtMs: number;
  /** 0 if the file name has no revision. */
  readonly revision: number;
}

/** Returns a backup's size, time and revision, or undefined if the file has been removed in the meantime. */
async function describe(place: string, name: string): Promise<BackupFile | undefined> {
  const facts = await stat(join(place, name)).catch(() => undefined);
  if (facts === undefined) return undefined;
  const { takenAtMs, revision } = parseBackupName(name) ?? { takenAtMs: facts.mtimeMs, revision: 0 };
  return { name, bytes: facts.size, takenAtMs, revision };
}

function shown({ name, bytes, takenAtMs, revision }: BackupFile): ConsoleBackup {
  const takenAt = new Date(takenAtMs).toISOString();
  return { name, bytes, takenAt, ...(revision > 0 && { revision: String(revision) }) };
}
