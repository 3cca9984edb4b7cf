import type { EtcdErrorKind } from "../../../src/platform/base/index.ts";

export type AccountChange =
  | { readonly kind: "add user" | "delete user"; readonly user: string }
  | { readonly kind: "add role" | "delete role"; readonly role: string }
  | { readonly kind: "grant role" | "revoke role"; readonly user: string; readonly role: string }
  | { readonly kind: "grant permission" | "revoke permission"; readonly role: string; readonly key: string };

/** Users with their roles, and roles with the keys that they may read: what a cluster must know after some changes. */
export class AccountModel {
  readonly #users = new Map<string, Set<string>>();
  readonly #roles = new Map<string, Set<string>>();

  rolesOf(user: string): readonly string[] | undefined {
    const roles = this.#users.get(user);
    return roles && [...roles].sort();
  }

  keysOf(role: string): readonly string[] | undefined {
    const keys = this.#roles.get(role);
    return keys && [...keys].sort();
  }

  /** All names that a change may affect. */
  touched(change: AccountChange): readonly string[] {
    const named = ["user" in change ? change.user : "", "role" in change ? change.role : ""];
    if (change.kind !== "delete role") return named;
    const owners = [...this.#users].filter(([, roles]) => roles.has(change.role));
    return [...named, ...owners.map(([user]) => user)];
  }

  /** @returns the error that the change must fail with; undefined if it takes effect */
  apply(change: AccountChange): EtcdErrorKind | undefined {
    switch (change.kind) {
      case "add user":
        if (this.#users.has(change.user)) return "UserAlreadyExist";
        this.#users.set(change.user, new Set());
        return undefined;
      case "delete user":
        return this.#users.delete(change.user) ? undefined : "UserNotFound";
      case "add role":
        if (this.#roles.has(change.role)) return "RoleAlreadyExist";
        this.#roles.set(change.role, new Set());
        return undefined;
      case "delete role":
        if (!this.#roles.delete(change.role)) return "RoleNotFound";
        for (const roles of this.#users.values()) roles.delete(change.role);
        return undefined;
      case "grant role":
        if (!this.#users.has(change.user)) return "UserNotFound";
        if (!this.#roles.has(change.role)) return "RoleNotFound";
        this.#users.get(change.user)!.add(change.role);
        return undefined;
      case "revoke role":
        if (!this.#users.has(change.user)) return "UserNotFound";
        return this.#users.get(change.user)!.delete(change.role) ? undefined : "RoleNotGranted";
      case "grant permission":
        if (!this.#roles.has(change.role)) return "RoleNotFound";
        this.#roles.get(change.role)!.add(change.key);
        return undefined;
      case "revoke permission":
        if (!this.#roles.has(change.role)) return "RoleNotFound";
        return this.#roles.get(change.role)!.delete(change.key) ? undefined : "PermissionNotGranted";
    }
  }
}
