// Users and roles, in upstream etcd's buckets:
//
//   authUsers   name   authpb.User
//   authRoles   name   authpb.Role

import { type Clock, hashOfKey, ShardedMap } from "../../platform/base/index.ts";
import { authpb, decodeInParts } from "../../wire/protobuf/index.ts";
import type { Backend } from "../backend/index.ts";
import { Permissions } from "./permissions.ts";
import { countBefore } from "./sorted.ts";

/** The part of a backend that has the users and roles. */
export type AuthBuckets = Pick<Backend, "get" | "entries" | "put" | "delete">;

type User = authpb.User;
const { Role, User } = authpb;

/** Users whose roles are checked per event loop tick. */
const usersPerTick = 1_000;

interface RoleRecord {
  readonly permissions: Permissions;
  /** An authpb.Role with everything but its permissions. */
  readonly rest: Buffer;
}

export class Accounts {
  readonly #backend: AuthBuckets;
  readonly #users = new ShardedMap<string, User>(hashOfKey);
  readonly #roles = new ShardedMap<string, RoleRecord>(hashOfKey);
  readonly #userNames = new SortedNames();
  readonly #roleNames = new SortedNames();
  /** The role that `deleteRole` is still removing from users. `user` hides it in the meantime. */
  #deletedRole: string | undefined;

  constructor(backend: AuthBuckets) {
    this.#backend = backend;
  }

  /** @throws {BackendError | ProtobufError} */
  async load(clock: Pick<Clock, "yield">): Promise<void> {
    for await (const chunk of this.#backend.entries("authUsers")) {
      for (const { key, value } of chunk) {
        this.#users.set(key.toString(), User.decode(value));
        this.#userNames.add(key.toString());
      }
    }
    for await (const chunk of this.#backend.entries("authRoles")) {
      for (const { key, value } of chunk) {
        this.#roles.set(key.toString(), await readRole(value, clock));
        this.#roleNames.add(key.toString());
      }
    }
  }

  user(name: string): User | undefined {
    const user = this.#users.get(name);
    if (user === undefined || this.#deletedRole === undefined) return user;
    return withoutRole(user, this.#deletedRole);
  }

  hasRole(name: string): boolean {
    return this.#roles.has(name);
  }

  /** Returns the role's permissions, or undefined if the role does not exist. */
  permissions(role: string): Permissions | undefined {
    return this.#roles.get(role)?.permissions;
  }

  /** Returns the names in byte order. */
  userNames(): readonly string[] {
    return this.#userNames.all();
  }

  /** Returns the names in byte order. */
  roleNames(): readonly string[] {
    return this.#roleNames.all();
  }

  putUser(user: User): void {
    const name = user.name.toString();
    if (!this.#users.has(name)) this.#userNames.add(name);
    this.#users.set(name, user);
    this.#backend.put("authUsers", user.name, User.encode(user));
  }

  deleteUser(name: string): void {
    if (this.#users.delete(name)) this.#userNames.delete(name);
    this.#backend.delete("authUsers", Buffer.from(name));
  }

  addRole(name: string): void {
    const rest = Role.encode(Role.create({ name: Buffer.from(name) }));
    this.#roleNames.add(name);
    this.#putRole(name, { rest, permissions: Permissions.none });
  }

  setPermissions(role: string, permissions: Permissions): void {
    this.#putRole(role, { ...this.#roles.get(role)!, permissions });
  }

  #putRole(name: string, role: RoleRecord): void {
    this.#roles.set(name, role);
    const encoded = (): Buffer => Buffer.concat([role.rest, ...role.permissions.encoded()]);
    this.#backend.put("authRoles", Buffer.from(name), encoded);
  }

  /**
   * Deletes a role and removes it from all users, in steps. Readers stop seeing the role after the first step. The
   * caller must make no other change to the accounts until the last step.
   */
  *deleteRole(name: string): Generator<undefined, void> {
    this.#roles.delete(name);
    this.#roleNames.delete(name);
    this.#backend.delete("authRoles", Buffer.from(name));
    this.#deletedRole = name;
    let users = 0;
    for (const user of this.#users.values()) {
      const changed = withoutRole(user, name);
      if (changed !== user) this.putUser(changed);
      if (++users % usersPerTick === 0) yield;
    }
    this.#deletedRole = undefined;
  }
}

async function readRole(value: Buffer, clock: Pick<Clock, "yield">): Promise<RoleRecord> {
  const found: authpb.Permission[] = [];
  const rest: Buffer[] = [];
  await decodeInParts(Role, value, {
    take(part) {
      for (const permission of part.keyPermission) found.push(permission);
      rest.push(Role.encode({ ...part, keyPermission: [] }));
    },
    pause: () => clock.yield(),
  });
  const permissions = Permissions.of(found);
  for (const _ of permissions.prepare()) await clock.yield();
  return { permissions, rest: Buffer.concat(rest) };
}

/** Returns the same object if the user does not have the role. */
export function withoutRole(user: User, role: string): User {
  if (!user.roles.includes(role)) return user;
  return { ...user, roles: user.roles.filter((one) => one !== role) };
}

/** Keeps names in byte order, because sorting 100,000 names for each list request would take half a second. */
class SortedNames {
  readonly #names: string[] = [];

  all(): readonly string[] {
    return this.#names.slice();
  }

  add(name: string): void {
    this.#names.splice(findNameIndex(name, this.#names), 0, name);
  }

  delete(name: string): void {
    this.#names.splice(findNameIndex(name, this.#names), 1);
  }
}

/**
 * The index of the name in Go's string order, or its insertion point. Go compares bytes, which differs from
 * JavaScript's order beyond U+FFFF.
 */
export function findNameIndex(name: string, names: readonly string[]): number {
  const bytes = Buffer.from(name);
  return countBefore(names.length, (at) => Buffer.compare(Buffer.from(names[at]!), bytes) < 0);
}
