// Checks contents, access rights and free space of the data directory. Nothing is created there.
import { readdir, readFile, stat, statfs } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { errorMessage, type Finding } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { type Account, findAccessError, pathExists, type Right } from "../../platform/host/index.ts";
import {
  type DataDirReport,
  dataDirLockName,
  findStoreDisk,
  inspectDataDir,
  isPinned,
  listPinned,
  memberPaths,
  peersFilePath,
} from "../../store/datadir/layout/index.ts";
import { finding } from "./catalog.ts";

const about = "--data-dir";

interface DataDirFacts {
  /** undefined if the directory cannot be read, or a different one must be configured first. */
  readonly holds: DataDirReport["holds"] | undefined;
  /** Whether a running process uses it. */
  readonly isRunning: boolean;
  /** As at a start, existing data takes precedence over --proxy. */
  readonly isProxy: boolean;
  readonly findings: readonly Finding[];
}

export async function examineDataDir(settings: Settings, account: Account): Promise<DataDirFacts> {
  const { dataDir, walDir } = settings;
  const wantsProxy = settings.proxy !== "off";
  const findings: Finding[] = await examineRights(dataDir, { about, account });
  if (walDir !== "") {
    findings.push(...(await examineRights(walDir, { about: "--wal-dir", account })));
  }
  let report: DataDirReport;
  try {
    report = await inspectDataDir(dataDir);
  } catch (error) {
    const reason = errorMessage(error);
    return {
      holds: undefined,
      isRunning: false,
      isProxy: wantsProxy,
      findings: [finding("data-dir-unreadable", about, { reason })],
    };
  }
  for (const path of await listPinned(dataDir)) findings.push(...(await examineRights(path, { about, account })));
  const isRunning = await isLocked(
    report.holds === "upstream" ? memberPaths(dataDir).upstreamStore : join(dataDir, dataDirLockName),
  );
  const importOn = settings.importUpstreamData || (report.holds === "upstream" && (await isRestored(settings)));
  findings.push(...examineContent(dataDir, report, { isRunning, importOn, wantsProxy }));
  if (report.holds === "empty" && report.notice !== undefined && !wantsProxy) {
    findings.push(finding("data-dir-restore-unfinished", about, { message: report.notice }));
  }
  const isProxy = report.holds === "proxy" || (report.holds === "empty" && wantsProxy);
  // Whoever can create the data directory can also create a file beside it.
  if (!isProxy && report.existed) findings.push(...(await examinePeersFile(dataDir, account)));
  if (!isProxy) findings.push(await examineSpace(settings));
  return { holds: report.holds, isRunning, isProxy, findings };
}

async function examinePeersFile(dataDir: string, account: Account): Promise<Finding[]> {
  const path = resolve(peersFilePath(dataDir));
  const reason = await findAccessError(account, dirname(path), ["write", "enter"]);
  return reason === undefined ? [] : [finding("peers-file-unwritable", about, { path, reason })];
}

async function isRestored({ dataDir, walDir }: Settings): Promise<boolean> {
  const { looksJustRestored } = await import("../../store/datadir/index.ts");
  return looksJustRestored(memberPaths(dataDir, walDir));
}

interface ContentContext {
  readonly isRunning: boolean;
  /** Whether a start imports upstream etcd's data. */
  readonly importOn: boolean;
  /** --proxy is set. */
  readonly wantsProxy?: boolean;
}

export function examineContent(dataDir: string, report: DataDirReport, context: ContentContext): Finding[] {
  const findings: Finding[] = [];
  if (report.looseMode !== undefined) {
    findings.push(finding("data-dir-permissive", about, { path: dataDir, mode: report.looseMode }));
  }
  if (report.foreignNames.length > 0) {
    findings.push(finding("data-dir-foreign-files", about, { path: dataDir, names: report.foreignNames }));
  }
  findings.push(contentFinding(dataDir, report, context));
  return findings;
}

function contentFinding(
  dataDir: string,
  { existed, holds }: DataDirReport,
  { isRunning, importOn, wantsProxy = false }: ContentContext,
): Finding {
  if (wantsProxy && (holds === "proxy" || (holds === "empty" && existed))) {
    return finding("data-dir-for-proxy", about, { path: dataDir });
  }
  switch (holds) {
    case "member":
      return finding("data-dir-member", about, { path: dataDir, isRunning });
    case "empty":
      return finding(existed ? "data-dir-empty" : "data-dir-missing", about, { path: dataDir });
    case "proxy":
      return finding("data-dir-proxy", about, { path: dataDir });
    case "upstream":
      if (importOn) return finding("data-dir-import-pending", about, { path: dataDir });
      return finding("data-dir-upstream", about, { path: dataDir });
  }
}

