// Any directory of a member may be a mount point or a symbolic link. Such a directory is called pinned. Renaming it
// would fail, or would put the directory that replaces it on another disk, so only its content is ever replaced.
import { lstat, readdir, readFile, readlink, realpath, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pathExists } from "../../../platform/host/index.ts";
import { memberPaths } from "./paths.ts";

const reservedName = /^(lost\+found|\..*|etcd-incoming|(restored|imported)(\..*)?)$/;
/** Matches the directories that keep the old data after a restore, an import or a rejoin. */
export const keptName = /^(before|official|removed)-\d/;

/** Whether an entry of a pinned directory belongs to the file system, or is earlier or future data of the member. */
export function isReservedName(name: string): boolean {
  return reservedName.test(name) || keptName.test(name);
}

/** @throws {Error} for a link without a target, which suggests a disk that is not mounted */
export async function isPinned(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => undefined);
  if (found === undefined) return false;
  if (found.isSymbolicLink()) {
    if (await pathExists(path)) return true;
    throw new Error(`${path} is a link to ${await readlink(path)}, which does not exist: mount its disk, or create it`);
  }
  if (!found.isDirectory()) return false;
  // A bind mount may have the same device number as its parent, so the mount table is checked too.
  return found.dev !== (await stat(dirname(path))).dev || (await listMountPoints()).includes(await realpath(path));
}

async function listMountPoints(): Promise<string[]> {
  const table = await readFile("/proc/self/mountinfo", "utf8").catch(() => "");
  const decode = (_: string, octal: string): string => String.fromCharCode(Number.parseInt(octal, 8));
  return table.split("\n").map((line) => (line.split(" ")[4] ?? "").replace(/\\([0-7]{3})/g, decode));
}

/**
 * Returns the pinned directories among `member` and its subdirectories.
 * @throws {Error} for a link without a target
 */
export async function listPinned(dataDir: string): Promise<string[]> {
  const { wal, snap, store } = memberPaths(dataDir);
  const pinned: string[] = [];
  for (const path of [dirname(store), wal, snap, store]) if (await isPinned(path)) pinned.push(path);
  return pinned;
}

/**
 * Returns the directory in which to build or copy a store, so that it is on the disk that the operator chose for it.
 */
export async function findStoreDisk(dataDir: string): Promise<string> {
  const { store } = memberPaths(dataDir);
  for (const path of [store, dirname(store)]) if (await isPinned(path)) return path;
  return dataDir;
}

/** Reports whether the path exists and is neither an empty pinned directory nor just a parent of such directories. */
export async function isOccupied(path: string): Promise<boolean> {
  return (await pathExists(path)) && (await classify(path)) !== "empty disk";
}

async function classify(path: string): Promise<"data" | "empty disk" | "empty directory"> {
  let isDisk = await isPinned(path);
  // `stat` can fail because a running member may have removed the entry in the meantime.
  if (!(await stat(path).catch(() => undefined))?.isDirectory()) return "data";
  for (const name of await readdir(path)) {
    const kind = isReservedName(name) ? "empty disk" : await classify(join(path, name));
    if (kind === "data") return kind;
    isDisk ||= kind === "empty disk";
  }
  return isDisk ? "empty disk" : "empty directory";
}
