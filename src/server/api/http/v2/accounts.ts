// Users and roles of the v2 API. They are kept in the v2 store, and have nothing to do with those of the v3 API:
//
//   /2/enabled        true or false
//   /2/users/<name>   {"user":"alice","password":"$2a$10$...","roles":["writer"]}
//   /2/roles/<name>   {"role":"writer","permissions":{"kv":{"read":["/*"],"write":["/app/*"]}}}
import type { Cancellable } from "../../../../platform/base/index.ts";
import { type NodeSnapshot, V2Error } from "../../../../store/v2store/index.ts";
import { etcdserverpb } from "../../../../wire/protobuf/index.ts";
import type { Member } from "../../../core/index.ts";
import {
  guestRole,
  parseRole,
  parseUser,
  roleJson,
  rootRole,
  userJson,
  type V2Permissions,
  type V2Role,
  type V2User,
} from "./account-types.ts";

const { Request } = etcdserverpb;

/** An error with its HTTP status. */
export class AccountError extends Error {
  override readonly name = "AccountError";
  readonly httpStatus: number;

  constructor(httpStatus: number, message: string) {
    super(`auth: ${message}`);
    this.httpStatus = httpStatus;
  }
}

type V2 = Pick<Member["v2"], "peek" | "read" | "readQuorum" | "write" | "passwords">;

const root = "/2";

export class V2Accounts {
  readonly #v2: V2;
  #hasDirectories = false;

  constructor(v2: V2) {
    this.#v2 = v2;
  }

  get areEnabled(): boolean {
    try {
      return this.#read("enabled").value === "true";
    } catch (error) {
      if (isMissing(error)) return false;
      throw error;
    }
  }

  /** Like `areEnabled`, but cheap enough for every event, and absent from the store's statistics. */
  peekEnabled(): boolean {
    return this.#v2.peek(`${root}/enabled`) === "true";
  }

  /** @throws {AccountError} */
  async enable(): Promise<void> {
    if (this.areEnabled) throw new AccountError(409, "already enabled");
    try {
      await this.#quorumReadUser(rootRole.role);
    } catch {
      throw new AccountError(409, "No root user available, please create one");
    }
    const hasGuest = await this.#quorumReadRole(guestRole.role).then(
      () => true,
      () => false,
    );
    if (!hasGuest) await this.createRole(guestRole);
    await this.#write("enabled", "true", { prevExist: true });
  }

  /** @throws {AccountError} */
  async disable(): Promise<void> {
    if (!this.areEnabled) throw new AccountError(409, "already disabled");
    await this.#write("enabled", "false", { prevExist: true });
  }

  // Users

  userNames(): readonly string[] {
    return this.#names("users");
  }

  /** @throws {AccountError} 404 */
  user(name: string): V2User {
    return asUser(name, () => this.#read(`users/${name}`));
  }

  async #quorumReadUser(name: string): Promise<V2User> {
    const reading = await settled(this.#quorumRead(`users/${name}`));
    return asUser(name, reading);
  }

  /** The user, if the name and password match; otherwise undefined. */
  async login(name: string, password: string, caller: Cancellable): Promise<V2User | undefined> {
    let user: V2User | undefined;
    try {
      user = this.user(name);
    } catch (error) {
      if (!(error instanceof AccountError)) throw error;
    }
    const isRight = await this.#v2.passwords.matches(password, user?.password, caller);
    return isRight ? user : undefined;
  }

  /** Creates a user, or changes the password of one that exists. */
  async putUser(user: V2User): Promise<{ readonly user: V2User; readonly isNew: boolean }> {
    const exists = await this.#quorumReadUser(user.user).then(
      () => true,
      () => false,
    );
    if (exists) return { user: await this.changeUser(user), isNew: false };
    return { user: await this.createUser(user), isNew: true };
  }

  /** @throws {AccountError} */
  async createUser(requested: V2User): Promise<V2User> {
    const user = withRootRole(requested);
    const { user: name, password } = user;
    if (password === "") {
      throw new AccountError(400, `Cannot create user ${name} with an empty password`);
    }
    const created = { ...user, password: await this.#v2.passwords.hash(password) };
    await this.#create(`users/${name}`, userJson(created), `User ${name} already exists.`);
    return created;
  }

  /** Grants and revokes roles, and sets the password if there is one. @throws {AccountError} */
  async changeUser(change: V2User): Promise<V2User> {
    const name = change.user;
    const old = await this.#quorumReadUser(name);
    const roles = new Set(old.roles);
    for (const role of change.grant ?? []) {
      if (roles.has(role)) {
        throw new AccountError(409, `Granting duplicate role ${role} for user ${name}`);
      }
      roles.add(role);
    }
    for (const role of change.revoke ?? []) {
      if (!roles.delete(role)) {
        throw new AccountError(409, `Revoking ungranted role ${role} for user ${name}`);
      }
    }
    const password = change.password === "" ? old.password : await this.#v2.passwords.hash(change.password);
    const changed = { user: name, password, roles: [...roles].sort(), grant: null, revoke: null };
    if (userJson(old) === userJson(changed)) {
      const advice = "User not updated. Use grant/revoke/password to update the user.";
      throw new AccountError(400, advice);
    }
    await this.#write(`users/${name}`, userJson(changed), { prevExist: true });
    return changed;
  }

  /** @throws {AccountError} */
  async deleteUser(name: string): Promise<void> {
    if (name === rootRole.role && this.areEnabled) {
      throw new AccountError(403, "Cannot delete root user while auth is enabled.");
    }
    await this.#delete(`users/${name}`, `User ${name} does not exist`);
  }

  // Roles

  roleNames(): readonly string[] {
    return [rootRole.role, ...this.#names("roles")].sort();
  }

  /** @throws {AccountError} 404 */
  role(name: string): V2Role {
    return name === rootRole.role ? rootRole : asRole(name, () => this.#read(`roles/${name}`));
  }

  async #quorumReadRole(name: string): Promise<V2Role> {
    return asRole(name, await settled(this.#quorumRead(`roles/${name}`)));
  }

  /** @throws {AccountError} */
  async createRole(role: V2Role): Promise<void> {
    const { role: name } = role;
    rejectRootRole(name);
    await this.#create(`roles/${name}`, roleJson(role), `Role ${name} already exists.`);
  }

  /** Grants and revokes permissions. @throws {AccountError} */
  async changeRole({ role: name, grant, revoke }: V2Role): Promise<V2Role> {
    rejectRootRole(name);
    const old = await this.#quorumReadRole(name);
    const permissions = revoked(granted(old.permissions, grant), revoke);
    const changed = { role: name, permissions, grant: undefined, revoke: undefined };
    if (roleJson(old) === roleJson(changed)) {
      throw new AccountError(400, "Role not updated. Use grant/revoke to update the role.");
    }
    await this.#write(`roles/${name}`, roleJson(changed), { prevExist: true });
    return changed;
  }

  /** @throws {AccountError} */
  async deleteRole(name: string): Promise<void> {
    rejectRootRole(name);
    await this.#delete(`roles/${name}`, `Role ${name} doesn't exist.`);
  }

  // The store

  #read(name: string): NodeSnapshot {
    return this.#v2.read(`${root}/${name}`, { isRecursive: false, isSorted: false });
  }

  #quorumRead(name: string): Promise<NodeSnapshot> {
    return this.#v2.readQuorum(Request.create({ path: `${root}/${name}` }));
  }

  #names(of: "users" | "roles"): readonly string[] {
    try {
      return this.#read(of).names;
    } catch (error) {
      if (isMissing(error)) return [];
      throw error;
    }
  }

  async #create(name: string, value: string, ifItExists: string): Promise<void> {
    try {
      await this.#write(name, value, { prevExist: false });
    } catch (error) {
      if (isOfKind(error, "keyExists")) throw new AccountError(409, ifItExists);
      throw error;
    }
  }

  async #write(name: string, val: string, { prevExist }: { readonly prevExist: boolean }): Promise<void> {
    await this.#ensureDirectories();
    const path = `${root}/${name}`;
    await this.#v2.write(Request.create({ method: "PUT", path, val, prevExist }));
  }

  async #delete(name: string, ifItIsMissing: string): Promise<void> {
    await this.#ensureDirectories();
    const path = `${root}/${name}`;
    try {
      await this.#v2.write(Request.create({ method: "DELETE", path, prevExist: true }));
    } catch (error) {
      if (isMissing(error)) throw new AccountError(404, ifItIsMissing);
      throw error;
    }
  }

  async #ensureDirectories(): Promise<void> {
    if (this.#hasDirectories) return;
    const first = { method: "PUT", prevExist: false };
    const nodes = [
      ...[root, `${root}/users`, `${root}/roles`].map((path) => ({ path, dir: true })),
      { path: `${root}/enabled`, val: "false" },
    ];
    for (const node of nodes) {
      try {
        await this.#v2.write(Request.create({ ...first, ...node }));
      } catch (error) {
        if (!isOfKind(error, "keyExists")) throw error;
      }
    }
    this.#hasDirectories = true;
  }
}

