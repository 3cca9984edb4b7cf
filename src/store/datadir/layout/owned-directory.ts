// Directories that root prepares, fills and removes for another account.
import { type FileHandle, lstat, mkdir, readdir, readFile, rm, rmdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { Account } from "../../../platform/host/index.ts";
import {
  actAs,
  asOwnerOf,
  asOwnerOfName,
  descriptorPath,
  findAccessError,
  findOwner,
  findOwnerOfName,
  isRoot,
  makeDurableDirectory,
  openEntry,
  openTrusted,
  pathExists,
} from "../../../platform/host/index.ts";

/** Names in a data or WAL directory that only etcd and Bitnami's scripts create. */
export const dataNames =
  /^(member.*|proxy|fixtures|imported.*|restored.*|REPLACING.*|etcd-incoming|new_member_envs|\.lock|\.partial|[\da-f]+-[\da-f]+\.wal.*|\d+\.tmp)$/;

interface HandOver {
  readonly account: Account;
  readonly names: RegExp;
  /** The directory itself is handed over even if it has other entries. */
  readonly isDedicated?: boolean;
}

/**
 * Makes the account the owner of the entries that match `names`, and of the directory unless it has other entries. It
 * works on open descriptors, so it never follows a link inside the directory. Call it before locking a file there,
 * because closing any descriptor of a file releases the process's lock on it.
 * @returns whether the directory itself was handed over
 * @throws {UntrustedLinkError} or the system's error
 */
export async function handOver(path: string, { account, names, isDedicated = false }: HandOver): Promise<boolean> {
  // A path that ends in "/." cannot be opened unless it is a directory.
  const directory = await openTrusted(`${path}/.`);
  try {
    const all = (await readdir(descriptorPath(directory))).filter((name) => name !== "lost+found");
    const own = all.filter((name) => names.test(name));
    for (const name of own) await giveTree(directory, name, account);
    if (own.length < all.length && !isDedicated) return false;
    await give(directory, account);
    return true;
  } finally {
    await directory.close();
  }
}

async function giveTree(parent: FileHandle, name: string, account: Account): Promise<void> {
  const found = await lstat(join(descriptorPath(parent), name)).catch(() => undefined);
  const isNeeded = found?.isDirectory() || (found?.isFile() && found.uid !== account.uid);
  if (!isNeeded) return;
  const entry = await openEntry(parent, name).catch((error: NodeJS.ErrnoException) => {
    // A running member may have removed the entry in the meantime.
    if (error.code !== "ENOENT") throw error;
  });
  if (entry === undefined) return;
  try {
    const stats = await entry.stat();
    if (stats.isDirectory()) {
      for (const inner of await readdir(descriptorPath(entry))) await giveTree(entry, inner, account);
    } else if (stats.nlink > 1 && !(await areHardLinksProtected())) return;
    await give(entry, account);
  } finally {
    await entry.close();
  }
}

async function give(file: FileHandle, { uid, gids }: Account): Promise<void> {
  if ((await file.stat()).uid !== uid) await file.chown(uid, gids[0]!);
}

/** Without fs.protected_hardlinks, a user could hard-link any file into the directory and be made its owner. */
async function areHardLinksProtected(): Promise<boolean> {
  const setting = await readFile("/proc/sys/fs/protected_hardlinks", "latin1").catch(() => "");
  return setting.trim() === "1";
}

/**
 * Runs `work`, which fills these directories, as the account that owns one of them (see `findOwner`). Root first
 * creates the directories that the account cannot create, and hands all existing ones over to it. The directories that
 * root created are removed again if `work` fails and leaves them empty.
 */
export async function fillAsOwner<T>(paths: readonly string[], work: () => Promise<T>): Promise<T> {
  let account: Account | undefined;
  for (const path of paths) account ??= await findOwner(path);
  if (account === undefined || !isRoot()) return actAs(account, work);
  const created: string[] = [];
  try {
    for (const path of paths) {
      if (!(await pathExists(path))) {
        if (await mayCreate(account, path)) continue;
        await makeDurableDirectory(dirname(resolve(path)));
        await mkdir(path, { mode: 0o700 });
        created.push(path);
      }
      await handOver(path, { account, names: dataNames });
    }
    return await actAs(account, work);
  } catch (error) {
    for (const path of created) await rmdir(path).catch(() => undefined);
    throw error;
  }
}

async function mayCreate(account: Account, path: string): Promise<boolean> {
  if ((await findOwnerOfName(path)) !== undefined) return true;
  let parent = dirname(resolve(path));
  while (!(await pathExists(parent))) parent = dirname(parent);
  return (await findAccessError(account, parent, ["write", "enter"])) === undefined;
}

/**
 * Removes a tree if it exists. The content is removed as the directory's owner. The directory itself is removed in a
 * second step, because its owner may lack the permission for that.
 */
export async function removeAsOwner(path: string): Promise<void> {
  const options = { recursive: true, force: true };
  const found = await lstat(path).catch(() => undefined);
  if (found?.isDirectory() && found.uid !== 0) {
    await asOwnerOf(path, async () => {
      for (const name of await readdir(path)) await rm(join(path, name), options);
    });
  }
  await asOwnerOfName(path, () => rm(path, options));
}
