// Copies backups and recorded changes elsewhere, encrypted if there are recipients.
import { readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { type Account, actAs, pathExists } from "../../platform/host/index.ts";
import { newestBackup, parseBackupName } from "./backup-directory.ts";
import { parseChangeFileName } from "./change-file.ts";
import { clusterFileName, formatClusterFile, parseClusterFileName } from "./cluster-file.ts";
import { type CopySettings, openCopyStore } from "./copies.ts";
import type { Copy, CopyStore } from "./copy-store.ts";
import { type Encryption, encryptedSuffix, openEncryption } from "./encryption.ts";
import type { BackupTarget } from "./find-sources.ts";
import { recallCluster } from "./state-files.ts";

interface CopierOptions {
  readonly copies: CopySettings;
  readonly directory: string;
  /** The account that root reads and writes the local files as. */
  readonly owner: Account | undefined;
  /** A temporary file, which no other process uses. */
  readonly staged: string;
}

interface Destination {
  readonly store: CopyStore;
  readonly encryption: Encryption | undefined;
  readonly there: ReadonlyMap<string, Copy>;
}

export class Copier {
  readonly #options: CopierOptions;
  /** The sizes of the local files when they were last copied, for stores that list no sizes. */
  #copiedBytes = new Map<string, number>();
  #copiedClusterText: string | undefined;

  constructor(options: CopierOptions) {
    this.#options = options;
  }

  /** Copies what is missing or has grown. @returns the names of the copies @throws {Error} */
  async copy({ sharedCaFile }: Pick<BackupTarget, "sharedCaFile">): Promise<string[]> {
    const { copies, directory, owner, staged } = this.#options;
    const destination = await openDestination(copies, owner);
    const names = (await readdir(directory)).sort();
    this.#copiedBytes = new Map([...this.#copiedBytes].filter(([name]) => names.includes(name)));
    try {
      const copied = await this.#copyClusterFile(destination, sharedCaFile);
      for (const name of names) {
        try {
          copied.push(...(await this.#copyFile(destination, name)));
        } catch (error) {
          // A backup may have removed it meanwhile.
          if (await pathExists(join(directory, name))) throw error;
        }
      }
      return copied;
    } finally {
      await actAs(owner, () => rm(staged, { force: true }));
    }
  }

  async #copyFile({ store, encryption, there }: Destination, name: string): Promise<string[]> {
    const { directory, owner, staged } = this.#options;
    const isChanges = parseChangeFileName(name) !== undefined;
    if (!isChanges && parseBackupName(name) === undefined) return [];
    const path = join(directory, name);
    const { size } = await stat(path);
    const copyName = encryption === undefined ? name : name + encryptedSuffix;
    const copy = there.get(copyName);
    const isSame =
      copy?.sizeBytes === undefined
        ? !isChanges || this.#copiedBytes.get(name) === size
        : copy.sizeBytes === (encryption?.encryptedSize(size) ?? size);
    if (copy !== undefined && isSame) return [];
    if (encryption !== undefined) await actAs(owner, () => encryption.encryptFile({ from: path, to: staged }));
    await store.put(encryption === undefined ? path : staged, copyName);
    this.#copiedBytes.set(name, size);
    return [copyName];
  }

  /** Again whenever the members or the CA have changed. */
  async #copyClusterFile({ store, encryption, there }: Destination, sharedCaFile?: string): Promise<string[]> {
    const { directory, owner, staged } = this.#options;
    const backup = await newestBackup(directory);
    if (encryption === undefined || backup === undefined) return [];
    const name = clusterFileName(backup);
    const text = await formatClusterFile((await recallCluster(directory))?.view, sharedCaFile);
    if (there.has(name) && text === this.#copiedClusterText) return [];
    await actAs(owner, () => encryption.encryptText(text, staged));
    await store.put(staged, name);
    this.#copiedClusterText = text;
    return [name];
  }
}

async function openDestination(copies: CopySettings, owner: Account | undefined): Promise<Destination> {
  const { recipients = [] } = copies;
  const encryption = recipients.length === 0 ? undefined : await openEncryption(recipients);
  const store = await openCopyStore(copies, owner);
  const there = new Map((await store.list()).map((copy) => [copy.name, copy]));
  // A rebuilt machine may lack the setting, and would upload what it has just decrypted.
  if (encryption === undefined && [...there.keys()].some((name) => parseClusterFileName(name) !== undefined)) {
    throw new Error(
      `${store.place} has encrypted backups; set ETCD_BACKUP_ENCRYPT_TO, or use another place for unencrypted ones`,
    );
  }
  return { store, encryption, there };
}
