// The users and roles visible to the caller. Every user may see their own account and roles.
import { fromBase64 } from "./bytes.ts";
import { code, type Gateway, isConnectionFailure, RejectedError } from "./gateway.ts";
import type { Permission, Role, User } from "./permissions.ts";

export interface Accounts {
  readonly isAuthEnabled: boolean;
  /** It rises with every change of a user or role. Undefined if the cluster does not report it to the caller. */
  readonly revision?: string | undefined;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
  /** Only the caller is listed. */
  readonly isOwnOnly: boolean;
}

interface JsonStatus {
  readonly enabled?: boolean;
  readonly authRevision?: string;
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

async function readStatus(gateway: Gateway): Promise<Pick<Accounts, "isAuthEnabled" | "revision">> {
  try {
    const { enabled = false, authRevision } = await gateway.call<JsonStatus>("auth/status", {});
    return { isAuthEnabled: enabled, revision: authRevision };
  } catch (error) {
    if (!(error instanceof RejectedError && error.code === code.unimplemented)) throw error;
  }
  // Upstream etcd 3.4 reveals this only on a login attempt.
  const isOff = (error: Error) => error.message.includes("authentication is not enabled");
  const isOn = await gateway.call("auth/authenticate", {}).then(
    () => true,
    (error: Error) => {
      if (!(error instanceof RejectedError) || isConnectionFailure(error)) throw error;
      return !isOff(error);
    },
  );
  return { isAuthEnabled: isOn, revision: undefined };
}

export function isAuthEnabled(gateway: Gateway): Promise<boolean> {
  return readStatus(gateway).then(
    (status) => status.isAuthEnabled,
    (error: unknown) => isDenied(error) || Promise.reject(error),
  );
}

interface AccountsQuery {
  /** The caller's name, if any. */
  readonly user: string | undefined;
  /** With the last result, unchanged accounts take one request, and no request is repeated that was denied. */
  readonly previous?: Accounts | undefined;
}

export async function readAccounts(gateway: Gateway, { user, previous }: AccountsQuery): Promise<Accounts> {
  if (user !== undefined && previous?.isOwnOnly) {
    const own = await readOwnAccount(gateway, user);
    if (!own.users[0]!.roles.includes("root")) return own;
  }
  try {
    const status = await readStatus(gateway);
    const isSame = status.revision === previous?.revision && status.isAuthEnabled === previous?.isAuthEnabled;
    if (status.revision !== undefined && isSame) return previous;
    const names = await gateway.call<{ users?: string[] }>("auth/user/list", {});
    const roleNames = await gateway.call<{ roles?: string[] }>("auth/role/list", {});
    return {
      ...status,
      isOwnOnly: false,
      users: await mapSequentially(names.users ?? [], (name) => readUser(gateway, name)),
      roles: await mapSequentially(roleNames.roles ?? [], (name) => readRole(gateway, name)),
    };
  } catch (error) {
    if (user === undefined || !isDenied(error)) throw error;
    return readOwnAccount(gateway, user);
  }
}

export async function readOwnAccount(gateway: Gateway, name: string): Promise<Accounts> {
  const user = await readUser(gateway, name);
  const roles = await mapSequentially(user.roles, (role) => readRole(gateway, role));
  return { isAuthEnabled: true, revision: undefined, isOwnOnly: true, users: [user], roles };
}

export function isDenied(error: unknown): boolean {
  return error instanceof RejectedError && error.code === code.denied;
}
