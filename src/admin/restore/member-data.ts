// The data of a stopped member, and its replacement. Both are in the data directory, which may be a mount point:
//
//   member                      in use
//   member.before-<time>        what a restore replaced
//   restored/member             what is being restored
//   restored.db                 the store of another member, from which that is restored
//
// A separate WAL directory is replaced in the same way, using sibling directories.
//
// Root does all of this as the owner of the directories, if there is one: see platform/host/privileges.ts.
import { mkdir, rename, rm, rmdir, stat } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import {
  actAs,
  asOwnerOf,
  asOwnerOfName,
  checkRemains,
  dataNames,
  findAccountById,
  findOwner,
  handOver,
  hostDisk,
  isRoot,
  type MemberPaths,
  makeDurableDirectory,
  makeNamesDurable,
  memberPaths,
  openTrusted,
  pathExists,
  removeAsOwner,
  replaceFile,
  resolveAccount,
  restoreNotePath,
} from "../../platform/host/index.ts";
import { recordChange } from "../durable-changes.ts";

const unfinishedName = "restored";

/** Stored with the restored data, and records its source. */
export interface RestoreNote {
  readonly backup: string;
  /** The last revision of the old cluster. */
  readonly revision: number;
  readonly raisedTo: number | undefined;
  readonly token: string;
  /** As given by `--token`. */
  readonly name: string;
  /** The members of the restored cluster: see `formatMembers`. Absent in older releases. */
  readonly members?: string;
  /** The IDs, in hex, of the members of the cluster that this one replaces. Absent in older releases. */
  readonly replacedIds?: readonly string[];
  readonly restoredAt: string;
  /** Set until the command reports success. Until then, running it again continues this restore. */
  readonly isUnconfirmed?: true;
}

export class MemberData {
  readonly dataDir: string;
  /** Undefined: in the data directory, below `member`. */
  readonly #walDir: string | undefined;
  readonly #paths: MemberPaths;

  constructor(dataDir: string, walDir: string) {
    this.dataDir = resolve(dataDir);
    this.#paths = memberPaths(dataDir, walDir);
    const inside = relative(join(this.dataDir, "member"), resolve(walDir || this.dataDir));
    const isApart = walDir !== "" && (inside === ".." || inside.startsWith("../"));
    this.#walDir = isApart ? resolve(walDir) : undefined;
  }

  /** Where to restore to: the data directory of a member that is not in use yet. */
  get unfinished(): { readonly dataDir: string; readonly walDir: string } {
    return {
      dataDir: join(this.dataDir, unfinishedName),
      walDir: this.#walDir === undefined ? "" : `${this.#walDir}.${unfinishedName}`,
    };
  }

  get downloadPath(): string {
    return join(this.dataDir, `${unfinishedName}.db`);
  }

  async removeUnfinished(): Promise<void> {
    const { dataDir, walDir } = this.unfinished;
    const dataDirs = [dataDir, `${dataDir}.partial`];
    const walDirs = walDir === "" ? [] : [walDir, `${walDir}.partial`];
    for (const path of [...dataDirs, ...walDirs]) await checkRemains(path);
    await asOwnerOf(this.dataDir, async () => {
      for (const path of dataDirs) await removeAsOwner(path);
      for (const path of [this.downloadPath, `${this.downloadPath}.part`]) await rm(path, { force: true });
    });
    for (const path of walDirs) await removeAsOwner(path);
  }

  /** Removes what an interrupted restore has left. The directory to restore to decides which account fills it. */
  async begin(): Promise<void> {
    await this.removeUnfinished();
    const owner = await findOwner(this.dataDir);
    if (owner === undefined) return;
    await actAs(owner, () => mkdir(this.unfinished.dataDir, { mode: 0o700 }));
  }

  /** Creates the data directory if a disk was lost, and hands over what root has left in it. */
  async prepare(): Promise<void> {
    const isNew = !(await pathExists(this.dataDir));
    const owner = await findOwner(this.dataDir);
    if (isNew) await actAs(owner, () => makeDurableDirectory(this.dataDir, { mode: 0o700 }));
    if (isNew || owner !== undefined) await this.#handOver();
  }

  /** Undefined if the current data does not come from a restore. */
  async note(): Promise<RestoreNote | undefined> {
    const file = await openTrusted(restoreNotePath(this.dataDir)).catch(() => undefined);
    if (file === undefined) return undefined;
    const text = await file.readFile("utf8").finally(() => file.close());
    try {
      return JSON.parse(text) as RestoreNote;
    } catch {
      return undefined;
    }
  }

