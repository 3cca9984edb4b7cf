// A directory of backups, used by one process at a time:
//
//   etcd-<time>-r<revision>.db    a backup, which has passed its test restore
//   etcd-<time>-r<revision>.unverified, etcd-<time>-r<revision>.stale
//                                 a marker of that backup, with the reason: see `Marker`
//   etcd-<time>-r<revision>.interim
//                                 marks an interim backup, and stays with its changes if the snapshot is dropped
//   etcd-<time>-r<revision>.<time>.diverged
//                                 see `Backup.divergedAt`
//   etcd-<time>-r<revision>.<first>.changes
//                                 changes written after that backup, see change-file.ts
//   fetched-<digest>-<member>/    copies that a restore has downloaded, see series.ts
//   .etcd-backup-lock             held during a backup
//   .etcd-backup-in-progress/     the snapshot being verified, and the test restore
//   .etcd-backup-*                see state-files.ts
import { mkdir, readdir, rename, rm, stat, utimes } from "node:fs/promises";
import { join } from "node:path";
import {
  type Account,
  actAs,
  findAccountById,
  findOwner,
  hasPermission,
  hostDisk,
  isRoot,
  makeDurableDirectory,
  makeNamesDurable,
  pathExists,
  readTrusted,
  rejectUntrustedLinks,
  replaceFile,
} from "../../platform/host/index.ts";
import { handOver, tryLock } from "../../store/datadir/layout/index.ts";
import { backupStem, parseChangeFileName } from "./change-file.ts";

const directoryMode = 0o700;
const lockName = ".etcd-backup-lock";
const clearRetriesMax = 5;
export const fetchedPrefix = "fetched-";
export const scratchName = ".etcd-backup-in-progress";

/** The names of the files that backups and change recording create. */
const backupNames = /^\.?etcd-/;

/**
 * Creates the directory if it is missing, durably.
 * @returns the account that root must act as in the directory, and that now owns the backups; undefined if the process
 *   keeps its own account
 */
export async function prepareBackupDirectory(path: string): Promise<Account | undefined> {
  const account = await findOwner(path);
  if (account !== undefined && isRoot() && (await pathExists(path))) {
    await handOver(path, { account, names: backupNames });
    const found = await stat(path);
    if (found.uid !== account.uid && !hasPermission(account, found, "write")) {
      // The directory belongs to root and contains unrelated files, so it was not handed over to the account.
      await rejectUntrustedLinks(path);
      return undefined;
    }
  }
  await actAs(account, () => makeDurableDirectory(path, { mode: directoryMode }));
  return account;
}

/**
 * Gives the backups to the directory's owner after root has written them under its own account. The caller must not
 * hold a lock in the directory.
 */
export async function handOverBackups(path: string): Promise<void> {
  const found = await stat(path);
  if (!isRoot() || found.uid === 0) return;
  await handOver(path, { account: await findAccountById(found), names: backupNames });
}

export interface BackupDirectory {
  readonly path: string;
  /** The account that must access the files (see `actAs`). The methods below switch to it themselves. */
  readonly owner: Account | undefined;
  /** The path of the downloaded snapshot until it is accepted as a backup. */
  readonly unverified: string;
  /** Directory of the test restore. */
  readonly restored: string;
  /** The path of a temporary file that holds the content of a copy while it is uploaded. */
  readonly staged: string;
  /** Existing backups, the newest first. */
  list(): Promise<Backup[]>;
  /**
   * Turns the snapshot into a backup, durably.
   * @param facts.doubt - why the backup is not verified, which is written to its marker file
   */
  accept(backup: Backup, facts: { readonly takenAt: Date; readonly doubt?: string | undefined }): Promise<void>;
  /** Removes a backup, durably. */
  remove(backup: Backup): Promise<void>;
  /** Removes only the snapshot of an interim backup. Its changes then belong to the backup before it. */
  dropSnapshot(backup: Backup): Promise<void>;
  /** Turns an interim backup into a regular one. */
  promote(backup: Backup): Promise<void>;
  /** Removes everything not accepted, and releases the lock. */
  close(): Promise<void>;
}

/**
 * Creates the directory if it is missing, durably, and removes what a killed process has left.
 * @throws {Error} if another process is using it, or it cannot be used
 */
