// Permissions of users. Besides users and roles (see `Accounts`), bucket `auth` has
//
//   authEnabled    one byte, 1 or 0; absent if authentication was never enabled
//   authRevision   8 bytes, big-endian; if absent, it is 1

import { type Clock, type EtcdErrorKind, etcdError } from "../../platform/base/index.ts";
import { authpb, emptyBytes, type etcdserverpb } from "../../wire/protobuf/index.ts";
import { Accounts, type AuthBuckets, findNameIndex, withoutRole } from "./accounts.ts";
import { isGrantable, type JoinedRanges, type KeyRange, type OrderedKeys, toKeyRange } from "./key-ranges.ts";
import { type Access, joinedRanges, type Permissions } from "./permissions.ts";
import { includesAccess, type PermissionChange, planReplacement } from "./replace-permission.ts";

const { Permission, PermissionType, User, UserAddOptions } = authpb;

const enabledKey = Buffer.from("authEnabled");
const revisionKey = Buffer.from("authRevision");
/** The user and the role with all permissions. The role need not be stored. */
const root = "root";

/** The user who makes a request. */
export interface Identity {
  /** Empty for an unauthenticated client. */
  readonly user: string;
  /** The auth revision at login; 0 for an unauthenticated client. */
  readonly revision: number;
  /**
   * Set for the holder of a JWT, which expires with the next change of users or roles. The identity in a log entry
   * never has it: upstream members check the revision of an entry only for access to keys, and every member must apply
   * it identically.
   */
  readonly expiresWithRevision?: true;
  /** For the holder of a token, the user's password hash when this member accepted the token. */
  readonly passwordHash?: string | undefined;
}

export const anonymous: Identity = { user: "", revision: 0 };

/** What a user must be allowed to do for a request. The permissions that roles grant are `authpb.Permission`s. */
export type RequiredPermission =
  | ({ readonly to: "read" | "write" } & KeyRange)
  /** The user needs access to each of these keys, which are the keys attached to a lease. */
  | { readonly to: "read all" | "write all"; readonly keys: OrderedKeys }
  | { readonly to: "see user" | "see role"; readonly name: string }
  /** The user must have the root role. */
  | { readonly to: "administer" }
  /** The client must be authenticated, as any user. */
  | { readonly to: "enter" };

/** `affects` tells whether the permissions or the password of a user may have changed. A listener must not throw. */
export type AuthListener = (affects: (user: string) => boolean) => void;

/** The known fields of a request. */
type KnownFields<Request> = Omit<Request, "unknown">;

type Ranges = { readonly [To in Access]: JoinedRanges };

/**
 * Holds the users, the roles and whether authentication is enabled. This state is replicated through raft, so every
 * member makes the same permission decisions. Rejected requests throw an `EtcdError`.
 */
export class AuthStore {
  readonly #backend: AuthBuckets;
  readonly #accounts: Accounts;
  /** Merged permissions of users, cached until the next change. */
  readonly #ranges = new Map<string, Ranges>();
  #isEnabled = false;
  #revision = 1;
  #listener: AuthListener | undefined;

  constructor(backend: AuthBuckets) {
    this.#backend = backend;
    this.#accounts = new Accounts(backend);
  }

  /** @param clock - yields to other work @throws {BackendError | ProtobufError} */
  async load(clock: Pick<Clock, "yield">): Promise<void> {
    await this.#accounts.load(clock);
    this.#isEnabled = (await this.#backend.get("auth", enabledKey))?.[0] === 1;
    const revision = await this.#backend.get("auth", revisionKey);
    if (revision?.length === 8) this.#revision = Math.max(1, Number(revision.readBigUInt64BE()));
  }

  /** Sets the listener, which is called after each change that may take a permission away. */
  onChanges(listener: AuthListener): void {
    this.#listener = listener;
  }

  /** While authentication is disabled, every request is allowed. */
  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** Increases with every change. Users who logged in at an earlier revision must log in again. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * The identity for the server's own requests. It is root, because leases must expire whoever may write their keys.
   */
  get itself(): Identity {
    return this.#isEnabled ? { user: root, revision: this.#revision } : anonymous;
  }

