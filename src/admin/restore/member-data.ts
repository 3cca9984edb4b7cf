// The data of a stopped member, and its replacement by store/datadir/replace-member.ts. The new data is built on the
// disk of the store:
//
//   restored/member             what is being restored
//   restored.db                 the store of another member, from which that is restored
//
// Root does all of this as the owner of the directories, if there is one: see platform/host/privileges.ts.
import { mkdir, rm, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { jsonMarker, type MarkerFile } from "../../platform/base/index.ts";
import {
  type Account,
  actAs,
  asOwnerOf,
  findAccountById,
  findOwner,
  isRoot,
  makeDurableDirectory,
  pathExists,
  resolveAccount,
} from "../../platform/host/index.ts";
import type { StoredAccounts } from "../../store/datadir/index.ts";
import {
  checkRemains,
  dataNames,
  findLayout,
  findStoreDisk,
  handOver,
  hostMarker,
  isReplacementUnfinished,
  type MemberLocation,
  type MemberPaths,
  memberPaths,
  removeAsOwner,
  restoreNotePath,
} from "../../store/datadir/layout/index.ts";
import { recordChange } from "../durable-changes.ts";

const unfinishedName = "restored";
const swappedNames = /^(member|\.lock|REPLACING.*)$/;
/** What a restore creates in `member`, `member/snap` and `member/store`. */
const restoredNames = /^(wal|snap|store|RESTORED|CURRENT|LOCK|LOG(\.old)?|MANIFEST-\d+|[\da-f-]+\.(snap|seg|ldb|log))$/;

/** A note that is stored with the restored data and records where the data came from. */
export interface RestoreNote {
  readonly backup: string;
  /** The last revision of the old cluster. */
  readonly revision: number;
  readonly raisedTo: number | undefined;
  readonly token: string;
  /** The value of `--token`. */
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
  readonly #location: MemberLocation;
  readonly #account: Account | undefined;
  readonly #paths: MemberPaths;
  /** A directory on the store's disk, in which the restored data is built. It is set by `prepare`. */
  #storeDisk: string;

  /** @param account - That of the service. The default is the one of the packaged unit. */
  constructor(dataDir: string, walDir: string, account?: Account) {
    this.#account = account;
    this.dataDir = resolve(dataDir);
    this.#location = { dataDir: this.dataDir, walDir };
    this.#paths = memberPaths(dataDir, walDir);
    this.#storeDisk = this.dataDir;
  }

  /** Where to restore to: the data directory of a member that is not in use yet. */
  get unfinished(): MemberLocation {
    return { dataDir: join(this.#storeDisk, unfinishedName), walDir: "" };
  }

  get downloadPath(): string {
    return join(this.#storeDisk, `${unfinishedName}.db`);
  }

  async removeUnfinished(): Promise<void> {
    const { dataDir } = this.unfinished;
    const dataDirs = [dataDir, `${dataDir}.partial`];
    for (const path of dataDirs) await checkRemains(path);
    await asOwnerOf(this.#storeDisk, async () => {
      for (const path of dataDirs) await removeAsOwner(path);
      for (const path of [this.downloadPath, `${this.downloadPath}.part`]) await rm(path, { force: true });
    });
  }

  /**
   * Removes what an interrupted restore has left. It then creates the target directory as the owner of the disk,
   * because the directory's owner determines which account writes the restored data.
   */
  async begin(): Promise<void> {
    await this.removeUnfinished();
    const owner = await findOwner(this.#storeDisk);
    if (owner === undefined) return;
    await actAs(owner, () => mkdir(this.unfinished.dataDir, { mode: 0o700 }));
  }

  /** Creates the data directory if it is missing, and gives files that root has left in it to the member's account. */
  async prepare(): Promise<void> {
    const isNew = !(await pathExists(this.dataDir));
    const owner = await findOwner(this.dataDir);
    if (isNew) await actAs(owner, () => makeDurableDirectory(this.dataDir, { mode: 0o700 }));
    if (isNew || owner !== undefined) await this.#handOver();
    this.#storeDisk = await findStoreDisk(this.dataDir);
  }

  /** Completes the swap of an interrupted command, if there is one. */
  async resumeReplacement(): Promise<void> {
    if (!(await isReplacementUnfinished(this.dataDir))) return;
    const { resumeReplacement } = await import("../../store/datadir/index.ts");
    await this.#locked(() => resumeReplacement(this.#location));
    recordChange("the restored data is in place");
    await this.#handOver(swappedNames);
  }

  /** Undefined if the current data does not come from a restore. */
  async note(): Promise<RestoreNote | undefined> {
    if (await isReplacementUnfinished(this.dataDir).catch(() => false)) return undefined;
    const note = await noteMarker(this.dataDir)
      .read()
      .catch(() => undefined);
    return note === "damaged" ? undefined : note;
  }

  /** Whether anything was written to the current data after their restore. */
  async isWritten(): Promise<boolean> {
    const { findDataOwner, isWrittenSinceRestore, memberTools } = await import("../../store/datadir/index.ts");
    const read = () => isWrittenSinceRestore(this.#paths, memberTools({ stderr: quiet }));
    return actAs(await findDataOwner(this.dataDir), read);
  }

  /** The users and roles of the current data; undefined if there is none. */
  async readAccounts(): Promise<StoredAccounts | "unreadable" | undefined> {
    const { findDataOwner, memberTools, readMemberAccounts } = await import("../../store/datadir/index.ts");
    if (!(await pathExists(this.dataDir))) return undefined;
    const read = () => readMemberAccounts(this.#paths, memberTools({ stderr: quiet }));
    return actAs(await findDataOwner(this.dataDir), read).catch(() => "unreadable" as const);
  }

  /** A revision that the current data has reached, at or after its last raise; 0 if none is known. */
  async readReachedRevision(): Promise<number> {
    const { findDataOwner, memberTools, readReachedRevision } = await import("../../store/datadir/index.ts");
    if (!(await pathExists(this.dataDir))) return 0;
    const read = () => readReachedRevision(this.#paths, memberTools({ stderr: quiet }));
    return actAs(await findDataOwner(this.dataDir), read).catch(() => 0);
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
    const { replaceMember } = await import("../../store/datadir/index.ts");
    const { keptAt, putBack } = await this.#locked(() =>
      replaceMember(this.#location, {
        built: this.unfinished.dataDir,
        label: `before-${time}`,
        onMovedOut: () => recordChange("the previous data is moved aside"),
      }),
    );
    recordChange("the restored data is in place");
    await this.#handOver(swappedNames).catch(async (error: unknown) => {
      await this.#locked(putBack);
      throw error;
    });
    return { keptAt: keptAt.join(" and "), putBack: () => this.#locked(putBack) };
  }

  async #locked<T>(work: () => Promise<T>): Promise<T> {
    const { memberTools, withStoppedMember } = await import("../../store/datadir/index.ts");
    return withStoppedMember({ ...this.#location, tools: memberTools({ stderr: quiet }) }, work);
  }

  /**
   * As root, gives the matching entries, and the member's directories on other disks, to the data directory's owner or
   * else to the service account. Does nothing for other users.
   */
  async #handOver(names: RegExp = dataNames): Promise<void> {
    if (!isRoot()) return;
    const { gid, uid } = await stat(this.dataDir);
    const owner = await findOwner(this.dataDir);
    const account =
      owner ??
      (uid === 0
        ? (this.#account ?? (await resolveAccount({ isService: true })))
        : await findAccountById({ uid, gid }));
    await handOver(this.dataDir, { account, names, isDedicated: owner !== undefined });
    for (const path of (await findLayout(this.#location)).directories) {
      if (!(await pathExists(path))) continue;
      // Root itself fills only those directories whose links no other account can change.
      const isFilledByRoot = owner === undefined && path !== resolve(this.#paths.wal);
      await handOver(path, { account, names: isFilledByRoot ? restoredNames : dataNames });
    }
  }
}

export interface Replacement {
  /** Where the old data is kept; empty if there was none. */
  readonly keptAt: string;
  putBack(): Promise<void>;
}

const quiet = { isTerminal: false, columns: 80, write: () => undefined };

function writeNote(dataDir: string, note: RestoreNote): Promise<void> {
  const marker = noteMarker(dataDir);
  return asOwnerOf(dirname(marker.path), () => marker.write(note));
}

function noteMarker(dataDir: string): MarkerFile<RestoreNote> {
  return hostMarker(restoreNotePath(dataDir), { format: jsonMarker<RestoreNote>(() => true), checksLinks: true });
}
