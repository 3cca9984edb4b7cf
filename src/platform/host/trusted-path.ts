// Paths that root uses although other users can change parts of them. A symbolic link of such a user could point
// anywhere, so root follows it only to something that the same user owns.
import { constants, type Stats } from "node:fs";
import { type FileHandle, lstat, open, readdir, readlink } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";

/** The maximum number of symbolic links in one path, as in Linux. */
const linksMax = 40;
/** Limits how long a user who replaces a name without pause can keep root busy. */
const attemptsMax = 10;

export interface PathEntry {
  /** Only the last component of this path can be a symbolic link. */
  readonly path: string;
  readonly stats: Stats;
}

interface ResolvedPath {
  /** Every directory, link and file on the way, in order. */
  readonly entries: readonly PathEntry[];
  /** Where the path leads; undefined if that does not exist. */
  readonly target: PathEntry | undefined;
}

class UntrustedLinkError extends Error {
  override readonly name = "UntrustedLinkError";

  constructor({ path, stats }: PathEntry) {
    super(
      `${path} is a symbolic link of user ${stats.uid} to something that this user does not own, so root does not follow it: remove the link, or use the path of its target`,
    );
  }
}

/** A name changed between two system calls, so what was checked may not be what was read. */
class ReplacedError extends Error {}

/** An atomic update of a file or link looks the same as an attack, so the whole check starts again. */
async function retryIfReplaced<T>(path: string, attempt: (path: string) => Promise<T>): Promise<T> {
  for (let count = 0; count < attemptsMax; count++) {
    try {
      return await attempt(path);
    } catch (error) {
      if (!(error instanceof ReplacedError)) throw error;
    }
  }
  throw new Error(`${path} was replaced each of the ${attemptsMax} times that it was read`);
}

export function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

/**
 * Resolves a path name by name, like the kernel.
 * @throws {UntrustedLinkError}
 */
export function resolveTrusted(path: string): Promise<ResolvedPath> {
  return retryIfReplaced(path, resolveOnce);
}

async function resolveOnce(path: string): Promise<ResolvedPath> {
  const entries: PathEntry[] = [];
  const absolute = isAbsolute(path) ? path : `${process.cwd()}/${path}`;
  const target = await walk(absolute, entries);
  return { entries, target };
}

async function walk(path: string, entries: PathEntry[]): Promise<PathEntry | undefined> {
  let current: PathEntry | undefined = await findEntry("/");
  for (const name of path.split("/").filter((part) => part !== "")) {
    if (current === undefined) break;
    const entry: PathEntry | undefined = await findEntry(join(current.path, name));
    if (entry !== undefined) entries.push(entry);
    current = entry?.stats.isSymbolicLink() ? await follow(entry, entries) : entry;
  }
  return current;
}

async function follow(link: PathEntry, entries: PathEntry[]): Promise<PathEntry | undefined> {
  if (entries.filter(({ stats }) => stats.isSymbolicLink()).length > linksMax) {
    throw new Error(`ELOOP: too many levels of symbolic links at ${link.path}`);
  }
  const text = await readlink(link.path).catch((error: NodeJS.ErrnoException) => {
    throw error.code === "ENOENT" || error.code === "EINVAL" ? new ReplacedError() : error;
  });
  const target = await walk(isAbsolute(text) ? text : `${dirname(link.path)}/${text}`, entries);
  // Detects a link that was swapped while it was being followed. Even swapping it back shows, as a rename changes the
  // ctime.
  const again = await findEntry(link.path);
  if (again?.stats.ino !== link.stats.ino || again.stats.ctimeMs !== link.stats.ctimeMs) throw new ReplacedError();
  const { uid } = link.stats;
  if (isOperator(uid) || target?.stats.uid === uid) return target;
  throw new UntrustedLinkError(link);
}

/** Root, or the user who became root with sudo. */
function isOperator(uid: number): boolean {
  return uid === 0 || String(uid) === process.env.SUDO_UID;
}

async function findEntry(path: string): Promise<PathEntry | undefined> {
  const stats = await lstat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
    throw error;
  });
  return stats && { path, stats };
}

/**
 * Opens a file or directory for reading. For root, it is the one that `resolveTrusted` finds, even if another user
 * replaces a name meanwhile.
 * @throws {UntrustedLinkError} or the system's error
 */
export function openTrusted(path: string): Promise<FileHandle> {
  return isRoot() ? retryIfReplaced(path, openOnce) : open(path, "r");
}

async function openOnce(path: string): Promise<FileHandle> {
  const { entries, target } = await resolveOnce(path);
  const handle = await open(path, "r");
  try {
    if (entries.every(isFixedByRoot)) return handle;
    // The kernel reports the resolved path of the file that was really opened. Without /proc, the check is skipped.
    const name = await readlink(descriptorPath(handle)).catch(() => target?.path);
    if (name === target?.path) return handle;
    throw new ReplacedError();
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/** Reads a whole file that `openTrusted` opens. */
export async function readTrusted(path: string): Promise<Buffer> {
  const file = await openTrusted(path);
  return file.readFile().finally(() => file.close());
}

function isFixedByRoot({ stats }: PathEntry): boolean {
  return stats.uid === 0 && !(stats.isDirectory() && (stats.mode & 0o022) !== 0);
}

/** Opens a name in an open directory, unless it is a symbolic link. It does not block on a FIFO. */
export function openEntry(directory: FileHandle, name: string): Promise<FileHandle> {
  const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;
  return open(join(descriptorPath(directory), name), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
}

/** A path that leads to the open file, whatever happens to its name. */
export function descriptorPath({ fd }: FileHandle): string {
  return `/proc/self/fd/${fd}`;
}

/**
 * For root, checks the links on a path and everywhere below it. This finds links that were left there, not those that a
 * running process creates later: prefer `asOwnerOf` where root's permissions are not needed.
 * @param names - the entries of the directory that will be used; all by default
 * @throws {UntrustedLinkError}
 */
export async function rejectUntrustedLinks(path: string, names?: RegExp): Promise<void> {
  if (isRoot()) await checkTree(path, { seen: new Set(), names });
}

async function checkTree(
  path: string,
  { seen, names }: { readonly seen: Set<string>; readonly names?: RegExp | undefined },
): Promise<void> {
  const { target } = await resolveTrusted(path);
  if (target === undefined || !target.stats.isDirectory() || seen.has(target.path)) return;
  seen.add(target.path);
  // A running member may have removed the directory in the meantime.
  const entries = await readdir(target.path, { withFileTypes: true }).catch(() => []);
  for (const entry of entries) {
    if (entry.isFile() || names?.test(entry.name) === false) continue;
    await checkTree(join(target.path, entry.name), { seen });
  }
}
