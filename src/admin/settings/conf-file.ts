// The settings file on disk: replaced atomically, and never silently if it was edited.

import { link, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errorMessage } from "../../platform/base/index.ts";
import {
  type FileOptions,
  hostDisk,
  makeDurableDirectory,
  makeNamesDurable,
  replaceFile,
  resolveAccount,
  writeNewFile,
} from "../../platform/host/index.ts";
import { type AdminError, ioFailure } from "../error.ts";
import { type ConfValues, editConf } from "./edit-conf.ts";
import { shippedConf } from "./shipped-conf.ts";

/** Only the owner and the group can read the file, because it may contain secrets. */
const confMode = 0o640;

/**
 * Replaces the file durably.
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
    const copy = keepsOldAt && (await keepCopy(path, keepsOldAt));
    await replaceFile(path, text, { mode: confMode, owner: await ownerFor(path) });
    return copy;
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

/** A file written by root gets the owner of the old one, or the directory's group. */
async function ownerFor(target: string): Promise<FileOptions["owner"]> {
  if (process.getuid!() !== 0) return undefined;
  const old = await stat(target).catch(() => undefined);
  // The backup services read the file too. They must keep that right if they had it only as everyone did.
  const wasPublic = old?.gid === 0 && (old.mode & 0o004) !== 0;
  if (wasPublic) return { uid: old.uid, gid: (await resolveAccount({ isService: true })).gids[0]! };
  return old ?? { uid: 0, gid: (await stat(dirname(target))).gid };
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