export async function openBackupDirectory(path: string): Promise<BackupDirectory> {
  const owner = await prepareBackupDirectory(path);
  const asOwner = <T>(work: () => Promise<T>): Promise<T> => actAs(owner, work);
  const lock = await asOwner(async () => acquireLock(path));
  const scratch = join(path, scratchName);
  // The removal is retried because an interrupted test restore may still be creating files.
  const clear = () => asOwner(() => rm(scratch, { recursive: true, force: true, maxRetries: clearRetriesMax }));
  try {
    await clear();
    await asOwner(() => mkdir(scratch, { mode: directoryMode }));
  } catch (error) {
    lock.release();
    throw error;
  }
  const unverified = join(scratch, "snapshot.db");
  return {
    path,
    owner,
    unverified,
    restored: join(scratch, "restored"),
    staged: join(scratch, "copy"),
    list: () => listBackups(path),
    accept: (backup, { takenAt, doubt = "" }) =>
      asOwner(async () => {
        const { name, marker, isInterim } = backup;
        // An interrupted run may have left a marker with this name.
        await removeMarkers(path, name);
        for (const file of listMarkers(backup)) {
          await replaceFile(join(path, file), marker && file.endsWith(marker) ? doubt : "", { mode: 0o600 });
        }
        if (isInterim) await replaceFile(join(path, interimName(name)), "", { mode: 0o600 });
        else await rm(join(path, interimName(name)), { force: true });
        await utimes(unverified, takenAt, takenAt);
        await rename(unverified, join(path, name));
        await makeNamesDurable(hostDisk(), join(path, name));
      }),
    remove: ({ name }) => asOwner(() => removeBackup(path, name)),
    dropSnapshot: ({ name }) => asOwner(() => removeSnapshot(path, name)),
    promote: ({ name }) => asOwner(() => rm(join(path, interimName(name)))),
    async close() {
      await clear().finally(() => lock.release());
      if (owner === undefined) await handOverBackups(path);
    },
  };
}

/** Also removes the changes that are useless without the backup: its own, and those of dropped snapshots after it. */
async function removeBackup(directory: string, name: string): Promise<void> {
  const files = await readdir(directory);
  const backups = parseBackups(files);
  const dropped = files
    .flatMap((file) => (file.endsWith(interimSuffix) ? (parseStem(file)?.name ?? []) : []))
    .filter((interim) => !files.includes(interim))
    .filter((interim) => backups.find((base) => isInOrder(base) && base.name < interim)?.name === name);
  const stems = new Set([name, ...dropped].map(backupStem));
  for (const file of files) {
    if (stems.has(parseChangeFileName(file)?.backup ?? "")) await rm(join(directory, file));
  }
  for (const interim of dropped) await rm(join(directory, interimName(interim)), { force: true });
  await removeSnapshot(directory, name);
  await rm(join(directory, interimName(name)), { force: true });
}

async function removeSnapshot(directory: string, name: string): Promise<void> {
  await rm(join(directory, name));
  await makeNamesDurable(hostDisk(), join(directory, name));
  await removeMarkers(directory, name);
}

async function removeMarkers(directory: string, name: string): Promise<void> {
  for (const marker of markers) await rm(join(directory, markerName(name, marker)), { force: true });
  for (const file of await readdir(directory)) {
    if (divergedForm.exec(file)?.[1] === backupStem(name)) await rm(join(directory, file), { force: true });
  }
}

/** Returns the newest backup that is not stale, if there is one. Changes are recorded from that backup on. */
export async function newestBackup(directory: string): Promise<Backup | undefined> {
  return (await listBackups(directory)).find(isInOrder);
}

/** Adds the file's size. If the time in the name is later than the file's mtime, the mtime is used instead. */
export async function describeBackup(
  directory: string,
  backup: Backup,
): Promise<Backup & { readonly sizeBytes: number }> {
  const { size, mtimeMs } = await stat(join(directory, backup.name));
  return { ...backup, sizeBytes: size, takenAtMs: Math.min(backup.takenAtMs, Math.floor(mtimeMs)) };
}

/** Returns the reason why the backup is not verified, or undefined for a verified backup. */
export async function readDoubt(directory: string, { name, marker }: Backup): Promise<string | undefined> {
  if (marker === undefined) return undefined;
  return (await readTrusted(join(directory, markerName(name, marker)))).toString() || "no majority confirmed its hash";
}

/** Lists the backups, newest first, without creating anything in the directory. */
export async function listBackups(path: string): Promise<Backup[]> {
  const entries = await readdir(path, { withFileTypes: true });
  return parseBackups(entries.filter((entry) => entry.isFile()).map(({ name }) => name));
}

export class BackupRunningError extends Error {
  override readonly name = "BackupRunningError";
}

function acquireLock(path: string): { release(): void } {
  let lock: { release(): void } | undefined;
  try {
    lock = tryLock(join(path, lockName));
  } catch (error) {
    const { message } = error as Error;
    throw new Error(`cannot lock ${join(path, lockName)}: ${message}`, { cause: error });
  }
  if (lock === undefined) throw new BackupRunningError(`another backup into ${path} is running`);
  return lock;
}

// The name of a backup contains its time and the cluster's revision: `etcd-2030-06-15T021503Z-r48211.db`. Names sort in
// order of creation. Files with other names are ignored: a renamed backup is never removed.