async function examineRights(
  path: string,
  { about, account }: { readonly about: string; readonly account: Account },
): Promise<Finding[]> {
  const reason = await findPathError(path);
  if (reason !== undefined) return [finding("directory-inaccessible", about, { path, reason })];
  const { existing, isMissing } = await nearestExisting(path);
  const rights: readonly Right[] = isMissing ? ["write", "enter"] : ["read", "write", "enter"];
  const rejection = await findAccessError(account, existing, rights);
  if (rejection === undefined) return [];
  // systemd creates /var/lib/etcd for the service (StateDirectory=).
  if (isMissing && resolve(path).startsWith("/var/lib/etcd/")) return [];
  return [
    finding(isMissing ? "directory-not-creatable" : "directory-inaccessible", about, { path, reason: rejection }),
  ];
}

/** Returns why no user at all could use or create a directory at `path`, or undefined. */
async function findPathError(path: string): Promise<string | undefined> {
  try {
    let existing = resolve(path);
    while (!(await isPinned(existing)) && !(await pathExists(existing))) existing = dirname(existing);
    return (await stat(existing)).isDirectory() ? undefined : `${existing} is not a directory`;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES" ? undefined : errorMessage(error);
  }
}

async function nearestExisting(path: string): Promise<{ existing: string; isMissing: boolean }> {
  let existing = resolve(path);
  let isMissing = false;
  while (existing !== "/" && (await stat(existing).catch(() => undefined)) === undefined) {
    existing = dirname(existing);
    isMissing = true;
  }
  return { existing, isMissing };
}

/** Looks the lock up in /proc/locks. Taking the lock to test it, even briefly, could make a concurrent start fail. */
async function isLocked(path: string): Promise<boolean> {
  const file = await stat(path).catch(() => undefined);
  if (file === undefined) return false;
  const locks = await readFile("/proc/locks", "utf8").catch(() => "");
  return locks.split("\n").some((line) => lockedInode(line) === file.ino);
}

/** Parses the inode from a line of /proc/locks, such as `1: POSIX  ADVISORY  WRITE 1234 08:01:131077 0 EOF`. */
function lockedInode(line: string): number | undefined {
  const match = /^\d+: \S+ +\S+ +WRITE +\d+ [0-9a-f]+:[0-9a-f]+:(\d+) /.exec(line);
  return match === null ? undefined : Number(match[1]);
}

async function examineSpace({ dataDir, quotaBackendBytes }: Settings): Promise<Finding> {
  const { existing } = await nearestExisting(await findStoreDisk(dataDir));
  const { bavail, bsize } = await statfs(existing);
  const usedBytes = await storeBytes(memberPaths(dataDir).store);
  return examineFreeSpace({ freeBytes: bavail * bsize, usedBytes, quotaBytes: quotaBackendBytes });
}

async function storeBytes(path: string): Promise<number> {
  const names = await readdir(path).catch((): string[] => []);
  const files = await Promise.all(names.map((name) => stat(join(path, name)).catch(() => undefined)));
  return files.reduce((bytes, file) => bytes + (file?.isFile() === true ? file.size : 0), 0);
}

/** The quota does not include the WAL: eight segments of 64 MiB and some snapshots are usual. */
const walBytes = 512 * 1024 ** 2;

export function examineFreeSpace(room: {
  readonly freeBytes: number;
  readonly usedBytes: number;
  readonly quotaBytes: number;
}): Finding {
  const { freeBytes, usedBytes, quotaBytes } = room;
  const isUnlimited = quotaBytes === Number.MAX_SAFE_INTEGER;
  const wanted = isUnlimited ? walBytes : Math.max(quotaBytes - usedBytes, 0) + walBytes;
  const setting = "--quota-backend-bytes";
  if (freeBytes >= wanted) return finding("disk-space-ok", setting, { freeBytes });
  const quotaBytesMax = Math.max(0, Math.floor(freeBytes + usedBytes - walBytes));
  return finding("disk-space-low", setting, { freeBytes, quotaBytes: isUnlimited ? null : quotaBytes, quotaBytesMax });
}
