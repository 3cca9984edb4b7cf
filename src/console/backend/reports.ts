// Reports shared by a member's console and `etcdctl console`: findings and backups.

import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { type Backup, isSnapshotName, newestFirst, parseBackups } from "../../admin/backup/backup-directory.ts";
import { backupDirectoryDefault, backupVariable } from "../../admin/backup/settings.ts";
import { findDoubt } from "../../admin/backup/verification.ts";
import { diagnose } from "../../admin/doctor/doctor.ts";
import type { TlsOptions } from "../../client/light/index.ts";
import { errorMessage, type Finding } from "../../platform/base/index.ts";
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
    isPolled: true,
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

/** Only this many backups are opened and shown, newest first. */
const shownMax = 20;

/**
 * Lists the backups in a directory, made by any tool.
 * @param setting - the directory's setting
 * @throws {StatusError}
 */
export async function listBackups(place: string, setting: string): Promise<ConsoleBackups> {
  try {
    const entries = (await unlessMissing(readdir(place, { withFileTypes: true }))) ?? [];
    const names = entries.filter((entry) => entry.isFile()).map(({ name }) => name);
    const own = new Map(parseBackups(names).map((backup) => [backup.name, backup]));
    const dated = names.filter(isSnapshotName).map((name) => own.get(name) ?? unlessMissing(dateForeign(place, name)));
    const all = newestFirst((await Promise.all(dated)).filter((backup) => backup !== undefined));
    const shown = all.slice(0, shownMax).map((backup) => unlessMissing(describe(place, backup, own)));
    const backups = (await Promise.all(shown)).filter((backup) => backup !== undefined);
    return { place, setting, backups, count: all.length };
  } catch (error) {
    const text = `cannot list backups: ${errorMessage(error)}; set another directory with ${setting}`;
    throw new StatusError(StatusCode.failedPrecondition, text);
  }
}

/** The directory is missing before the first backup, and the retention may remove a file at any time. */
function unlessMissing<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: NodeJS.ErrnoException) => (error.code === "ENOENT" ? undefined : Promise.reject(error)));
}

async function dateForeign(place: string, name: string): Promise<Backup> {
  return { name, takenAtMs: (await stat(join(place, name))).mtimeMs, revision: 0 };
}

async function describe(place: string, backup: Backup, own: ReadonlyMap<string, Backup>): Promise<ConsoleBackup> {
  const { name, takenAtMs, revision } = backup;
  const { size: bytes } = await stat(join(place, name));
  const verification = await findDoubt(place, own.get(name) ?? name).then(
    (doubt) => doubt?.kind ?? ("verified" as const),
    () => "unreadable" as const,
  );
  const takenAt = new Date(takenAtMs).toISOString();
  return { name, bytes, takenAt, verification, ...(revision > 0 && { revision: String(revision) }) };
}