export interface Backup {
  readonly name: string;
  /** Milliseconds since 1970, in whole seconds. */
  readonly takenAtMs: number;
  readonly revision: number;
  /** Absent if the backup is verified. */
  readonly marker?: Marker | undefined;
  /**
   * Set if the recorder took it because users or permissions had changed or after a gap, or if it repeats a backup that
   * could not be copied. It does not count in the retention.
   */
  readonly isInterim?: true;
  /** Set if its history does not continue the backups before it: the time in the name of its first backup. */
  readonly divergedAt?: string | undefined;
}

const interimSuffix = ".interim";

function interimName(backupName: string): string {
  return backupStem(backupName) + interimSuffix;
}

const markers = ["unverified", "stale"] as const;

/**
 * `unverified`: no majority has confirmed the hash. `stale`: in addition, the member had no quorum, so the backup may
 * be behind earlier ones of the same lineage. No changes are recorded after a stale backup.
 */
type Marker = (typeof markers)[number];

const divergedForm = /^([^.]+)\.([\dT-]+Z)\.diverged$/;

/** The files that must exist wherever the snapshot does, and before it. Their copies are empty. */
export function listMarkers({ name, marker, divergedAt }: Backup): string[] {
  return [
    ...(marker === undefined ? [] : [markerName(name, marker)]),
    ...(divergedAt === undefined ? [] : [`${backupStem(name)}.${divergedAt}.diverged`]),
  ];
}

function markerName(backupName: string, marker: Marker): string {
  return `${backupStem(backupName)}.${marker}`;
}

export function isVerified({ marker }: Backup): boolean {
  return marker === undefined;
}

/** Whether the backup supersedes all that were made before it. */
export function isInOrder({ marker }: Backup): boolean {
  return marker !== "stale";
}

/** The backups among these files, with their markers, the newest first. */
export function parseBackups(names: Iterable<string>): Backup[] {
  const all = new Set(names);
  const diverged = new Map<string, string>();
  for (const name of all) {
    const [, stem, time] = divergedForm.exec(name) ?? [];
    if (stem !== undefined) diverged.set(stem, time!);
  }
  return newestFirst([...all].flatMap((name) => parseBackupName(name) ?? [])).map((backup) => {
    const marker = markers.find((candidate) => all.has(markerName(backup.name, candidate)));
    const divergedAt = diverged.get(backupStem(backup.name));
    return {
      ...backup,
      ...(marker && { marker }),
      ...(divergedAt && { divergedAt }),
      ...(all.has(interimName(backup.name)) && { isInterim: true }),
    };
  });
}

/** Whether the file may be a snapshot of any tool. Dot files are locks, and a .part file is incomplete. */
export function isSnapshotName(name: string): boolean {
  return !/^\.|^ACCEPT-PREFIX$|\.(part|unverified|stale|interim|diverged|cluster\.age|changes(\.partial|\.age)?)$/.test(
    name,
  );
}

const form = /^etcd-(\d{4}-\d\d-\d\dT)(\d\d)(\d\d)(\d\d)Z-r(\d{1,16})\.db$/;

/** The resolution of the time in a name. */
export const nameStepMs = 1_000;

export function createBackupEntry(takenAt: Date, revision: number): Backup {
  const time = takenAt.toISOString().slice(0, 19).replaceAll(":", "");
  const name = `etcd-${time}Z-r${revision}.db`;
  return { name, takenAtMs: Math.floor(takenAt.getTime() / 1_000) * 1_000, revision };
}

/** Undefined if it is not the name of a backup. */
export function parseBackupName(name: string): Backup | undefined {
  const match = form.exec(name);
  if (match === null) return undefined;
  const [, day, hour, minute, second, digits] = match;
  const takenAtMs = Date.parse(`${day}${hour}:${minute}:${second}Z`);
  const revision = Number(digits);
  if (Number.isNaN(takenAtMs)) return undefined;
  // A name that differs from the one written for these values belongs to another program.
  return createBackupEntry(new Date(takenAtMs), revision).name === name ? { name, takenAtMs, revision } : undefined;
}

/** The backup that a file or copy of any kind belongs to; undefined for unrelated names. */
export function parseStem(name: string): Backup | undefined {
  return parseBackupName(`${name.split(".")[0]}.db`);
}

/**
 * Sorts by the time in the name, which increases with every backup even if the clock is set back. Snapshots of other
 * tools have no such name and are sorted by `takenAtMs`.
 */
export function newestFirst<B extends Backup>(backups: readonly B[]): B[] {
  const placeOf = (backup: B): number => (parseBackupName(backup.name) ?? backup).takenAtMs;
  return backups.toSorted((a, b) => placeOf(b) - placeOf(a) || b.revision - a.revision);
}
