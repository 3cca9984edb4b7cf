// Copies backups and recorded changes elsewhere, and fetches them for a restore.
import { readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Environment } from "../../platform/dial/index.ts";
import { type Account, actAs, hostDisk, makeNamesDurable } from "../../platform/host/index.ts";
import { readCertificates } from "../../platform/pem/index.ts";
import { TrustStore } from "../../platform/x509/index.ts";
import {
  type Backup,
  handOverBackups,
  newestFirst,
  parseBackupName,
  prepareBackupDirectory,
} from "./backup-directory.ts";
import { backupStem, parseChangeFileName } from "./change-file.ts";
import { CommandStore, type CopyStore } from "./copy-store.ts";
import type { RestoreTarget } from "./recorded.ts";
import { S3Store } from "./s3.ts";
import { readS3Credentials } from "./s3-credentials.ts";

/** Settings of `ETCD_BACKUP_COPY_*`. */
export interface CopySettings {
  /** An absolute path of a command, or `https://HOST/BUCKET/PREFIX`. */
  readonly to: string;
  readonly region: string;
  readonly isVirtualHost: boolean;
  /** Empty: the public CAs. */
  readonly caFile: string;
  /** Empty if none is configured. See s3-credentials.ts. */
  readonly credentialsFile: string;
  /** The profile to read from that file, instead of the default one. */
  readonly profile?: string | undefined;
  /** Names the HTTP proxy. @default none */
  readonly env?: Environment;
}

/**
 * @param owner - the account that root reads and writes the local files as
 * @throws {Error} if a file cannot be read
 */
export async function openCopyStore(settings: CopySettings, owner?: Account): Promise<CopyStore> {
  if (settings.to.startsWith("/")) return new CommandStore(settings.to, owner);
  const { caFile, credentialsFile, env = {}, isVirtualHost, profile, region, to } = settings;
  if (credentialsFile === "") {
    throw new Error("ETCD_BACKUP_COPY_CREDENTIALS must be set to the credentials file for the bucket");
  }
  const file = { path: caFile, setting: "--copy-cacert" };
  const trust = caFile === "" ? undefined : TrustStore.of(readCertificates(file, await readFile(caFile)), caFile);
  const credentials = await readS3Credentials(credentialsFile, profile);
  const store = new S3Store({ url: new URL(to), region, isVirtualHost, trust, credentials }, { env });
  return {
    place: store.place,
    list: () => store.list(),
    put: (file, name) => actAs(owner, () => store.put(file, name)),
    get: (name, file) => actAs(owner, () => store.get(name, file)),
  };
}

/**
 * Copies every backup, and what was recorded after it, unless there is a copy of the same size.
 * @returns the names copied
 */
export async function copyMissing(directory: string, store: CopyStore): Promise<string[]> {
  const there = new Map((await store.list()).map(({ name, sizeBytes }) => [name, sizeBytes]));
  const copied: string[] = [];
  for (const name of (await readdir(directory)).sort()) {
    const isChanges = parseChangeFileName(name) !== undefined;
    if (!isChanges && parseBackupName(name) === undefined) continue;
    if (there.has(name)) {
      const sizeBytes = there.get(name);
      const isSame = sizeBytes === undefined ? !isChanges : sizeBytes === (await stat(join(directory, name))).size;
      if (isSame) continue;
    }
    await store.put(join(directory, name), name);
    copied.push(name);
  }
  return copied;
}

/**
 * Downloads what a restore needs and the directory lacks: the last backup before the point, and the changes
 * recorded after it.
 * @returns the names of the files
 */
export async function fetchForRestore(target: RestoreTarget, directory: string, store: CopyStore): Promise<string[]> {
  const owner = await prepareBackupDirectory(directory);
  const copies = await store.list();
  const local = new Set(await readdir(directory));
  const names = [...new Set([...copies.map(({ name }) => name), ...local])];
  const backups = newestFirst(names.flatMap((name) => parseBackupName(name) ?? []));
  const first = backups.findIndex((backup) => isBefore(backup, target));
  if (first < 0) return [];
  // A backup is not instantaneous, so a time just after one may need the previous backup.
  const oldest = backups[target.kind === "time" ? Math.min(first + 1, backups.length - 1) : first]!;
  const needed = new Set([oldest.name, backups[first]!.name]);
  const fetched: string[] = [];
  for (const { name, sizeBytes } of copies) {
    const changes = parseChangeFileName(name);
    const isNeeded = needed.has(name) || (changes !== undefined && changes.backup >= backupStem(oldest.name));
    if (!isNeeded) continue;
    const path = join(directory, name);
    const own = local.has(name) ? (await stat(path)).size : -1;
    // The local file may have grown since it was copied.
    if (own >= (sizeBytes ?? 0)) continue;
    await fetchFile(store, { name, path, directory, owner });
    fetched.push(name);
  }
  if (owner === undefined) await handOverBackups(directory);
  return fetched;
}

function isBefore({ revision, takenAtMs }: Backup, target: RestoreTarget): boolean {
  switch (target.kind) {
    case "latest":
      return true;
    case "revision":
      return revision <= target.revision;
    case "time":
      return takenAtMs <= target.atMs;
  }
}

async function fetchFile(
  store: CopyStore,
  {
    name,
    path,
    directory,
    owner,
  }: { readonly name: string; readonly path: string; readonly directory: string; readonly owner: Account | undefined },
): Promise<void> {
  const unfinished = join(directory, `.${name}.partial`);
  const discard = () => actAs(owner, () => rm(unfinished, { force: true }));
  await discard();
  try {
    await store.get(name, unfinished);
    await actAs(owner, () => rename(unfinished, path));
  } catch (error) {
    await discard();
    throw error;
  }
  await makeNamesDurable(hostDisk(), path);
}
