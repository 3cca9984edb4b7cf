import type { EtcdErrorKind } from "../../../src/platform/base/index.ts";
import type { Member } from "../../../src/server/core/index.ts";
import { anonymous } from "../../../src/store/auth/index.ts";
import { authpb, etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { between, chance, pick } from "../world/dice.ts";
import { type AccountChange, AccountModel } from "./account-model.ts";
import type { Client } from "./client.ts";
import { SimulationFailure } from "./failure.ts";

const { Permission, PermissionType, UserAddOptions } = authpb;
const names = 3;
const kinds: readonly AccountChange["kind"][] = [
  ...(["add user", "add role", "delete user", "delete role"] as const),
  ...(["grant role", "grant role", "revoke role"] as const),
  ...(["grant permission", "grant permission", "revoke permission"] as const),
];
/** What the model decides. After any other error, the change may still take effect at some time. */
const responses: ReadonlySet<EtcdErrorKind> = new Set<EtcdErrorKind>([
  ...(["UserAlreadyExist", "UserNotFound", "RoleAlreadyExist", "RoleNotFound"] as const),
  ...(["RoleNotGranted", "PermissionNotGranted"] as const),
]);

/**
 * Changes users, roles and permissions one after the other, and compares every response with a model. A name for which
 * a change has an unknown outcome is not used again.
 */
export class AccountClient {
  readonly #client: Client;
  readonly #model = new AccountModel();
  readonly #users: string[] = [];
  readonly #roles: string[] = [];
  #named = 0;

  constructor(client: Client) {
    this.#client = client;
  }

  async run(isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      await this.#client.sleep(between(this.#client.random, [10, 400]));
      while (this.#users.length < names) this.#users.push(`user ${++this.#named}`);
      while (this.#roles.length < names) this.#roles.push(`role ${++this.#named}`);
      if (chance(this.#client.random, 300)) await this.#verify();
      else await this.#change(this.#draw());
    }
  }

  /** At the end, when every member responds. */
  async check(): Promise<void> {
    for (const user of this.#users) await this.#verifyUser(user);
    for (const role of this.#roles) await this.#verifyRole(role);
    // Random changes seldom delete a role that a user has.
    for (const role of [...this.#roles]) await this.#change({ kind: "delete role", role });
    for (const user of this.#users) await this.#verifyUser(user);
  }

  #draw(): AccountChange {
    const { random } = this.#client;
    const [user, role, key] = [pick(random, this.#users), pick(random, this.#roles), pick(random, ["a", "b", "c"])];
    return { kind: pick(random, kinds), user, role, key } as AccountChange;
  }

  async #change(change: AccountChange): Promise<void> {
    const { kind } = change;
    const touched = this.#model.touched(change);
    const response = await this.#client.call((member) => perform(member, change));
    if (response.kind === "refused") {
      this.#client.changeMember();
      return;
    }
    const error = response.kind === "error" ? response.error.kind : undefined;
    if (response.kind === "lost" || (error !== undefined && !responses.has(error))) {
      this.#forget(touched);
      this.#client.changeMember();
      return;
    }
    const wanted = this.#model.apply(change);
    if (wanted === error) return;
    this.#fail(`${kind} ${touched.join(" ")}: ${error ?? "done"}, not ${wanted ?? "done"}`);
  }

  #forget(touched: readonly string[]): void {
    for (const all of [this.#users, this.#roles]) {
      all.splice(0, all.length, ...all.filter((name) => !touched.includes(name)));
    }
  }

  #verify(): Promise<void> {
    const { random } = this.#client;
    return chance(random, 500)
      ? this.#verifyUser(pick(random, this.#users))
      : this.#verifyRole(pick(random, this.#roles));
  }

  #verifyUser(user: string): Promise<void> {
    return this.#compare(user, this.#model.rolesOf(user), (member) =>
      member.users.readAuthorized(anonymous, { to: "see user", name: user }, (auth) => auth.rolesOf(user)),
    );
  }

  #verifyRole(role: string): Promise<void> {
    return this.#compare(role, this.#model.keysOf(role), (member) =>
      member.users.readAuthorized(anonymous, { to: "see role", name: role }, (auth) =>
        auth.permissionsOf(role).map(({ key }) => key.toString()),
      ),
    );
  }

  async #compare(
    name: string,
    wanted: readonly string[] | undefined,
    send: (member: Member) => Promise<readonly string[]>,
  ): Promise<void> {
    const response = await this.#client.call(send);
    if (response.kind === "answered") {
      if (String(response.result) === String(wanted)) return;
      this.#fail(`${name} has ${response.result}, not ${wanted}`);
    }
    const isMissing = response.kind === "error" && responses.has(response.error.kind);
    if (!isMissing) this.#client.changeMember();
    else if (wanted !== undefined) this.#fail(`${name} is missing`);
  }

  #fail(detail: string): never {
    throw new SimulationFailure("users and roles are those of the model", detail);
  }
}

function perform({ users }: Member, change: AccountChange): Promise<void> {
  const proto = etcdserverpb;
  switch (change.kind) {
    case "add user": {
      const options = UserAddOptions.create({ noPassword: true });
      return users.add(proto.AuthUserAddRequest.create({ name: change.user, options }), anonymous);
    }
    case "delete user": {
      const authUserDelete = proto.AuthUserDeleteRequest.create({ name: change.user });
      return users.change({ authUserDelete }, anonymous);
    }
    case "add role":
      return users.change({ authRoleAdd: proto.AuthRoleAddRequest.create({ name: change.role }) }, anonymous);
    case "delete role":
      return users.change({ authRoleDelete: proto.AuthRoleDeleteRequest.create({ role: change.role }) }, anonymous);
    case "grant role": {
      const { user, role } = change;
      const authUserGrantRole = proto.AuthUserGrantRoleRequest.create({ user, role });
      return users.change({ authUserGrantRole }, anonymous);
    }
    case "revoke role": {
      const { user: name, role } = change;
      const authUserRevokeRole = proto.AuthUserRevokeRoleRequest.create({ name, role });
      return users.change({ authUserRevokeRole }, anonymous);
    }
    case "grant permission": {
      const perm = Permission.create({ permType: PermissionType.READ, key: Buffer.from(change.key) });
      const { AuthRoleGrantPermissionRequest } = proto;
      const request = AuthRoleGrantPermissionRequest.create({ name: change.role, perm });
      return users.change({ authRoleGrantPermission: request }, anonymous);
    }
    case "revoke permission": {
      const { AuthRoleRevokePermissionRequest } = proto;
      const { role, key } = change;
      const request = AuthRoleRevokePermissionRequest.create({ role, key: Buffer.from(key) });
      return users.change({ authRoleRevokePermission: request }, anonymous);
    }
  }
}
