import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { byTier, testSeed } from "../../platform/base/testing/test-run.ts";
import { AuthStore } from "../../store/auth/index.ts";
import { planAuth } from "./apply-auth.ts";
import { parseAuthFile } from "./auth-file.ts";
import type { Call } from "./steps.ts";

interface State {
  readonly roles: Record<string, readonly object[] | "absent">;
  readonly users: Record<string, readonly string[] | "absent">;
}

const [userNames, roleNames] = [
  ["ann", "bob", "eve"],
  ["r", "s", "t"],
];
const keys = ["a", "a/", "a/1", "b", "b/1", "c"];

class Cluster {
  readonly #store = new AuthStore({ get: async () => undefined, async *entries() {}, put() {}, delete() {} });

  static async create(state: State): Promise<Cluster> {
    const cluster = new Cluster();
    await cluster.apply({ ...state, users: { ...state.users, root: [] } });
    return cluster;
  }

  get roleNames(): readonly string[] {
    return this.#store.roleNames();
  }

  /** Everything that is allowed, as in "ann read a/1". */
  listAccess(): Set<string> {
    const { revision } = this.#store;
    const isAllowed = (user: string, to: "read" | "write", key: string): boolean =>
      this.#store.findRejection({ user, revision }, { to, key, end: "" }) === undefined;
    const list = (user: string, to: "read" | "write"): string[] =>
      keys.filter((key) => isAllowed(user, to, key)).map((key) => `${user} ${to} ${key}`);
    return new Set(userNames.flatMap((user) => [...list(user, "read"), ...list(user, "write")]));
  }

  /** @returns the texts of the steps */
  async apply({ roles, users }: State, afterCall: () => void = () => {}): Promise<string[]> {
    const listed = Object.entries(users).map(([name, roles]) => [
      name,
      roles === "absent" ? roles : { keepPassword: true, roles },
    ]);
    const file = parseAuthFile(JSON.stringify({ roles, users: Object.fromEntries(listed) }));
    const call: Call = async ({ path }, request) => {
      const response = this.#respond(path.split("/").at(-1)!, request as never);
      afterCall();
      return response as never;
    };
    const { steps } = await planAuth(file, { call, callAs: () => call, ownUser: "root", hasClientCertificate: true });
    // The fake has no logins, and root always has access.
    for (const step of steps.filter(({ text }) => !text.includes("log in"))) await step.run({ info() {}, warn() {} });
    return steps.map(({ text }) => text);
  }

  #respond(method: string, request: never): unknown {
    const store = this.#store;
    const { name, role } = request as { name: string; role: string };
    const handlers: Record<string, () => unknown> = {
      AuthStatus: () => ({ enabled: store.isEnabled }),
      AuthEnable: () => store.enable(),
      RoleList: () => ({ roles: [...store.roleNames()] }),
      RoleGet: () => ({ perm: store.permissionsOf(role) }),
      RoleAdd: () => store.addRole(request),
      RoleDelete: () => Array.from(store.deleteRole(request)),
      RoleGrantPermission: () => store.grantPermission(request),
      RoleRevokePermission: () => store.revokePermission(request),
      UserList: () => ({ users: [...store.userNames()] }),
      UserGet: () => ({ roles: store.rolesOf(name) }),
      UserAdd: () => store.addUser(request),
      UserDelete: () => store.deleteUser(request),
      UserGrantRole: () => store.grantRole(request),
      UserRevokeRole: () => store.revokeRole(request),
    };
    return handlers[method]!();
  }
}

class Interruption extends Error {}

/**
 * Checks the access after every call, and the result.
 * @param interruptedAt - The first run ends after this many calls, and a second one follows.
 */
