// Checks a user's permission on a key range, and returns the reason. The rules are the server's: the ranges of all of a
// user's roles are combined, and the root role has full access.
import { type ByteText, keyAfter, noBytes, prefixEnd } from "./bytes.ts";
import type { KeyRange } from "./kv.ts";

export type Access = "read" | "write";

export interface Permission {
  readonly access: Access | "readwrite";
  readonly range: KeyRange;
}

export interface Role {
  readonly name: string;
  readonly permissions: readonly Permission[];
}

export interface User {
  readonly name: string;
  readonly roles: readonly string[];
}

export interface AccessQuery {
  readonly user: string;
  readonly access: Access;
  readonly range: KeyRange;
}

export interface Grant {
  readonly role: string;
  readonly permission: Permission;
}

export type AccessDecision =
  | { readonly kind: "everybody" }
  | { readonly kind: "unknownUser" }
  | { readonly kind: "root" }
  | { readonly kind: "allowed"; readonly grants: readonly Grant[] }
  /** `grants` are the permissions that cover part of the range. `firstDenied` is the first key that none covers. */
  | { readonly kind: "denied"; readonly grants: readonly Grant[]; readonly firstDenied: ByteText };

type Extent = "key" | "prefix" | "from" | "between" | "everything";

/** Classifies a range for display. */
export function classifyRange({ key, end = noBytes }: KeyRange): Extent {
  if (end === "") return "key";
  // Keys are never empty, so such a range starts at the first key.
  if (end === "\0" && key <= "\0") return "everything";
  if (end === prefixEnd(key)) return "prefix";
  return end === "\0" ? "from" : "between";
}

/** The first key after a range; undefined if it reaches to the last key. */
function findRangeEnd({ key, end }: KeyRange): ByteText | undefined {
  if (end === undefined || end === "") return keyAfter(key);
  return end === "\0" ? undefined : end;
}

function isBefore(key: ByteText, end: ByteText | undefined): boolean {
  return end === undefined || key < end;
}

export function checkPermission(
  { user: name, access, range }: AccessQuery,
  state: { readonly isAuthEnabled: boolean; readonly users: readonly User[]; readonly roles: readonly Role[] },
): AccessDecision {
  if (!state.isAuthEnabled) return { kind: "everybody" };
  const user = state.users.find((user) => user.name === name);
  if (user === undefined) return { kind: "unknownUser" };
  if (user.roles.includes("root")) return { kind: "root" };
  const granted = state.roles
    .filter((role) => user.roles.includes(role.name))
    .flatMap((role) => role.permissions.map((permission) => ({ role: role.name, permission })))
    .filter(({ permission }) => permission.access === access || permission.access === "readwrite")
    .sort((a, b) => (a.permission.range.key < b.permission.range.key ? -1 : 1));
  const end = findRangeEnd(range);
  const grants: Grant[] = [];
  let firstDenied: ByteText | undefined = range.key;
  for (const grant of granted) {
    const grantEnd = findRangeEnd(grant.permission.range);
    const isInside: boolean = isBefore(grant.permission.range.key, end) && isBefore(range.key, grantEnd);
    if (isInside) grants.push(grant);
    if (firstDenied === undefined || grant.permission.range.key > firstDenied) continue;
    if (isBefore(firstDenied, grantEnd)) firstDenied = grantEnd;
  }
  return firstDenied === undefined || !isBefore(firstDenied, end)
    ? { kind: "allowed", grants }
    : { kind: "denied", grants, firstDenied };
}

/** Returns the ranges that these roles may read, omitting covered ones, or undefined if they may read all keys. */
export function readableRanges(roles: readonly Role[]): readonly Required<KeyRange>[] | undefined {
  const ranges = roles
    .flatMap(({ permissions }) => permissions)
    .filter(({ access }) => access !== "write")
    .map(({ range }) => range)
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  const apart: Required<KeyRange>[] = [];
  let covered: ByteText | undefined = noBytes;
  for (const range of ranges) {
    const end = findRangeEnd(range);
    if (covered === undefined || (end !== undefined && end <= covered)) continue;
    apart.push({ key: range.key || ("\0" as ByteText), end: end ?? ("\0" as ByteText) });
    covered = end;
  }
  const isEverything = apart[0]?.end === "\0" && apart[0].key <= "\0";
  return isEverything ? undefined : apart;
}
