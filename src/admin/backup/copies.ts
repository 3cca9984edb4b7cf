// Copies backups and recorded changes elsewhere, and gets them back.
import { readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { type Account, actAs, hostDisk, makeNamesDurable } from "../../platform/host/index.ts";
import {
  type Backup,
  handOverBackups,
  newestFirst,
  parseBackupName,
  prepareBackupDirectory,
} from "./backup-directory.ts";
import { parseChangeFileName, stemOf } from "./change-file.ts";
import type { CopyStore } from "./copy-store.ts";
import { CommandStore } from "./copy-store.ts";
import type { Wanted } from "./recorded.ts";
import type { S3Credentials } from "./s3.ts";
import { S3Store } from "./s3.ts";

/** Settings of `ETCD_BACKUP_COPY_*`. */
export interface CopySettings {
  /** An absolute path of a command, or `https://HOST/BUCKET/PREFIX`. */
  readonly to: string;
  readonly region: string;
  readonly isVirtualHost: boolean;
  /** Empty: Node's default certificate authorities. */
  readonly caFile: string;
  /** Empty: the systemd credential `backup-copy`. */
  readonly credentialsFile: string;
}

/**
 * @param owner - the account that root reads and writes the local files as
 * @throws {Error} if a file cannot be read
 */
export async function openCopyStore(
  settings: CopySettings,
  env: Readonly<Record<string, string | undefined>>,
  owner?: Account,
): Promise<CopyStore> {
  if (settings.to.startsWith("/")) return new CommandStore(settings.to, owner);
  const { caFile, credentialsFile, isVirtualHost, region, to } = settings;
  const directory = env.CREDENTIALS_DIRECTORY ?? "";
  const path = credentialsFile || (directory === "" ? "" : join(directory, "backup-copy"));
  if (path === "") {
    throw new Error("ETCD_BACKUP_COPY_CREDENTIALS must name the file with the keys for the bucket");
  }
  const caBundle = caFile === "" ? undefined : await readFile(caFile);
  const credentials = await readS3Credentials(path);
  const store = new S3Store({ url: new URL(to), region, isVirtualHost, caBundle, credentials });
  return {
    place: store.place,
    list: () => store.list(),
    put: (file, name) => actAs(owner, () => store.put(file, name)),
    get: (name, file) => actAs(owner, () => store.get(name, file)),
  };
}

/** `aws_access_key_id = ...` and `aws_secret_access_key = ...`, as in AWS's own file. */
async function readS3Credentials(path: string): Promise<S3Credentials> {
  const text = await readFile(path, "utf8");
  if (((await stat(path)).mode & 0o007) !== 0) {
    throw new Error(`${path} can be read by everybody: chmod o= ${path}`);
  }
  const lineOf = (name: string) => new RegExp(`^\\s*${name}\\s*=\\s*(\\S+)\\s*$`, "im").exec(text)?.[1];
  const [accessKey, secretKey] = [lineOf("aws_access_key_id"), lineOf("aws_secret_access_key")];
  if (accessKey === undefined || secretKey === undefined) {
    throw new Error(`${path} must have lines aws_access_key_id=... and aws_secret_access_key=...`);
  }
  return { accessKey, secretKey, sessionToken: lineOf("aws_session_token") };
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
 * Gets what a restore needs and the directory lacks: the last backup before the point, and all that was recorded after
 * it.
 * @returns the names of the files
 */
export async function fetchFor(wanted: Wanted, directory: string, store: CopyStore): Promise<string[]> {
  const owner = await prepareBackupDirectory(directory);
  const copies = await store.list();
  const local = new Set(await readdir(directory));
  const names = [...new Set([...copies.map(({ name }) => name), ...local])];
  const backups = newestFirst(names.flatMap((name) => parseBackupName(name) ?? []));
  const first = backups.findIndex((backup) => isBefore(backup, wanted));
  if (first < 0) return [];
  // A backup is not instantaneous, so a time just after one may need the previous backup.
  const oldest = backups[wanted.kind === "time" ? Math.min(first + 1, backups.length - 1) : first]!;
  const needed = new Set([oldest.name, backups[first]!.name]);
  const fetched: string[] = [];
  for (const { name, sizeBytes } of copies) {
    const changes = parseChangeFileName(name);
    const isNeeded = needed.has(name) || (changes !== undefined && changes.backup >= stemOf(oldest.name));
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

function isBefore({ revision, takenAtMs }: Backup, wanted: Wanted): boolean {
  switch (wanted.kind) {
    case "latest":
      return true;
    case "revision":
      return revision <= wanted.revision;
    case "time":
      return takenAtMs <= wanted.atMs;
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
