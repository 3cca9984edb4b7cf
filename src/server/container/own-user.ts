// The image starts as root, as upstream's does, so that it can use volumes and certificates that belong to root. The
// server itself runs as the user etcd of the image, unless that user could not read or write what the settings name.

import { constants, type Stats } from "node:fs";
import { chmod, mkdir, mkdtemp, open, readFile, rmdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { errorMessage } from "../../platform/base/index.ts";
import { type Account, actAs, becomeAccount, rejectUntrustedLinks, resolveTrusted } from "../../platform/host/index.ts";
import { dataDirMode, dataNames, handOver } from "../../store/datadir/layout/index.ts";
import type { NeededPaths } from "./needed-paths.ts";

/** The IDs are those of Bitnami's image. Files owned by group 0 support platforms that assign an arbitrary user. */
export const ownUser = { uid: 1001, gid: 1001 } as const;

/**
 * Takes ownership of the directories and switches to the user.
 * @returns why this process stays root, if it does
 * @throws {UntrustedLinkError} if the user has left a link there that root must not follow
 */
export async function becomeOwnUser(needed: NeededPaths): Promise<string | undefined> {
  const { directories, files, outputs, parents, ports } = needed;
  const { uid, gid } = ownUser;
  // Keep the supplementary groups that a platform adds for its volumes.
  const gids = [gid, ...process.getgroups!().filter((group) => group !== 0)];
  const account = { name: "user etcd", uid, gids };
  for (const directory of directories) await rejectUntrustedLinks(directory, dataNames);
  try {
    await actAs(account, async () => {
      for (const file of files) await (await open(file, "r")).close();
    });
    await checkPorts(ports);
    const probes = [
      ...outputs.map((path) => ({ path, probe: probeOutput })),
      ...parents.map((path) => ({ path, probe: probeDirectory })),
    ];
    const isInData = ({ path }: Probe) =>
      directories.some((data) => `${resolve(path)}/`.startsWith(`${resolve(data)}/`));
    for (const probe of probes.filter((one) => !isInData(one))) await checkWritable(probe, account);
    for (const directory of directories) await takeOwnership(directory, account);
    for (const probe of probes.filter(isInData)) await checkWritable(probe, account);
    becomeAccount(account);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}

/** Unrelated files keep their owner, and so does a directory that contains any. @throws if only root can write there */
async function takeOwnership(directory: string, account: Account): Promise<void> {
  await mkdir(directory, { recursive: true });
  const isOwned = await handOver(directory, { account, names: dataNames });
  // The user decides the mode of its own directories, and must not get a server that runs as root by locking itself
  // out.
  const { entries } = await resolveTrusted(directory);
  const isLockedOut = entries.some(({ stats }) => stats.uid === account.uid && !isUsable(stats));
  await actAs(account, async () => {
    if (isOwned) await chmod(directory, dataDirMode);
    await probeDirectory(directory);
  }).catch((error: unknown) => {
    if (!isLockedOut) throw error;
  });
}

interface Probe {
  readonly path: string;
  probe(path: string): Promise<void>;
}

/**
 * Checks that the account can write to the path. A failure is ignored if the account owns a part of the path, because
 * it could then redirect what root writes. The server drops root and reports the error itself.
 * @throws {Error} if the server has to stay root to write there
 */
async function checkWritable({ path, probe }: Probe, account: Account): Promise<void> {
  await actAs(account, () => probe(path)).catch(async (error: unknown) => {
    const found = await resolveTrusted(path).catch(() => undefined);
    if (found?.entries.every(({ stats }) => stats.uid !== account.uid)) throw error;
  });
}

async function probeDirectory(directory: string): Promise<void> {
  await rmdir(await mkdtemp(join(directory, ".probe-")));
}

/** Tests whether a log can be written, without creating the file or waiting for the reader of a pipe. */
async function probeOutput(path: string): Promise<void> {
  try {
    await (await open(path, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK)).close();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") await probeDirectory(dirname(path));
    else if (code !== "ENXIO") throw error;
  }
}

/** @throws {Error} if only root may listen on one of the ports */
async function checkPorts(ports: readonly number[]): Promise<void> {
  const first = Number(await readFile("/proc/sys/net/ipv4/ip_unprivileged_port_start", "utf8").catch(() => 1024));
  const privileged = ports.find((port) => port < first);
  if (privileged !== undefined) throw new Error(`only root may listen on port ${privileged}`);
}

/** Whether the directory's owner has all permissions. */
function isUsable({ mode }: Stats): boolean {
  return (mode & dataDirMode) === dataDirMode;
}
