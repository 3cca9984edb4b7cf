import type { Metadata } from "../../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { Members } from "./members.ts";
import { shortTokenTtlMs } from "./plan.ts";
import { password, type Route } from "./route.ts";

const { Authenticate } = services["etcdserverpb.Auth"];

/** "stranger" may read nothing, nor may the anonymous user "". The others may read everything. */
export type User = "reader" | "limited" | "revoked" | "stranger" | "";

export interface Login {
  readonly user: User;
  readonly metadata: Metadata;
  readonly atMs: number;
}

/** The users of a run, and what each may expect. */
export class Accounts {
  readonly #admin: Route;
  readonly #members: Members;
  readonly #logins = new Map<User, Login>();
  /** The user "revoked" loses its permissions between these times. */
  readonly #revocation = { fromMs: Infinity, untilMs: Infinity };

  constructor(admin: Route, members: Members) {
    this.#members = members;
    this.#admin = admin;
  }

  async create(): Promise<void> {
    const { users, roles, auth } = this.#admin.library;
    await roles.add("reader");
    await roles.grant("reader", { access: "read", target: { prefix: "" } });
    for (const user of ["root", "reader", "limited", "revoked", "stranger"]) {
      await users.add(user, { password });
      if (user !== "stranger") await users.grantRole(user, user === "root" ? "root" : "reader");
    }
    await auth.enable();
  }

  /** Members check a new watch against their own state, so this waits until all of them have applied the change. */
  async revoke(isAppliedEverywhere: () => boolean): Promise<void> {
    const { library, world } = this.#admin;
    this.#revocation.fromMs = world.loop.nowMs;
    const isDone = await library.users.revokeRole("revoked", "reader").then(
      () => true,
      () => false,
    );
    if (!isDone) return;
    await world.until(isAppliedEverywhere);
    this.#revocation.untilMs = world.loop.nowMs;
  }

  /** Streams reuse a recent token, because only then may a proxy share their watches. */
  async logIn(user: User): Promise<Login> {
    const { world, client } = this.#admin;
    const atMs = world.loop.nowMs;
    if (!world.has("users") || user === "") return { user, metadata: [], atMs };
    const known = this.#logins.get(user);
    if (known !== undefined && !this.#mayBeInvalid(known)) return known;
    const request = etcdserverpb.AuthenticateRequest.create({ name: user, password });
    const { token } = await this.#admin.retry(() => client.unary(Authenticate, request, { timeoutMs: 5_000 }));
    this.#logins.set(user, { user, metadata: [["token", token]], atMs });
    return this.#logins.get(user)!;
  }

  mustBeRejected({ user }: Login): boolean {
    const { world } = this.#admin;
    // The backup of a restore is from before the revocation.
    const isRevoked = world.loop.nowMs > this.#revocation.untilMs && this.#members.histories.size === 1;
    return world.has("users") && (user === "" || user === "stranger" || (user === "revoked" && isRevoked));
  }

  mayBeRevoked({ user }: Login): boolean {
    return user === "revoked" && this.#admin.world.loop.nowMs >= this.#revocation.fromMs;
  }

  mayBeRejected(login: Login): boolean {
    const { world } = this.#admin;
    return world.has("users") && (this.mustBeRejected(login) || this.mayBeRevoked(login) || this.#mayBeInvalid(login));
  }

  #mayBeInvalid({ atMs }: Login): boolean {
    const { world } = this.#admin;
    const isOld = world.has("expiring tokens") && world.loop.nowMs - atMs >= shortTokenTtlMs;
    return isOld || atMs <= this.#members.startedMs;
  }
}