  /** Whether anything was written to the current data after their restore. */
  async isWritten(): Promise<boolean> {
    const { findDataOwner, isWrittenSinceRestore, memberTools } = await import("../../store/datadir/index.ts");
    const read = () => isWrittenSinceRestore(this.#paths, memberTools({ stderr: quiet }));
    return actAs(await findDataOwner(this.dataDir), read);
  }

  /** Stores the note with the restored data. */
  async finish(note: RestoreNote): Promise<void> {
    await writeNote(this.unfinished.dataDir, { ...note, isUnconfirmed: true });
    recordChange("the data are restored beside those in use");
  }

  /** Records that the command has completed the restore of the current data. */
  async confirm(): Promise<void> {
    const { isUnconfirmed, ...note } = (await this.note()) ?? {};
    if (isUnconfirmed !== true) return;
    await writeNote(this.dataDir, note as RestoreNote);
    await this.#handOver(/^member$/);
  }

  /**
   * Swaps in the restored data, and keeps the old data under another name.
   * @returns that name, and a function that undoes the swap
   * @throws {Error} without changing anything, if a member is using the data
   */
  async replace(time: string): Promise<Replacement> {
    const { memberTools, acquireDataDir } = await import("../../store/datadir/index.ts");
    const inDataDir = <T>(work: () => Promise<T>): Promise<T> => asOwnerOf(this.dataDir, work);
    const lock = await inDataDir(() => acquireDataDir(this.dataDir, memberTools({ stderr: quiet })));
    const { dataDir, walDir } = this.unfinished;
    const inUse = join(this.dataDir, "member");
    const renameAsOwner = (from: string, to: string): Promise<void> =>
      [from, to].includes(this.#walDir ?? "")
        ? asOwnerOfName(from, () => rename(from, to))
        : inDataDir(() => rename(from, to));
    const undo: [from: string, to: string][] = [];
    const move = async (from: string, to: string): Promise<void> => {
      if (!(await pathExists(from))) return;
      await renameAsOwner(from, to);
      undo.unshift([to, from]);
      recordChange(`${from} is renamed`);
    };
    const putBack = async (): Promise<void> => {
      await inDataDir(() => mkdir(dataDir, { recursive: true, mode: 0o700 }));
      for (const [from, to] of undo.splice(0)) await renameAsOwner(from, to);
      await makeNamesDurable(hostDisk(), inUse);
    };
    try {
      const suffix = await this.#freeSuffix(time);
      if (this.#walDir !== undefined) {
        await move(this.#walDir, `${this.#walDir}${suffix}`);
        await move(walDir, this.#walDir);
      }
      await move(inUse, `${inUse}${suffix}`);
      await move(join(dataDir, "member"), inUse);
      await inDataDir(() => rmdir(dataDir));
      await makeNamesDurable(hostDisk(), inUse);
      if (this.#walDir !== undefined) await makeNamesDurable(hostDisk(), this.#walDir);
      await this.#handOver(/^(member|\.lock)$/);
      return { keptAt: `${inUse}${suffix}`, putBack };
    } catch (error) {
      await putBack();
      throw error;
    } finally {
      lock.release();
    }
  }

  /** Two restores may fall into the same second. */
  async #freeSuffix(time: string): Promise<string> {
    for (let count = 1; ; count++) {
      const suffix = `.before-${time}${count === 1 ? "" : `-${count}`}`;
      if (!(await pathExists(join(this.dataDir, `member${suffix}`)))) return suffix;
    }
  }

  /**
   * If root runs this, gives these entries and a separate WAL to the directory's owner, or else to the service's
   * account.
   */
  async #handOver(names: RegExp = dataNames): Promise<void> {
    if (!isRoot()) return;
    const { gid, uid } = await stat(this.dataDir);
    const owner = await findOwner(this.dataDir);
    const account =
      owner ?? (uid === 0 ? await resolveAccount({ isService: true }) : await findAccountById({ uid, gid }));
    await handOver(this.dataDir, { account, names, isDedicated: owner !== undefined });
    if (this.#walDir === undefined || !(await pathExists(this.#walDir))) return;
    await handOver(this.#walDir, { account, names: dataNames });
  }
}

export interface Replacement {
  /** Where the old data is kept. */
  readonly keptAt: string;
  putBack(): Promise<void>;
}

const quiet = { isTerminal: false, columns: 80, write: () => undefined };

function writeNote(dataDir: string, note: RestoreNote): Promise<void> {
  const path = restoreNotePath(dataDir);
  const text = `${JSON.stringify(note)}\n`;
  return asOwnerOf(dirname(path), () => replaceFile(path, text, { mode: 0o600 }));
}
