import type { Mutant } from "./mutant.ts";

export const deletedRoleStays: Mutant = {
  name: "users keep a role that was deleted",
  file: "src/store/auth/accounts.ts",
  find: "if (changed !== user) this.putUser(changed);",
  replace: "if (changed !== user) this.putUser(user);",
  seeds: 100,
};
