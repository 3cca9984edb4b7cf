// The image starts as root, as upstream's does, so that it can use volumes and certificates that belong to root. The
// server itself runs as the user etcd of the image, unless that user could not read or write what the settings name.
import type { Stats } from "node:fs";
import { chmod, mkdir, mkdtemp, open, rmdir } from "node:fs/promises";
import { join } from "node:path";
import {
  type Account,
  actAs,
  becomeAccount,
  dataDirMode,
  dataNames,
  handOver,
  rejectUntrustedLinks,
  resolveTrusted,
} from "../../platform/host/index.ts";

/** As in Bitnami's image. Files owned by group 0 support platforms that assign an arbitrary user. */
export const ownUser = { uid: 1001, gid: 1001 } as const;

interface NeededPaths {
  /** Data directories, created if missing. The user becomes their owner unless they contain unrelated files. */
  readonly directories: readonly string[];
  /** Files that are only read. */
  readonly files: readonly string[];
}

/**
 * Takes ownership of the directories and switches to the user.
 * @returns why this process stays root, if it does
 * @throws {UntrustedLinkError} if the user has left a link there that root must not follow
 */
export async function becomeOwnUser({ directories, files }: NeededPaths): Promise<string | undefined> {
  const { uid, gid } = ownUser;
  // Keep the supplementary groups that a platform adds for its volumes.
  const gids = [gid, ...process.getgroups!().filter((group) => group !== 0)];
  const account = { name: "user etcd", uid, gids };
  for (const directory of directories) await rejectUntrustedLinks(directory, dataNames);
  try {
    await actAs(account, async () => {
      for (const file of files) await (await open(file, "r")).close();
    });
    for (const directory of directories) await takeOwnership(directory, account);
    becomeAccount(account);
    return undefined;
  } catch (error) {
    return (error as Error).message;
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
    await rmdir(await mkdtemp(join(directory, ".probe-")));
  }).catch((error: unknown) => {
    if (!isLockedOut) throw error;
  });
}

/** Whether its owner has all permissions. */
function isUsable({ mode }: Stats): boolean {
  return (mode & dataDirMode) === dataDirMode;
}
