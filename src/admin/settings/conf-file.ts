// The settings file on disk: replaced atomically, and never silently if it was edited.

import type { Stats } from "node:fs";
import { link, lstat, readFile, realpath, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errorMessage, redactCredentials } from "../../platform/base/index.ts";
import { redactValue, settingByVariable } from "../../platform/config/index.ts";
import {
  actAs,
  type FileOptions,
  hostDisk,
  isRoot,
  makeDurableDirectory,
  makeNamesDurable,
  replaceFile,
  resolveAccount,
  resolveTrusted,
  writeNewFile,
} from "../../platform/host/index.ts";
import { type AdminError, ioFailure } from "../error.ts";
import { type ConfValues, editConf, parseConf } from "./edit-conf.ts";
import { shippedConf } from "./shipped-conf.ts";

/** Only the owner and the group can read a new file, because it may contain secrets. */
const confMode = 0o640;

/**
 * Replaces the file, or the target of a symbolic link, durably.
 * @param keepsOldAt - The time for the name of a copy of the old file; undefined for no copy.
 * @returns the path of the copy
 * @throws {AdminError}
 */
export async function writeConf(
  path: string,
  text: Buffer,
  { keepsOldAt }: { readonly keepsOldAt?: Date | undefined } = {},
): Promise<string | undefined> {
  try {
    await makeDurableDirectory(dirname(path));
    const name = await lstat(path).catch(() => undefined);
    const { entries, target } = isRoot() ? await resolveTrusted(path) : {};
    const real = name?.isSymbolicLink() ? (isRoot() ? target?.path : await realpath(path)) : path;
    const old = name && (target?.stats ?? (await stat(path)));
    if (real === undefined || old?.isFile() === false) throw new Error("it is not a regular file");
    const options = await chooseAccess(real, { old, text });
    // An account that has placed a link could redirect the path after the check, so the write gets only its rights.
    const isForeign = entries?.some(({ stats }) => stats.isSymbolicLink() && stats.uid !== 0 && stats.uid === old?.uid);
    const account = old && isForeign ? { name: String(old.uid), uid: old.uid, gids: [old.gid] } : undefined;
    return await actAs(account, async () => {
      const copy = keepsOldAt && (await keepCopy(real, keepsOldAt));
      await replaceFile(real, text, options);
      return copy;
    });
  } catch (error) {
    throw failure("cannot write", path, error);
  }
}

/**
 * Hard-links the file under a second name, so that the original path is never missing.
 * @returns that name, with a numeric suffix if it is taken: a file may be replaced twice within a second
 */
async function keepCopy(path: string, now: Date): Promise<string> {
  const name = `${path}.${now.toISOString().replace(/[-:]|\.\d+/g, "")}`;
  for (let count = 1; ; count++) {
    const free = count === 1 ? name : `${name}-${count}`;
    try {
      await link(path, free);
      await makeNamesDurable(hostDisk(), free);
      return free;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
  }
}

/** An existing file keeps its mode, owner and group, unless that would publish a new secret. */
async function chooseAccess(
  path: string,
  { old, text }: { old: Stats | undefined; text: Buffer },
): Promise<FileOptions> {
  if (!old) return { mode: confMode, owner: isRoot() ? { uid: 0, gid: (await stat(dirname(path))).gid } : undefined };
  const before = parseConf(await readFile(path));
  const addsSecret = [...parseConf(text)].some(([variable, value]) => {
    const name = settingByVariable.get(variable)?.name;
    return value !== before.get(variable) && value !== (name ? redactValue(name, value) : redactCredentials(value));
  });
  if (!addsSecret || (old.mode & 0o004) === 0) return { mode: old.mode & 0o777, owner: limitOwner(old) };
  // The backup services read the file too. They must keep that right if they had it only as everyone did.
  const gid = isRoot() && old.gid === 0 ? (await resolveAccount({ isService: true })).gids[0]! : old.gid;
  return { mode: confMode, owner: limitOwner({ uid: old.uid, gid }) };
}

/** Only root can give a file to another user, or to a group that it does not belong to. */
function limitOwner({ uid, gid }: Pick<Stats, "uid" | "gid">): FileOptions["owner"] {
  if (isRoot()) return { uid, gid };
  return process.getgroups!().includes(gid) ? { uid: process.geteuid!(), gid } : undefined;
}

/**
 * Writes the settings file for another machine, and returns its path.
 * @throws {AdminError} if the file exists
 */
export async function writeOther(directory: string, name: string, text: string): Promise<string> {
  const path = join(directory, `${name}.conf`);
  try {
    await makeDurableDirectory(directory);
    await writeNewFile(path, text, { mode: confMode });
    return path;
  } catch (error) {
    throw failure("cannot write", path, error);
  }
}

function failure(what: string, path: string, cause: unknown): AdminError {
  return ioFailure(`${what} ${path}: ${errorMessage(cause)}`, { cause });
}

/** Returns the text of the shipped etcd.conf with these settings enabled. All others stay commented out. */
export function fillConf(settings: ConfValues, title: string): string {
  return editConf(Buffer.from(`# ${title}\n#\n${shippedConf()}`), settings).toString();
}
