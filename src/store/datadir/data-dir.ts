import { createHash } from "node:crypto";
import type { Stats } from "node:fs";
import { lstat, mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Disk, Logger } from "../../platform/base/index.ts";
import { startTimer } from "../../platform/base/index.ts";
import {
  type Account,
  actAs,
  findOwner,
  hostDisk,
  keepAliveDuring,
  makeDurableDirectory,
  RealClock,
  rejectUntrustedLinks,
} from "../../platform/host/index.ts";
import { openLevelBackend } from "../backend/index.ts";
import { type ClusterMember, loadMembership } from "../membership/index.ts";
import {
  type DataDirLock,
  dataDirLockName,
  dataDirMode,
  fillAsOwner,
  findLayout,
  findStoreDisk,
  isOccupied,
  isReplacementUnfinished,
  lockDataDir,
  type MemberLocation,
  memberPaths,
} from "./layout/index.ts";
import { copyDatabases, exists } from "./new-directory.ts";
import { lockNoteMs, lockWaitMs } from "./store-file.ts";

/** The system dependencies needed to create and read data directories. */
export interface MemberTools {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface LogOutput {
  readonly isTerminal: boolean;
  write(text: string): void;
}

/** Messages go to standard error; progress only to a terminal. */
export function memberTools({ stderr }: { readonly stderr: LogOutput }): MemberTools {
  const quiet = (): void => undefined;
  const print: Logger["warn"] = (text, fields) =>
    stderr.write(`${fields === undefined ? text : `${text} ${JSON.stringify(fields)}`}\n`);
  const info = stderr.isTerminal ? print : quiet;
  const logger: Logger = { debug: quiet, info, warn: print, error: print };
  return { disk: hostDisk(), clock: new RealClock(), logger };
}

export const sha1 = (bytes: Buffer): Buffer => createHash("sha1").update(bytes).digest();

export class DataInUseError extends Error {
  override readonly name = "DataInUseError";