  /** Makes every permission decision. @returns the error to reject the request with; undefined if it is allowed */
  findRejection(identity: Identity, permission: RequiredPermission): EtcdErrorKind | undefined {
    if (!this.#isEnabled) return undefined;
    const rejection = this.#checkAsUpstream(identity, permission);
    const isExpired = identity.expiresWithRevision === true && identity.revision < this.#revision;
    // Clients log in again after either error.
    return isExpired && rejection !== "AuthOldRevision" ? "InvalidAuthToken" : rejection;
  }

  #checkAsUpstream(identity: Identity, permission: RequiredPermission): EtcdErrorKind | undefined {
    switch (permission.to) {
      case "read":
      case "write":
        return this.#checkKeys(identity, (ranges) => ranges[permission.to].covers(permission));
      case "read all":
      case "write all": {
        const isNone = permission.keys.from("") === undefined;
        if (isNone || this.#checkRoot(identity) === undefined) return undefined;
        const to = permission.to === "read all" ? "read" : "write";
        return this.#checkKeys(identity, (ranges) => ranges[to].coversAll(permission.keys));
      }
      case "see user":
        return permission.name === identity.user ? undefined : this.#checkRoot(identity);
      case "see role": {
        const isOwn = this.#accounts.user(identity.user)?.roles.includes(permission.name);
        return isOwn ? undefined : this.#checkRoot(identity);
      }
      case "administer":
        return this.#checkRoot(identity);
      case "enter":
        return identity.revision === 0 ? "UserEmpty" : undefined;
    }
  }

  /** @throws {EtcdError} if permission is denied */
  check(identity: Identity, permission: RequiredPermission): void {
    const rejection = this.findRejection(identity, permission);
    if (rejection !== undefined) throw etcdError(rejection);
  }

  #checkKeys(identity: Identity, isCovered: (ranges: Ranges) => boolean): EtcdErrorKind | undefined {
    const { revision } = identity;
    if (revision === 0) return "UserEmpty";
    if (revision < this.#revision) return "AuthOldRevision";
    const user = this.#accounts.user(identity.user);
    if (user === undefined) return "PermissionDenied";
    if (isRoot(user)) return undefined;
    return isCovered(this.#rangesOf(identity.user, user)) ? undefined : "PermissionDenied";
  }

  isRoot(user: string): boolean {
    return this.#checkRoot({ user, revision: this.#revision }) === undefined;
  }

  /** Checks for the root role. As in upstream etcd, this check ignores an outdated auth revision. */
  #checkRoot({ user: name }: Identity): EtcdErrorKind | undefined {
    if (name === "") return "UserEmpty";
    const user = this.#accounts.user(name);
    if (user === undefined) return "UserNotFound";
    return isRoot(user) ? undefined : "PermissionDenied";
  }

  #rangesOf(name: string, user: authpb.User): Ranges {
    const known = this.#ranges.get(name);
    if (known !== undefined) return known;
    const permissions = user.roles.map((role) => this.#accounts.permissions(role));
    const found = permissions.filter((of) => of !== undefined);
    const ranges = { read: joinedRanges(found, "read"), write: joinedRanges(found, "write") };
    this.#ranges.set(name, ranges);
    return ranges;
  }

  enable(): void {
    if (this.#isEnabled) return;
    const user = this.#accounts.user(root);
    if (user === undefined) throw etcdError("RootUserNotExist");
    if (!isRoot(user)) throw etcdError("RootRoleNotExist");
    this.#setEnabled(true);
    this.#listener?.(() => true);
  }

  disable(): void {
    if (!this.#isEnabled) return;
    this.#setEnabled(false);
    this.#changed();
  }

  #setEnabled(isEnabled: boolean): void {
    this.#isEnabled = isEnabled;
    this.#backend.put("auth", enabledKey, Buffer.from([isEnabled ? 1 : 0]));
  }

  #changed(): void {
    this.#ranges.clear();
    this.#revision++;
    const revision = Buffer.alloc(8);
    revision.writeBigUInt64BE(BigInt(this.#revision));
    this.#backend.put("auth", revisionKey, revision);
  }

  #userChanged(name: string): void {
    this.#changed();
    this.#listener?.((user) => user === name);
  }

  #roleChanged(role: string): void {
    this.#changed();
    this.#listener?.((user) => this.#accounts.user(user)?.roles.includes(role) === true);
  }

  /** The hash to compare a password with; undefined for an unknown user, or one without a password. */
  passwordHash(name: string): string | undefined {
    const user = this.#accounts.user(name);
    const hasNone = user === undefined || user.options?.noPassword;
    return hasNone ? undefined : user.password.toString("latin1");
  }

  /** Whether the user exists and logs in without a password, by certificate. */
  hasNoPassword(name: string): boolean {
    return this.#accounts.user(name)?.options?.noPassword ?? false;
  }

  addUser(request: KnownFields<etcdserverpb.AuthUserAddRequest>): void {
    if (request.name === "") throw etcdError("UserEmpty");
    if (this.#accounts.user(request.name) !== undefined) throw etcdError("UserAlreadyExist");
    const options = request.options ?? UserAddOptions.create();
    const password = options.noPassword ? emptyBytes : decodeHash(request.hashedPassword);
    this.#accounts.putUser(User.create({ name: Buffer.from(request.name), password, options }));
    this.#changed();
  }

  deleteUser({ name }: KnownFields<etcdserverpb.AuthUserDeleteRequest>): void {
    if (this.#isEnabled && name === root) throw etcdError("InvalidAuthMgmt");
    this.#user(name);
    this.#accounts.deleteUser(name);
    this.#userChanged(name);
  }

  changePassword({ name, hashedPassword }: KnownFields<etcdserverpb.AuthUserChangePasswordRequest>): void {
    const user = this.#user(name);
    const password = user.options?.noPassword ? emptyBytes : decodeHash(hashedPassword);
    this.#accounts.putUser({ ...user, password });
    this.#userChanged(name);
  }

  grantRole({ user: name, role }: KnownFields<etcdserverpb.AuthUserGrantRoleRequest>): void {
    const user = this.#user(name);
    if (role !== root) this.#permissions(role);
    if (user.roles.includes(role)) return;
    const roles = user.roles.toSpliced(findNameIndex(role, user.roles), 0, role);
    this.#accounts.putUser({ ...user, roles });
    this.#userChanged(name);
  }

  revokeRole({ name, role }: KnownFields<etcdserverpb.AuthUserRevokeRoleRequest>): void {
    if (this.#isEnabled && name === root && role === root) throw etcdError("InvalidAuthMgmt");
    const user = this.#user(name);
    if (!user.roles.includes(role)) throw etcdError("RoleNotGranted");
    this.#accounts.putUser(withoutRole(user, role));
    this.#userChanged(name);
  }

  rolesOf(name: string): readonly string[] {
    return this.#user(name).roles;
  }

  userNames(): readonly string[] {
    return this.#accounts.userNames();
  }

  addRole({ name }: KnownFields<etcdserverpb.AuthRoleAddRequest>): void {
    if (name === "") throw etcdError("RoleEmpty");
    if (this.#accounts.hasRole(name)) throw etcdError("RoleAlreadyExist");
    this.#accounts.addRole(name);
    this.#changed();
  }

  /** Deletes a role in steps, because very many users may have it (see `Accounts.deleteRole`). */
  *deleteRole({ role: name }: KnownFields<etcdserverpb.AuthRoleDeleteRequest>): Generator<undefined, void> {
    if (this.#isEnabled && name === root) throw etcdError("InvalidAuthMgmt");
    this.#permissions(name);
    this.#changed();
    yield* this.#accounts.deleteRole(name);
    this.#listener?.(() => true);
  }

  /** Grants a permission to a role. See `Permissions.withOne` for when it replaces an existing one. */
  grantPermission(
    { name, perm }: KnownFields<etcdserverpb.AuthRoleGrantPermissionRequest>,
    { allowsEmptyRanges = false } = {},
  ): void {
    if (perm === undefined) throw etcdError("PermissionNotGiven");
    if (!allowsEmptyRanges && !isGrantable(toKeyRange(perm))) throw etcdError("InvalidAuthMgmt");
    const permissions = this.#permissions(name);
    this.#accounts.setPermissions(name, permissions.withOne(Permission.create(perm)));
    this.#roleChanged(name);
  }

  revokePermission(request: KnownFields<etcdserverpb.AuthRoleRevokePermissionRequest>): void {
    const left = this.#permissions(request.role).without(request);
    if (left === undefined) throw etcdError("PermissionNotGranted");
    this.#accounts.setPermissions(request.role, left);
    this.#roleChanged(request.role);
  }

  /** The changes that remove what a role allows for the range of `perm` beyond `perm`. Usually there are none. */
  planLowering(role: string, perm: authpb.Permission): PermissionChange[] {
    const permissions = role === root ? undefined : this.#accounts.permissions(role);
    const hasExcess = permissions?.forRange(perm).some((one) => !includesAccess(perm, one));
    return hasExcess ? planReplacement(permissions!.toArray(), perm) : [];
  }

  permissionsOf(name: string): readonly authpb.Permission[] {
    const permissions = this.#permissions(name);
    return name === root ? [everything] : permissions.toArray();
  }

  roleNames(): readonly string[] {
    return this.#accounts.roleNames();
  }

  #user(name: string): authpb.User {
    const user = this.#accounts.user(name);
    if (user === undefined) throw etcdError("UserNotFound");
    return user;
  }

  #permissions(role: string): Permissions {
    const permissions = this.#accounts.permissions(role);
    if (permissions === undefined) throw etcdError("RoleNotFound");
    return permissions;
  }
}

/** Loads the store from the backend. @throws {BackendError | ProtobufError} */
export async function loadAuthStore(backend: AuthBuckets, clock: Pick<Clock, "yield">): Promise<AuthStore> {
  const store = new AuthStore(backend);
  await store.load(clock);
  return store;
}

const everything = Permission.create({ permType: PermissionType.READWRITE, rangeEnd: Buffer.from([0]) });

function isRoot(user: authpb.User): boolean {
  return user.roles.includes(root);
}

const base64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** Passwords arrive hashed, in Base64. */
function decodeHash(text: string): Buffer {
  const encoded = text.replaceAll(/[\r\n]/g, "");
  if (!base64.test(encoded)) throw etcdError("NoPasswordUser");
  return Buffer.from(encoded, "base64");
}
