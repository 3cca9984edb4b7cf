// A user has to leave a role before it is widened, and may join one only after it is narrowed. In between, a temporary
// role gives the user what it has both before and after. No order can replace that: if two users exchange their roles
// while those exchange their permissions, every first step grants too much or takes too much away.
import { includesAccess, isSameRange } from "../../store/auth/index.ts";
import { authpb } from "../../wire/protobuf/index.ts";
import type { RoleChanges } from "./plan-role.ts";

type Permission = authpb.Permission;

/** Such roles are deleted at the end of a run, also those that an interrupted one has left. */
export const temporaryRoleNames = /^auth-apply-temporary-\d+$/;

export function* listFreeRoleNames(taken: readonly string[]): Generator<string, never> {
  for (let n = 1; ; n++) {
    const name = `auth-apply-temporary-${n}`;
    if (!taken.includes(name)) yield name;
  }
}

/** The permissions that a role has from before the users' first steps until the end. */
export function listLasting({ exists, present, wanted }: RoleChanges): readonly Permission[] {
  return exists ? wanted.filter((perm) => isIncluded(perm, present)) : wanted;
}

interface UserAccess {
  readonly before: readonly Permission[];
  readonly after: readonly Permission[];
  /** What the user has at every step, even without a temporary role. */
  readonly held: readonly Permission[];
}

/** The permissions of the temporary role, one for each range. They include nothing that the new state denies. */
export function selectEndangered({ before, after, held }: UserAccess): Permission[] {
  const selected: Permission[] = [];
  for (const perm of after) {
    if (isIncluded(perm, held) || !before.some((one) => overlaps(one, perm))) continue;
    const at = selected.findIndex((one) => isSameRange(one, perm));
    if (at < 0) selected.push(perm);
    else if (!includesAccess(selected[at]!, perm))
      selected[at] = { ...perm, permType: authpb.PermissionType.READWRITE };
  }
  return selected;
}

function isIncluded(perm: Permission, list: readonly Permission[]): boolean {
  return list.some((one) => isSameRange(one, perm) && includesAccess(one, perm));
}

function overlaps(a: Permission, b: Permission): boolean {
  return (includesAccess(a, b) || includesAccess(b, a)) && (includesKey(a, b.key) || includesKey(b, a.key));
}

function includesKey({ key: first, rangeEnd }: Permission, key: Buffer): boolean {
  if (rangeEnd.length === 0) return key.equals(first);
  return key.compare(first) >= 0 && (rangeEnd.equals(Buffer.of(0)) || key.compare(rangeEnd) < 0);
}