  constructor(dataDir: string) {
    super(`${dataDir} is in use by another process: stop that etcd first`);
  }
}

/**
 * Returns the user that root should switch to before it accesses existing data. If the data has mixed owners, root
 * keeps its privileges, so this checks for untrusted symlinks instead and returns undefined.
 * @throws {UntrustedLinkError}
 */
export async function findDataOwner(dataDir: string): Promise<Account | undefined> {
  const owner = await findOwner(dataDir);
  const parts = [".", dataDirLockName, "member", "member/store"].map((name) => join(dataDir, name));
  const found = await Promise.all(parts.map((path) => lstat(path).catch(() => undefined)));
  const isOwn = (stats: Stats | undefined): boolean =>
    stats === undefined || stats.isSymbolicLink() || stats.uid === owner?.uid;
  if (owner !== undefined && found.every(isOwn)) return owner;
  await rejectUntrustedLinks(dataDir);
  return undefined;
}

/**
 * Checks for untrusted symlinks before a command uses these directories as root. Empty paths are skipped.
 * @throws {UntrustedLinkError}
 */
export async function rejectLinksIn(...paths: readonly string[]): Promise<void> {
  for (const path of paths) if (path !== "") await rejectUntrustedLinks(path);
}

/** Locks a data directory of the appliance. @throws {DataInUseError} if a member uses it */
export async function acquireDataDir(dataDir: string, tools: MemberTools, waitMs = lockWaitMs): Promise<DataDirLock> {
  return rejectUnfinished(dataDir, await lockWithin(dataDir, tools, waitMs));
}

/**
 * Runs `work`, which replaces the member's data, with the lock and as the owner of its directories.
 * @throws {DataInUseError} if a member uses it
 */
export async function withStoppedMember<T>(
  { tools, ...location }: MemberLocation & { readonly tools: MemberTools },
  work: () => Promise<T>,
): Promise<T> {
  const { dataDir } = location;
  if ((await findOwner(dataDir)) === undefined) await rejectLinksIn(dataDir, location.walDir);
  return fillAsOwner([dataDir, ...(await findLayout(location)).directories], async () => {
    await makeDurableDirectory(dataDir, { mode: dataDirMode });
    const lock = await lockWithin(dataDir, tools, lockWaitMs);
    return work().finally(() => lock.release());
  });
}

async function lockWithin(dataDir: string, tools: MemberTools, waitMs: number): Promise<DataDirLock> {
  // The timers of `tools.clock` do not keep the process alive.
  const abort = new AbortController();
  const timer = startTimer(waitMs, () => abort.abort(new Error("waited long enough")), "ref");
  try {
    return await lockQuietly(dataDir, tools, abort.signal);
  } catch (error) {
    if (!abort.signal.aborted) throw error;
    throw new DataInUseError(dataDir);
  } finally {
    timer.cancel();
  }
}

export interface DataDirWait {
  /** How long to wait for the lock. Zero or less means no limit. */
  readonly timeoutMs: number;
  /** Called once if the wait lasts longer than `lockNoteMs`. */
  note(): void;
}

/** Like `acquireDataDir`, for a wait that may be long. */
export async function waitForDataDir(
  dataDir: string,
  tools: MemberTools,
  { timeoutMs, note }: DataDirWait,
): Promise<DataDirLock> {
  const locked = timeoutMs > 0 ? lockWithin(dataDir, tools, timeoutMs) : lockQuietly(dataDir, tools);
  const first = setTimeout(note, lockNoteMs);
  return rejectUnfinished(dataDir, await keepAliveDuring(locked).finally(() => clearTimeout(first)));
}

function lockQuietly(dataDir: string, { clock, logger }: MemberTools, signal?: AbortSignal): Promise<DataDirLock> {
  const log = { ...logger, warn: () => undefined };
  return lockDataDir(dataDir, { clock, log, ...(signal === undefined ? {} : { signal }) });
}

/** Releases the lock and throws if a replacement of the data was interrupted, as that data must not be read. */
async function rejectUnfinished(dataDir: string, lock: DataDirLock): Promise<DataDirLock> {
  if (!(await isReplacementUnfinished(dataDir))) return lock;
  lock.release();
  throw new Error(`the replacement of the data in ${dataDir} was interrupted: start etcd, which completes it`);
}

/**
 * Whether a process holds the lock that bbolt and etcd's WAL take on their files (flock). Only Linux reports it; on
 * other systems, and between machines that share a disk, it is unknown.
 */
export async function isFileLocked(path: string): Promise<boolean> {
  const locks = await readFile("/proc/locks", "latin1").catch(() => "");
  const { ino } = await stat(path, { bigint: true });
  return locks.split("\n").some((line) => line.includes(" FLOCK ") && line.includes(" WRITE ") && hasInode(line, ino));
}

/** Tests a line of /proc/locks, such as `1: FLOCK ADVISORY WRITE 708 08:01:1234 0 EOF`, where 1234 is the inode. */
function hasInode(line: string, inode: bigint): boolean {
  return new RegExp(` [0-9a-f]+:[0-9a-f]+:${inode} `).test(line);
}

// Reads the member list from the data of a stopped member.

/**
 * Opens a temporary copy of the store, so that the original is not modified.
 * @throws {Error} if the data is in use or missing
 */
export async function stoppedMembers(dataDir: string): Promise<readonly ClusterMember[]> {
  const { upstreamStore, store } = memberPaths(dataDir);
  if (!(await isOccupied(store))) {
    const isUpstream = await exists(upstreamStore);
    throw new Error(isUpstream ? `${dataDir} has a member of upstream etcd` : `${dataDir} has no member`);
  }
  return actAs(await findDataOwner(dataDir), () => readMembers(dataDir));
}

async function readMembers(dataDir: string): Promise<readonly ClusterMember[]> {
  const { store } = memberPaths(dataDir);
  const tools = memberTools({ stderr: { isTerminal: false, write: () => undefined } });
  const lock = await acquireDataDir(dataDir, tools);
  const scratch = await mkdtemp(join(await findStoreDisk(dataDir), ".etcd-members-"));
  try {
    const copy = join(scratch, "store");
    await copyDatabases(store, copy);
    const backend = await openLevelBackend({ path: copy, disk: tools.disk });
    try {
      return (await loadMembership({ backend })).members();
    } finally {
      await backend.close();
    }
  } finally {
    await rm(scratch, { recursive: true, force: true });
    lock.release();
  }
}
