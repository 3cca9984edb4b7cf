// Opens the place where backups and recorded changes are copied to, and fetches them for a restore.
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
import { CommandStore, type Copy, type CopyStore } from "./copy-store.ts";
import { type Decryption, encryptedSuffix } from "./encryption.ts";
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
  /** Public keys of age that the copies are encrypted to. @default none */
  readonly recipients?: readonly string[];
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

interface Fetch {
  readonly directory: string;
  readonly store: CopyStore;
  /** The result of `store.list`. */
  readonly copies: readonly Copy[];
  /** Undefined: encrypted copies are skipped. */
  readonly decryption?: Decryption | undefined;
}

interface Fetched {
  /** The names of the local files that were written. */
  readonly names: readonly string[];
  /** The names of encrypted copies that are needed, and missing locally. */
  readonly skipped: readonly string[];
}

/**
 * Downloads what a restore needs and the directory lacks: the last backup before the point, and the changes
 * recorded after it.
 */
export async function fetchForRestore(target: RestoreTarget, fetch: Fetch): Promise<Fetched> {
  const { directory, copies, decryption } = fetch;
  const owner = await prepareBackupDirectory(directory);
  const local = new Set(await readdir(directory));
  const isNeeded = selectNeeded([...copies.map(({ name }) => localName(name)), ...local], target);
  const [names, skipped]: [string[], string[]] = [[], []];
  // Changes come first: an interrupted download must not leave a backup that looks like the latest state.
  const isBackup = ({ name }: Copy): number => Number(parseBackupName(localName(name)) !== undefined);
  for (const copy of copies.toSorted((a, b) => isBackup(a) - isBackup(b))) {
    const name = localName(copy.name);
    if (!isNeeded(name) || (isBackup(copy) && local.has(name))) continue;
    const ownBytes = local.has(name) ? (await stat(join(directory, name))).size : -1;
    // The local file may have grown since it was copied.
    if (copy.sizeBytes !== undefined && ownBytes >= copy.sizeBytes) continue;
    if (name !== copy.name && decryption === undefined) {
      if (ownBytes < 0) skipped.push(copy.name);
    } else if (await fetchFile(copy.name, { ...fetch, owner, ownBytes })) {
      names.push(name);
      local.add(name);
    }
  }
  if (owner === undefined) await handOverBackups(directory);
  return { names, skipped };
}

function localName(copyName: string): string {
  return copyName.endsWith(encryptedSuffix) ? copyName.slice(0, -encryptedSuffix.length) : copyName;
}

function selectNeeded(names: readonly string[], target: RestoreTarget): (name: string) => boolean {
  const backups = newestFirst([...new Set(names)].flatMap((name) => parseBackupName(name) ?? []));
  const first = backups.findIndex((backup) => isBefore(backup, target));
  if (first < 0) return () => false;
  // A backup is not instantaneous, so a time just after one may need the previous backup.
  const oldest = backups[target.kind === "time" ? Math.min(first + 1, backups.length - 1) : first]!;
  return (name) => {
    const changes = parseChangeFileName(name);
    if (changes !== undefined) return changes.backup >= backupStem(oldest.name);
    return name === oldest.name || name === backups[first]!.name;
  };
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

/** @returns false if the local file, of `ownBytes`, has everything that the copy has */
async function fetchFile(
  copyName: string,
  { store, directory, decryption, owner, ownBytes }: Fetch & { owner: Account | undefined; ownBytes: number },
): Promise<boolean> {
  const name = localName(copyName);
  const [downloaded, plain] = [join(directory, `.${copyName}.partial`), join(directory, `.${name}.partial`)];
  const discard = () => actAs(owner, () => Promise.all([downloaded, plain].map((path) => rm(path, { force: true }))));
  await discard();
  try {
    await store.get(copyName, downloaded);
    if (name !== copyName) await actAs(owner, () => decryption!.decryptFile(copyName, { from: downloaded, to: plain }));
    if ((await stat(plain)).size <= ownBytes) return false;
    await actAs(owner, () => rename(plain, join(directory, name)));
  } finally {
    await discard();
  }
  await makeNamesDurable(hostDisk(), join(directory, name));
  return true;
}
