// The image starts as root, as upstream's does, so that it can use volumes and certificates that belong to root. The server itself
// runs as the user etcd of the image, unless that user could not read or write what the settings name.
import { chmod, chown, lstat, mkdir, mkdtemp, open, readdir, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { dataDirMode } from "../host/index.ts";

/** As in Bitnami's image. Files owned by group 0 support platforms that assign an arbitrary user. */
export const ownUser = { uid: 1001, gid: 1001 } as const;

interface NeededPaths {
  /** Data folders, created if missing. The user becomes their owner unless they contain unrelated files. */
  readonly folders: readonly string[];
  /** Files that are only read. */
  readonly files: readonly string[];
  /** Runs with the user's permissions. Throws if the server could not start with them. */
  check(): Promise<void>;
}

/** Takes the folders over and becomes the user. Returns why this process stays root, if it does. */
export async function becomeOwnUser({
  folders,
  files,
  check,
}: NeededPaths): Promise<string | undefined> {
  const { uid, gid } = ownUser;
  try {
    // Keep the supplementary groups that a platform adds for its volumes.
    process.setgroups!([gid, ...process.getgroups!().filter((group) => group !== 0)]);
    await asOwnUser(async () => {
      for (const file of files) await (await open(file, "r")).close();
      await check();
    });
    for (const folder of folders) await handOver(folder);
    await asOwnUser(async () => {
      for (const folder of folders) await rmdir(await mkdtemp(join(folder, ".probe-")));
    });
    process.setgid!(gid);
    process.setuid!(uid);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Runs `work` as the user, then switches back to root. */
async function asOwnUser(work: () => Promise<void>): Promise<void> {
  process.setegid!(ownUser.gid);
  process.seteuid!(ownUser.uid);
  try {
    await work();
  } finally {
    process.seteuid!(0);
    process.setegid!(0);
  }
}

/** Names in a data or log folder that only etcd and Bitnami's scripts create. */
const ownNames =
  /^(member.*|proxy|fixtures|imported.*|restored.*|new_member_envs|\.lock|[\da-f]+-[\da-f]+\.wal.*)$/;

/** Makes the user the owner of etcd's files. Unrelated files keep their owner, and so does a folder that contains any. */
async function handOver(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  const names = (await readdir(folder)).filter((name) => name !== "lost+found");
  const own = names.filter((name) => ownNames.test(name));
  for (const name of own) await giveTree(join(folder, name));
  if (own.length < names.length) return;
  await chown(folder, ownUser.uid, ownUser.gid);
  await chmod(folder, dataDirMode);
}

async function giveTree(path: string): Promise<void> {
  const { uid, gid } = ownUser;
  const found = await lstat(path);
  if (found.isSymbolicLink()) return;
  if (found.uid !== uid) await chown(path, uid, gid);
  if (!found.isDirectory()) return;
  for (const name of await readdir(path)) await giveTree(join(path, name));
}
