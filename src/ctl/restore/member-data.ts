// The data of a stopped member, and its replacement. Both are in the data directory, which may be a mount point:
//
//   member                      in use
//   member.before-<time>        what a restore replaced
//   restored/member             what is being restored
//
// A separate log directory is replaced in the same way, using sibling directories.
import { chown, lchown, mkdir, readdir, readFile, rename, rm, rmdir, stat } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import {
  accountOf,
  dataDirLockName,
  hostDisk,
  isThere,
  makeDurableDirectory,
  makeNamesDurable,
  replaceFile,
  restoreNotePath,
} from "../../host/index.ts";
import { pointRestore } from "../../utl/index.ts";
import { changed } from "../lasting-changes.ts";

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
  readonly restoredAt: string;
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export class MemberData {
  readonly dataDir: string;
  /** Undefined: in the data directory, below `member`. */
  readonly #walDir: string | undefined;

  constructor(dataDir: string, walDir: string) {
    this.dataDir = resolve(dataDir);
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

  async removeUnfinished(): Promise<void> {
    const { dataDir, walDir } = this.unfinished;
    for (const path of [
      dataDir,
      `${dataDir}.partial`,
      ...(walDir === "" ? [] : [walDir, `${walDir}.partial`]),
    ]) {
      await rm(path, { recursive: true, force: true });
    }
  }

  /** Creates the data directory if a disk was lost. */
  async prepare(): Promise<void> {
    if (await isThere(this.dataDir)) return;
    await makeDurableDirectory(this.dataDir, { mode: 0o700 });
    const owner = await this.#owner();
    if (owner !== undefined) await chown(this.dataDir, owner.uid, owner.gid);
  }

  /** Undefined if the current data does not come from a restore. */
  async note(): Promise<RestoreNote | undefined> {
    const text = await readFile(restoreNotePath(this.dataDir), "utf8").catch(() => undefined);
    return text === undefined ? undefined : (JSON.parse(text) as RestoreNote);
  }

  /** Makes the service account the owner of the restored data. */
  async finish(note: RestoreNote): Promise<void> {
    const { dataDir, walDir } = this.unfinished;
    await replaceFile(restoreNotePath(dataDir), `${JSON.stringify(note)}\n`, { mode: 0o600 });
    changed("the data are restored beside those in use");
    const owner = await this.#owner();
    if (owner === undefined) return;
    for (const tree of [dataDir, ...(walDir === "" ? [] : [walDir])]) await giveTree(tree, owner);
  }

  /**
   * Swaps in the restored data, and keeps the old data under another name.
   * @returns a function that undoes the swap
   * @throws {Error} without changing anything, if a member is using the data
   */
  async replace(time: string): Promise<() => Promise<void>> {
    const { memberTools, takeDataDir } = await pointRestore();
    const quiet = { isTerminal: false, columns: 80, write: () => undefined };
    const lock = await takeDataDir(this.dataDir, memberTools({ stderr: quiet }));
    const undo: [from: string, to: string][] = [];
    const move = async (from: string, to: string): Promise<void> => {
      if (!(await isThere(from))) return;
      await rename(from, to);
      undo.unshift([to, from]);
      changed(`${from} is renamed`);
    };
    const { dataDir, walDir } = this.unfinished;
    const putBack = async (): Promise<void> => {
      await mkdir(dataDir, { recursive: true, mode: 0o700 });
      for (const [from, to] of undo.splice(0)) await rename(from, to);
      await makeNamesDurable(hostDisk(), join(this.dataDir, "member"));
    };
    try {
      // Chown by path: closing a second descriptor of the file would release the lock.
      const owner = await this.#owner();
      if (owner !== undefined) {
        await chown(join(this.dataDir, dataDirLockName), owner.uid, owner.gid);
      }
      if (this.#walDir !== undefined) {
        await move(this.#walDir, `${this.#walDir}.before-${time}`);
        await move(walDir, this.#walDir);
      }
      const inUse = join(this.dataDir, "member");
      await move(inUse, `${inUse}.before-${time}`);
      await move(join(dataDir, "member"), inUse);
      await rmdir(dataDir);
      await makeNamesDurable(hostDisk(), inUse);
      if (this.#walDir !== undefined) await makeNamesDurable(hostDisk(), this.#walDir);
      return putBack;
    } catch (error) {
      await putBack();
      throw error;
    } finally {
      lock.release();
    }
  }

  /** The owner for restored data: the directory's owner, or else the service account. Undefined unless running as root. */
  async #owner(): Promise<Owner | undefined> {
    if (process.getuid!() !== 0) return undefined;
    const found = await stat(this.dataDir).catch(() => undefined);
    if (found !== undefined && found.uid !== 0) return found;
    const { uid, gids } = await accountOf({ isService: true });
    return { uid, gid: gids[0]! };
  }
}

async function giveTree(path: string, owner: Owner): Promise<void> {
  await lchown(path, owner.uid, owner.gid);
  for (const entry of await readdir(path, { withFileTypes: true })) {
    const inner = join(path, entry.name);
    if (entry.isDirectory()) await giveTree(inner, owner);
    else await lchown(inner, owner.uid, owner.gid);
  }
}
