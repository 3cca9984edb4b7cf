// Root does not work in the directories of the service's account with its own permissions: that account could replace
// any name in them by a link at any time. It switches to the account instead, so that the kernel checks every access.
import type { SpawnOptions } from "node:child_process";
import { dirname, resolve } from "node:path";
import { assert } from "../base/index.ts";
import { type Account, findAccountById, hasPermission, resolveAccount } from "./account.ts";
import { isRoot, type PathEntry, rejectUntrustedLinks, resolveTrusted } from "./trusted-path.ts";

/** The effective user belongs to the whole process, so overlapping calls of `actAs` share one switch. */
let acting: { readonly account: Account; readonly restore: () => void; calls: number } | undefined;

/**
 * Returns the account that root should switch to before it uses a directory. That is the service's account if it can
 * change a directory on the path, and otherwise the directory's owner. A directory that root owns may have to be handed
 * over first (see `handOver`). Within `actAs`, the result is the current account.
 * @returns undefined if the process is not root, if only root controls the path, or if the account cannot reach or
 *   create the directory
 * @throws {UntrustedLinkError}
 */
export async function findOwner(directory: string): Promise<Account | undefined> {
  if (!isRoot()) return acting?.account;
  const { entries, target } = await resolveTrusted(directory);
  if (target === undefined) return findCreator(entries);
  if (!target.stats.isDirectory()) return undefined;
  const { stats } = target;
  const owner = (await findServiceIn(entries)) ?? (stats.uid === 0 ? undefined : await findAccountById(stats));
  if (owner === undefined) return undefined;
  // The owner's own directories always count as reachable. Otherwise it could remove its own access in order to have
  // the work done with root's privileges.
  const isReachable = entries.every(
    (entry) =>
      entry === target ||
      entry.stats.uid === owner.uid ||
      !entry.stats.isDirectory() ||
      hasPermission(owner, entry.stats, "enter"),
  );
  if (isReachable && canSwitchTo(owner)) return owner;
  // The process has to stay root, for example for a container's volume that is accessed from the host.
  await rejectUntrustedLinks(directory);
  return undefined;
}

/**
 * Returns the account that root should switch to before it creates, renames or removes `path`. These system calls do
 * not follow a link in the last component, so only the service's account matters. What root creates in the directory of
 * another user remains owned by root.
 * @throws {UntrustedLinkError}
 */
export async function findOwnerOfName(path: string): Promise<Account | undefined> {
  if (!isRoot()) return acting?.account;
  return findCreator((await resolveTrusted(dirname(resolve(path)))).entries);
}

/** The service's account, if it can change a directory on the path and may write to the last one. */
async function findCreator(entries: readonly PathEntry[]): Promise<Account | undefined> {
  const service = await findServiceIn(entries);
  const last = entries.findLast(({ stats }) => stats.isDirectory());
  if (service === undefined || last === undefined) return undefined;
  // The service's own directory always counts as writable. Otherwise the account could change the mode in order to have
  // the work done with root's privileges.
  const mayWrite = last.stats.uid === service.uid || hasPermission(service, last.stats, "write");
  return mayWrite && canSwitchTo(service) ? service : undefined;
}

/**
 * Returns the service's account if it owns a directory on the path, or can write to one through its group. It is not
 * enough that a directory is world-writable.
 */
async function findServiceIn(entries: readonly PathEntry[]): Promise<Account | undefined> {
  const service = await resolveAccount({ isService: true });
  if (service.uid === 0) return undefined;
  for (const { stats } of entries.filter((entry) => entry.stats.isDirectory())) {
    const isOfGroup = service.gids.includes(stats.gid) && hasPermission(service, stats, "write");
    if (stats.uid === service.uid || isOfGroup) return service;
    if (!hasPermission(service, stats, "enter")) break;
  }
  return undefined;
}

/** Switching can fail in a container, where root may lack the capability or the user namespace may lack the account. */
function canSwitchTo(account: Account): boolean {
  try {
    switchTo(account)();
    return true;
  } catch {
    return false;
  }
}

/**
 * Runs `work` with the permissions of `account`, or with the current ones if it is undefined. The switch affects all
 * threads, so nothing that needs root may run meanwhile, and all code has to be loaded beforehand. `work` must not
 * start programs, because their real user would be root.
 */
export async function actAs<T>(account: Account | undefined, work: () => Promise<T>): Promise<T> {
  if (account === undefined) return work();
  acting ??= { account, restore: switchTo(account), calls: 0 };
  const current = acting;
  assert(current.account.uid === account.uid, "a process acts as one account at a time");
  current.calls++;
  try {
    return await work();
  } finally {
    if (--current.calls === 0) {
      acting = undefined;
      current.restore();
    }
  }
}

/** Runs `work` as the account that `findOwner` returns. */
export async function asOwnerOf<T>(directory: string, work: () => Promise<T>): Promise<T> {
  return actAs(await findOwner(directory), work);
}

/** Runs `work` as the account that `findOwnerOfName` returns. */
export async function asOwnerOfName<T>(path: string, work: () => Promise<T>): Promise<T> {
  return actAs(await findOwnerOfName(path), work);
}

/** Drops root's privileges for the rest of the process. */
export function becomeAccount({ uid, gids }: Account): void {
  process.setgroups!([...gids]);
  process.setgid!(gids[0]!);
  process.setuid!(uid);
}

/** Options that start a program as the account, without its supplementary groups. Not for use within `actAs`. */
export function childOptions(account: Account | undefined): Pick<SpawnOptions, "uid" | "gid" | "env"> {
  if (account === undefined) return {};
  const { uid, gids, home = "/" } = account;
  return { uid, gid: gids[0]!, env: { ...process.env, HOME: home } };
}

/** @returns a function that switches back */
function switchTo({ uid, gids }: Account): () => void {
  const [groups, gid] = [process.getgroups!(), process.getegid!()];
  const restore = (): void => {
    process.seteuid!(0);
    process.setegid!(gid);
    process.setgroups!(groups);
  };
  process.setgroups!([...gids]);
  try {
    process.setegid!(gids[0]!);
    process.seteuid!(uid);
  } catch (error) {
    restore();
    throw error;
  }
  return restore;
}
