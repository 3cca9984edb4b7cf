// The account that a member runs as, and its file permissions. The check itself may run as root, with more privileges.

import { readFile } from "node:fs/promises";

export interface Account {
  readonly name: string;
  readonly uid: number;
  /** The IDs of the account's groups, starting with its primary group. */
  readonly gids: readonly number[];
  readonly home?: string | undefined;
}

/** The user that the systemd unit names in User=. */
const serviceUser = "etcd";

/**
 * Returns the service's account if `isService` is set and the process runs as root, and otherwise the process's own.
 */
export async function resolveAccount({ isService }: { readonly isService: boolean }): Promise<Account> {
  const uid = process.getuid!();
  const own = { name: "this user", uid, gids: [process.getgid!(), ...process.getgroups!()] };
  if (!isService || uid !== 0) return own;
  return findAccount(serviceUser, await readAccountFiles()) ?? own;
}

/**
 * Returns the account for a unit's User=, Group= and SupplementaryGroups=, each of which may be a number.
 * @returns undefined if /etc/passwd does not list the user
 */
export async function findUnitAccount(user: string, groups: readonly string[]): Promise<Account | undefined> {
  const files = await readAccountFiles();
  const findRow = (text: string, word: string): string[] | undefined =>
    toRows(text).find(([name, , id]) => word !== "" && (name === word || id === word));
  const name = findRow(files.passwd, user || "0")?.[0];
  const account = name === undefined ? undefined : findAccount(name, files);
  const gids = groups.flatMap((group) => findRow(files.group, group)?.[2] ?? []).map(Number);
  return account && { ...account, gids: [...account.gids, ...gids] };
}

function toRows(text: string): string[][] {
  return text.split("\n").map((line) => line.split(":"));
}

/** Returns the account that owns a file. If /etc/passwd does not list it, the file's group is its only group. */
export async function findAccountById({ uid, gid }: Omit<Ownership, "mode">): Promise<Account> {
  const files = await readAccountFiles();
  const name = new RegExp(`^([^:\\n]+):[^:\\n]*:${uid}:`, "m").exec(files.passwd)?.[1];
  const listed = name === undefined ? undefined : findAccount(name, files);
  return listed ?? { name: `user ${uid}`, uid, gids: [gid] };
}

async function readAccountFiles(): Promise<{ readonly passwd: string; readonly group: string }> {
  const read = (path: string): Promise<string> => readFile(path, "utf8").catch(() => "");
  return { passwd: await read("/etc/passwd"), group: await read("/etc/group") };
}

/** Parses /etc/passwd and /etc/group; undefined if there is no such user. */
export function findAccount(
  name: string,
  { passwd, group }: { readonly passwd: string; readonly group: string },
): Account | undefined {
  const user = toRows(passwd).find(([candidate]) => candidate === name);
  if (user === undefined) return undefined;
  const memberships = toRows(group).filter(([, , , members]) => members?.split(",").includes(name));
  const gids = [user[3], ...memberships.map(([, , gid]) => gid)].map(Number);
  return { name: `user ${name}`, uid: Number(user[2]), gids, home: user[5] };
}

/** The permission bits for "others" in a file mode. They are shifted left for the group and the owner. */
const bits = { read: 4, write: 2, enter: 1 } as const;
export type Right = keyof typeof bits;

interface Ownership {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

/** Whether the mode gives the account the permission; root may read and write everything. */
export function hasPermission(account: Account, { uid, gid, mode }: Ownership, right: Right): boolean {
  if (account.uid === 0) return true;
  const shift = account.uid === uid ? 6 : account.gids.includes(gid) ? 3 : 0;
  return ((mode >> shift) & bits[right]) !== 0;
}