async function checkChange(from: State, to: State, interruptedAt = 0): Promise<string[]> {
  const merged = { roles: { ...from.roles, ...to.roles }, users: { ...from.users, ...to.users } };
  const exists = (role: string): boolean => merged.roles[role] !== "absent";
  for (const [name, roles] of Object.entries(merged.users)) {
    if (roles !== "absent") merged.users[name] = roles.filter(exists);
  }
  const [cluster, wanted] = [await Cluster.create(from), await Cluster.create(merged)];
  const [before, after] = [cluster.listAccess(), wanted.listAccess()];
  const story = JSON.stringify({ from, to, interruptedAt });
  let calls = 0;
  const check = (): void => {
    const now = cluster.listAccess();
    assert.deepEqual([...now.difference(before.union(after))], [], `neither state allows this: ${story}`);
    assert.deepEqual([...before.intersection(after).difference(now)], [], `both states allow this: ${story}`);
    if (++calls === interruptedAt) throw new Interruption();
  };
  const steps = await cluster
    .apply(to, check)
    .catch((error: unknown) => (error instanceof Interruption ? cluster.apply(to, check) : Promise.reject(error)));
  assert.deepEqual([cluster.listAccess(), cluster.roleNames], [after, wanted.roleNames], story);
  return steps;
}

const [a, b] = ["a/", "b/"].map((prefix) => ({ access: "readwrite", prefix })) as [object, object];
const hasTemporaryRole = (steps: readonly string[]): boolean => steps.some((text) => text.includes("temporary"));

test("a user gets nothing from a role that it leaves or joins, and the order suffices for that", async () => {
  const from = { roles: { r: [a] }, users: { ann: ["r"], bob: ["r"], eve: [] } };
  for (const to of [
    { roles: { r: [a, b] }, users: { ann: [], bob: "absent" } },
    { roles: { r: [b] }, users: { eve: ["r"] } },
    { roles: { r: [a, b], s: [a] }, users: { ann: ["s"] } },
  ] satisfies State[]) {
    assert.ok(!hasTemporaryRole(await checkChange(from, to)));
  }
});

test("users keep their access while they exchange roles that exchange permissions, which no order allows", async () => {
  const from = { roles: { r: [a], s: [b] }, users: { ann: ["r"], bob: ["s"] } };
  const to = { roles: { r: [b], s: [a] }, users: { ann: ["s"], bob: ["r"] } };
  assert.ok(hasTemporaryRole(await checkChange(from, to)));
  for (let calls = 1; calls < 40; calls++) await checkChange(from, to, calls);
});

test("between generated states, each user has at least what both allow, and at most what either allows", async () => {
  const random = new SeededRandom(testSeed);
  const oneIn = (count: number): boolean => random.below(count) === 0;
  const ranges = [{ key: "a/" }, { prefix: "a/" }, { prefix: "a" }, { prefix: "b/" }, { key: "a/1", end: "c" }];
  const pickAccess = (): string => ["read", "write", "readwrite"][random.below(3)]!;
  const generate = (isChange: boolean): State => {
    const state: State = { roles: {}, users: {} };
    for (const role of roleNames.filter(() => !isChange || !oneIn(4))) {
      const permissions = [...ranges.filter(() => oneIn(3)), ...(oneIn(12) ? [{ prefix: "" }] : [])];
      state.roles[role] = oneIn(8) ? "absent" : permissions.map((range) => ({ ...range, access: pickAccess() }));
    }
    return state;
  };
  const addUsers = (state: State, roles: State["roles"]): void => {
    for (const user of userNames.filter(() => !oneIn(6))) {
      const own = roleNames.filter((role) => roles[role] !== "absent" && oneIn(2));
      state.users[user] = oneIn(8) ? "absent" : [...own, ...(oneIn(12) ? ["root"] : [])];
    }
  };
  for (let round = byTier({ gate: 300, full: 3_000, explore: 30_000 }); round > 0; round--) {
    const [from, to] = [generate(false), generate(true)];
    addUsers(from, from.roles);
    addUsers(to, { ...from.roles, ...to.roles });
    await checkChange(from, to, oneIn(2) ? random.below(50) : 0);
  }
});
