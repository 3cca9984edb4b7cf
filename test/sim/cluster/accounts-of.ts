import { EtcdError } from "../../../src/platform/base/index.ts";
import { type AuthStore, anonymous } from "../../../src/store/auth/index.ts";
import type { Machine } from "../world/machine.ts";
import type { StateChecker } from "./state-checker.ts";

/** Compares a member's users and roles with the others'. Returns them; undefined if it cannot respond. */
export async function accountsOf({ name, running }: Machine, state: StateChecker): Promise<string | undefined> {
  if (running === undefined) return undefined;
  const { member, incarnation } = running;
  try {
    const found = await member.users.readAuthorized(anonymous, { to: "administer" }, (auth) => ({
      revision: auth.revision,
      accounts: describe(auth),
    }));
    if (incarnation.isOver) return undefined;
    state.accounts(name, found);
    return found.accounts;
  } catch (error) {
    if (incarnation.isOver || error instanceof EtcdError) return undefined;
    throw error;
  }
}

function describe(auth: AuthStore): string {
  const users = auth.userNames().map((name) => `${name}: ${auth.rolesOf(name)}`);
  const roles = auth.roleNames().map((name) => {
    return `${name}: ${auth.permissionsOf(name).map(({ key }) => key.toString())}`;
  });
  return [...users, ...roles].join("; ");
}
