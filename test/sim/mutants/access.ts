import type { Mutant } from "./mutant.ts";

const mutants: readonly Pick<Mutant, "name" | "file" | "find" | "replace" | "script">[] = [
  {
    name: "a login with the old password succeeds during a password change",
    file: "src/server/core/users/member-users.ts",
    find: "if (revision !== state.auth.revision) continue;",
    replace: "",
  },
  {
    name: "a watch outlives a permission of its role",
    file: "src/store/auth/auth-store.ts",
    find: "this.#roleChanged(request.role);",
    replace: "this.#changed();",
  },
  {
    name: "a watch outlives a permission that a snapshot takes away",
    file: "src/server/core/state-machine/live-state.ts",
    find: "for (const listener of this.#authListeners) listener(() => true);",
    replace: "",
  },
  {
    name: "a watch ends with its token",
    file: "src/server/api/stream-access.ts",
    find: "users.withoutToken(identity)",
    replace: "identity",
  },
  {
    name: "a watch outlives its password",
    file: "src/server/api/stream-access.ts",
    find: "this.#member.users.hasOldPassword(this.#user.login)",
    replace: "false",
  },
  {
    name: "a token outlives a password that a snapshot changes",
    file: "src/server/core/state-machine/live-state.ts",
    find: "auth.passwordHash(user) !== this.auth.passwordHash(user)",
    replace: "false",
    // The simulation's seeds miss it.
    script: "src/server/core/state-machine/live-state.test.ts",
  },
  {
    name: "a watch ends although its password is the same",
    file: "src/server/core/users/member-users.ts",
    find: "(auth.passwordHash(user) ?? passwordHash) !== passwordHash",
    replace: "true",
  },
  {
    name: "auth apply removes before it adds",
    file: "src/admin/auth/apply-auth.ts",
    find: "...planned.flatMap(({ exists, additions }) => (exists ? additions : [])),",
    replace:
      "...planned.flatMap(({ exists, additions, removals }) => (exists ? [...removals.splice(0), ...additions] : [])),",
  },
];

export const accessMutants: readonly Mutant[] = mutants.map((mutant) => ({
  script: "test/sim/access/access.test.ts",
  ...mutant,
  name: `access: ${mutant.name}`,
  seeds: 1,
}));
