// Users and roles of the v2 API as JSON: as they are stored, sent and shown.
import { goJsonString } from "../../../../platform/base/index.ts";

/** A user's roles, or the paths of a permission. Go distinguishes an empty list from nil. */
type Names = readonly string[] | null;

export interface V2User {
  readonly user: string;
  /** A stored user has the hash of the password here, and a request has the plain text. */
  readonly password: string;
  readonly roles: Names;
  readonly grant: Names;
  readonly revoke: Names;
}

export interface V2Permissions {
  readonly read: Names;
  readonly write: Names;
}

export interface V2Role {
  readonly role: string;
  readonly permissions: V2Permissions;
  readonly grant: V2Permissions | undefined;
  readonly revoke: V2Permissions | undefined;
}

const noPermissions: V2Permissions = { read: null, write: null };

/** The root role has all permissions and cannot be changed. */
export const rootRole: V2Role = {
  role: "root",
  permissions: { read: ["/*"], write: ["/*"] },
  grant: undefined,
  revoke: undefined,
};

/** The default role for unauthenticated clients. */
export const guestRole: V2Role = { ...rootRole, role: "guest" };

// Reading. Fields that are missing or null are empty; anything of another type is an error.

type Json = Readonly<Record<string, unknown>>;

/** @throws {SyntaxError | TypeError} */
export function parseUser(text: string): V2User {
  const json = parseObject(JSON.parse(text));
  return {
    user: parseString(json.user),
    password: parseString(json.password),
    roles: parseNames(json.roles),
    grant: parseNames(json.grant),
    revoke: parseNames(json.revoke),
  };
}

/** @throws {SyntaxError | TypeError} */
export function parseRole(text: string): V2Role {
  const json = parseObject(JSON.parse(text));
  return {
    role: parseString(json.role),
    permissions: parsePermissions(json.permissions) ?? noPermissions,
    grant: parsePermissions(json.grant),
    revoke: parsePermissions(json.revoke),
  };
}

function parseObject(value: unknown): Json {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as Json;
  throw new TypeError("not an object");
}

function parseString(value: unknown): string {
  if (value === undefined || value === null) return "";
  if (typeof value === "string") return value;
  throw new TypeError("not a text");
}

function parseNames(value: unknown): Names {
  if (value === undefined || value === null) return null;
  if (Array.isArray(value)) return value.map(parseString);
  throw new TypeError("not a list");
}

function parsePermissions(value: unknown): V2Permissions | undefined {
  if (value === undefined || value === null) return undefined;
  const { kv } = parseObject(value);
  if (kv === undefined || kv === null) return noPermissions;
  const { read, write } = parseObject(kv);
  return { read: parseNames(read), write: parseNames(write) };
}

// Writing

function namesJson(names: Names): string {
  return names === null ? "null" : `[${names.map(goJsonString).join(",")}]`;
}

function permissionsJson({ read, write }: V2Permissions): string {
  return `{"kv":{"read":${namesJson(read)},"write":${namesJson(write)}}}`;
}

export function userJson({ user, password, roles, grant, revoke }: V2User): string {
  const fields = [`"user":${goJsonString(user)}`];
  if (password !== "") fields.push(`"password":${goJsonString(password)}`);
  fields.push(`"roles":${namesJson(roles)}`);
  if (grant?.length) fields.push(`"grant":${namesJson(grant)}`);
  if (revoke?.length) fields.push(`"revoke":${namesJson(revoke)}`);
  return `{${fields.join(",")}}`;
}

export function roleJson({ role, permissions, grant, revoke }: V2Role): string {
  const fields = [
    `"role":${goJsonString(role)}`,
    `"permissions":${permissionsJson(permissions)}`,
    ...(grant === undefined ? [] : [`"grant":${permissionsJson(grant)}`]),
    ...(revoke === undefined ? [] : [`"revoke":${permissionsJson(revoke)}`]),
  ];
  return `{${fields.join(",")}}`;
}

// Permissions

export function isEmpty(permissions: V2Permissions | undefined): boolean {
  return !permissions?.read?.length && !permissions?.write?.length;
}

/** @param isRecursive - whether the request also covers the keys below `key`, which only a `*` pattern permits */
export function mayUse({ role, permissions }: V2Role, { key, isWrite, isRecursive }: KeyUse): boolean {
  if (role === rootRole.role) return true;
  const patterns = (isWrite ? permissions.write : permissions.read) ?? [];
  return patterns.some((pattern) => {
    if (pattern.endsWith("*")) return key.startsWith(pattern.slice(0, -1));
    return !isRecursive && key === pattern;
  });
}

interface KeyUse {
  readonly key: string;
  readonly isWrite: boolean;
  readonly isRecursive: boolean;
}
