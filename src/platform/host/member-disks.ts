// Any directory of a member may be a mount point or a symbolic link. Such a directory is pinned: renaming it would
// fail, or would leave its successor on another disk. So only its content is ever replaced.
import { lstat, readdir, readFile, readlink, realpath, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { memberPaths } from "./member-paths.ts";
import { pathExists } from "./names.ts";

const reservedName = /^(lost\+found|\..*|etcd-incoming|(restored|imported)(\..*)?)$/;
/** Data that a restore, an import or a rejoining member has replaced. */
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
  // A bind mount may have the device of its parent.
  return found.dev !== (await stat(dirname(path))).dev || (await listMountPoints()).includes(await realpath(path));
}

async function listMountPoints(): Promise<string[]> {
  const table = await readFile("/proc/self/mountinfo", "utf8").catch(() => "");
  const decode = (_: string, octal: string): string => String.fromCharCode(Number.parseInt(octal, 8));
  return table.split("\n").map((line) => (line.split(" ")[4] ?? "").replace(/\\([0-7]{3})/g, decode));
}

/** The pinned ones among `member` and its directories. @throws like `isPinned` */
export async function listPinned(dataDir: string): Promise<string[]> {
  const { wal, snap, store } = memberPaths(dataDir);
  const pinned: string[] = [];
  for (const path of [dirname(store), wal, snap, store]) if (await isPinned(path)) pinned.push(path);
  return pinned;
}

/** Where to build or copy a store: on the disk that the operator has chosen for it. */
export async function findStoreDisk(dataDir: string): Promise<string> {
  const { store } = memberPaths(dataDir);
  for (const path of [store, dirname(store)]) if (await isPinned(path)) return path;
  return dataDir;
}

/** Whether the path exists, and is more than an empty disk or the way to one. */
export async function isOccupied(path: string): Promise<boolean> {
  return (await pathExists(path)) && (await classify(path)) !== "empty disk";
}

async function classify(path: string): Promise<"data" | "empty disk" | "empty directory"> {
  let isDisk = await isPinned(path);
  // A running member may have removed it meanwhile.
  if (!(await stat(path).catch(() => undefined))?.isDirectory()) return "data";
  for (const name of await readdir(path)) {
    const kind = isReservedName(name) ? "empty disk" : await classify(join(path, name));
    if (kind === "data") return kind;
    isDisk ||= kind === "empty disk";
  }
  return isDisk ? "empty disk" : "empty directory";
}
