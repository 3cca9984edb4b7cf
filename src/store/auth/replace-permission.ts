// RoleGrantPermission replaces a permission only if it is the role's first one with that key (`Permissions.withOne`).
// Otherwise it adds a second one for the range, and the wider of the two applies. Members must apply that entry as
// upstream does, so further changes have to remove the old permission.

import { authpb } from "../../wire/protobuf/index.ts";

type Permission = authpb.Permission;
type Range = Pick<Permission, "key" | "rangeEnd">;

export interface PermissionChange {
  readonly kind: "grant" | "revoke";
  readonly perm: Permission;
}

const zeroByte = Buffer.of(0);

export function isSameRange(a: Range, b: Range): boolean {
  return a.key.equals(b.key) && a.rangeEnd.equals(b.rangeEnd);
}

/** Whether `a` allows all that `b` allows, for the same range. */
export function includesAccess(a: Pick<Permission, "permType">, b: Pick<Permission, "permType">): boolean {
  return a.permType === b.permType || a.permType === authpb.PermissionType.READWRITE;
}

/**
 * The changes that make `perm` the only permission for its range. A revocation removes all permissions for a range, so
 * temporary ones for the same keys keep the access until `perm` is granted again.
 * @param present - the role's permissions, in their stored order
 */
export function planReplacement(present: readonly Permission[], perm: Permission): PermissionChange[] {
  const same = present.filter((one) => isSameRange(one, perm));
  const [only] = same.length === 1 ? same : [];
  if (only?.permType === perm.permType) return [];
  const isFirst = only !== undefined && only === present.find(({ key }) => key.equals(perm.key));
  if (same.length === 0 || isFirst) return [{ kind: "grant", perm }];
  const isFree = (range: Range): boolean => !present.some((one) => isSameRange(one, range));
  const temporary = findEquivalent(perm, isFree).map((range) => ({ ...perm, ...range }));
  return [
    ...temporary.map((one) => ({ kind: "grant" as const, perm: one })),
    { kind: "revoke", perm },
    { kind: "grant", perm },
    ...temporary.map((one) => ({ kind: "revoke" as const, perm: one })),
  ];
}

/**
 * Other ranges with exactly the same keys. There are none only if the role already has the alternatives, as for a
 * single key that it lists both with and without an end.
 */
function findEquivalent({ key, rangeEnd }: Range, isFree: (range: Range) => boolean): Range[] {
  const next = Buffer.concat([key, zeroByte]);
  if (rangeEnd.length === 0) return [{ key, rangeEnd: next }].filter(isFree);
  if (rangeEnd.equals(next)) return [{ key, rangeEnd: Buffer.alloc(0) }].filter(isFree);
  const isOpen = rangeEnd.equals(zeroByte);
  for (let middle = next; isOpen || middle.compare(rangeEnd) < 0; middle = Buffer.concat([middle, zeroByte])) {
    const halves = [
      { key, rangeEnd: middle },
      { key: middle, rangeEnd },
    ];
    if (halves.every(isFree)) return halves;
  }
  return [];
}
