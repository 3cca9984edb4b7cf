// The users and roles visible to the caller. Every user may see their own account and roles.
import { fromBase64 } from "./bytes.ts";
import { code, type Gateway, RejectedError } from "./gateway.ts";
import type { Permission, Role, User } from "./permissions.ts";

export interface Accounts {
  readonly isAuthEnabled: boolean;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
  /** Only the caller is listed. */
  readonly isOwnOnly: boolean;
}

interface JsonPermission {
  readonly permType?: "READ" | "WRITE" | "READWRITE";
  readonly key?: string;
  readonly range_end?: string;
}

function toPermission({ permType = "READ", key, range_end }: JsonPermission): Permission {
  const end = range_end === undefined ? undefined : fromBase64(range_end);
  return { access: permType.toLowerCase() as Permission["access"], range: { key: fromBase64(key), end } };
}

async function readUser(gateway: Gateway, name: string): Promise<User> {
  const { roles = [] } = await gateway.call<{ roles?: string[] }>("auth/user/get", { name });
  return { name, roles };
}

async function readRole(gateway: Gateway, name: string): Promise<Role> {
  const { perm = [] } = await gateway.call<{ perm?: JsonPermission[] }>("auth/role/get", { role: name });
  return { name, permissions: perm.map(toPermission) };
}

/** Limits concurrency: browsers open few connections, and servers have other work. */
async function mapSequentially<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (const item of items) results.push(await work(item));
  return results;
}

async function readIsEnabled(gateway: Gateway): Promise<boolean> {
  try {
    const { enabled = false } = await gateway.call<{ enabled?: boolean }>("auth/status", {});
    return enabled;
  } catch (error) {
    if (!(error instanceof RejectedError && error.code === code.unimplemented)) throw error;
  }
  // Upstream etcd 3.4 reveals this only on a login attempt.
  const isOff = (error: Error) => error.message.includes("authentication is not enabled");
  return gateway.call("auth/authenticate", {}).then(
    () => true,
    (error: Error) => !isOff(error),
  );
}

/** @param own the caller's user name, if any */
export async function readAccounts(gateway: Gateway, own: string | undefined): Promise<Accounts> {
  try {
    const isAuthEnabled = await readIsEnabled(gateway);
    const names = await gateway.call<{ users?: string[] }>("auth/user/list", {});
    const roleNames = await gateway.call<{ roles?: string[] }>("auth/role/list", {});
    return {
      isAuthEnabled,
      isOwnOnly: false,
      users: await mapSequentially(names.users ?? [], (name) => readUser(gateway, name)),
      roles: await mapSequentially(roleNames.roles ?? [], (name) => readRole(gateway, name)),
    };
  } catch (error) {
    if (own === undefined || !isDenied(error)) throw error;
    const user = await readUser(gateway, own);
    const roles = await mapSequentially(user.roles, (name) => readRole(gateway, name));
    return { isAuthEnabled: true, isOwnOnly: true, users: [user], roles };
  }
}

export function isDenied(error: unknown): boolean {
  return error instanceof RejectedError && error.code === code.denied;
}