function isOfKind(error: unknown, kind: V2Error["kind"]): boolean {
  return error instanceof V2Error && error.kind === kind;
}

function isMissing(error: unknown): boolean {
  return isOfKind(error, "keyNotFound");
}

/** Awaits the promise, and returns a function that returns its value or throws its error. */
async function settled<Result>(promise: Promise<Result>): Promise<() => Result> {
  try {
    const result = await promise;
    return () => result;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}

function asUser(name: string, read: () => NodeSnapshot): V2User {
  try {
    return withRootRole(parseUser(read().value ?? ""));
  } catch (error) {
    if (isMissing(error)) throw new AccountError(404, `User ${name} does not exist.`);
    throw error;
  }
}

function asRole(name: string, read: () => NodeSnapshot): V2Role {
  try {
    return parseRole(read().value ?? "");
  } catch (error) {
    if (isMissing(error)) throw new AccountError(404, `Role ${name} does not exist.`);
    throw error;
  }
}

/** The user "root" always has the root role. */
function withRootRole(user: V2User): V2User {
  const roles = user.roles ?? [];
  const isComplete = user.user !== rootRole.role || roles.includes(rootRole.role);
  return isComplete ? user : { ...user, roles: [...roles, rootRole.role] };
}

function rejectRootRole(name: string): void {
  if (name !== rootRole.role) return;
  throw new AccountError(403, `Cannot modify role ${name}: is root role.`);
}

function granted(old: V2Permissions, added: V2Permissions | undefined): V2Permissions {
  if (added === undefined) return old;
  const grant = (what: "read" | "write"): string[] => {
    const paths = new Set(old[what]);
    for (const path of added[what] ?? []) {
      if (paths.has(path)) {
        throw new AccountError(409, `Granting duplicate ${what} permission ${path}`);
      }
      paths.add(path);
    }
    return [...paths].sort();
  };
  return { read: grant("read"), write: grant("write") };
}

function revoked(old: V2Permissions, removed: V2Permissions | undefined): V2Permissions {
  if (removed === undefined) return old;
  const revoke = (what: "read" | "write"): string[] => {
    const paths = new Set(removed[what]);
    return (old[what] ?? []).filter((path) => !paths.has(path)).sort();
  };
  return { read: revoke("read"), write: revoke("write") };
}
