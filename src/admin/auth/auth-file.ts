// The file of `etcdctl auth apply`, in YAML or JSON:
//
//   roles:
//     app: [{ access: readwrite, prefix: app/ }, { access: read, key: shared/config }]
//   users:
//     ann: { password: secret, roles: [app] }
//     bob: absent
//
// Errors name the place and never quote a value, which may be a password.

import { parseDocument } from "yaml";
import { prefixRange } from "../../client/light/index.ts";
import { isExactText } from "../../platform/base/index.ts";
import { isSameRange } from "../../store/auth/index.ts";
import { authpb } from "../../wire/protobuf/index.ts";
import { invalidArgument } from "../error.ts";

export interface WantedUser {
  /** Without a password, the user can log in only by certificate. */
  readonly password: string | undefined;
  /** The user may have a password that the file does not list. */
  readonly keepsPassword: boolean;
  readonly roles: readonly string[];
}

export interface AuthFile {
  readonly roles: ReadonlyMap<string, readonly authpb.Permission[] | "absent">;
  readonly users: ReadonlyMap<string, WantedUser | "absent">;
}

/** bcrypt uses at most 72 bytes of a password. */
const passwordBytesMax = 72;
const zeroByte = Buffer.of(0);
const accessTypes = new Map(Object.entries(authpb.PermissionType).map(([name, type]) => [name.toLowerCase(), type]));

/** @throws {AdminError} */
export function parseAuthFile(text: string): AuthFile {
  const document = parseDocument(text, { stringKeys: true });
  const [error] = [...document.errors, ...document.warnings];
  if (error !== undefined) throw invalidArgument(`invalid YAML in line ${error.linePos?.[0].line}: ${error.code}`);
  let content: unknown;
  try {
    content = document.toJS({ mapAsMap: true });
  } catch {
    throw invalidArgument("invalid YAML: an alias cannot be resolved; quote values that begin with *");
  }
  if (content === null) throw invalidArgument("the file is empty: expected roles and users");
  const top = readFields(content, { where: "the file", known: ["roles", "users"] });
  return { roles: readSection(top, "roles", readRole), users: readSection(top, "users", readUser) };
}

function readSection<T>(
  top: ReadonlyMap<string, unknown>,
  section: string,
  read: (value: unknown, where: string) => T,
): Map<string, T | "absent"> {
  const entries = [...readFields(top.get(section), { where: section })].map(([name, value]) => {
    if (readText(name, `a name in ${section}`) === "") throw invalidArgument(`a name in ${section} is empty`);
    if (name === "root" && value === "absent") throw invalidArgument(`${section}.root cannot be absent`);
    return [name, value === "absent" ? value : read(value, `${section}.${name}`)] as const;
  });
  return new Map(entries);
}

function readRole(value: unknown, where: string): authpb.Permission[] {
  const permissions = readList(value, where).map((one, at) => readPermission(one, `${where}[${at}]`));
  const repeated = permissions.findIndex((one, at) => permissions.findIndex((other) => isSameRange(other, one)) !== at);
  if (repeated >= 0) throw invalidArgument(`${where}[${repeated}] repeats a range: list it once, with readwrite`);
  return permissions;
}

function readPermission(value: unknown, where: string): authpb.Permission {
  const fields = readFields(value, { where, known: ["access", "prefix", "key", "end"] });
  const permType = accessTypes.get(String(fields.get("access")));
  if (permType === undefined) throw invalidArgument(`${where}.access must be read, write or readwrite`);
  const readBytes = (name: string): Buffer => Buffer.from(readText(fields.get(name), `${where}.${name}`));
  if (fields.has("prefix") === (fields.has("key") || fields.has("end"))) {
    throw invalidArgument(`${where} needs either prefix, or key with an optional end`);
  }
  if (fields.has("prefix")) {
    const prefix = readBytes("prefix");
    const range = prefix.length === 0 ? { key: zeroByte, rangeEnd: zeroByte } : prefixRange(prefix);
    return authpb.Permission.create({ permType, ...range });
  }
  const [key, rangeEnd] = [readBytes("key"), fields.has("end") ? readBytes("end") : Buffer.alloc(0)];
  if (key.length === 0 || (fields.has("end") && !rangeEnd.equals(zeroByte) && rangeEnd.compare(key) <= 0)) {
    throw invalidArgument(`${where} must have a key that is not empty, and an end after it`);
  }
  return authpb.Permission.create({ permType, key, rangeEnd });
}

function readUser(value: unknown, where: string): WantedUser {
  const fields = readFields(value, { where, known: ["password", "keepPassword", "roles"] });
  const password = fields.has("password") ? readText(fields.get("password"), `${where}.password`) : undefined;
  if (password === "" || Buffer.byteLength(password ?? "") > passwordBytesMax) {
    throw invalidArgument(`${where}.password must have 1 to ${passwordBytesMax} bytes`);
  }
  const keepsPassword = fields.get("keepPassword") ?? false;
  if (typeof keepsPassword !== "boolean") throw invalidArgument(`${where}.keepPassword must be true or false`);
  if (keepsPassword && password !== undefined) throw invalidArgument(`${where} has both password and keepPassword`);
  const roles = readList(fields.get("roles"), `${where}.roles`).map((role) => readText(role, `a role of ${where}`));
  return { password, keepsPassword, roles: [...new Set(roles)] };
}

function readFields(
  value: unknown,
  { where, known }: { readonly where: string; readonly known?: readonly string[] },
): ReadonlyMap<string, unknown> {
  const fields = value ?? new Map();
  if (!(fields instanceof Map)) throw invalidArgument(`${where} must be a mapping`);
  if (known === undefined || [...fields.keys()].every((name) => known.includes(name))) return fields;
  throw invalidArgument(`${where} may have only these fields: ${known.join(", ")}`);
}

function readList(value: unknown, where: string): readonly unknown[] {
  const list = value ?? [];
  if (Array.isArray(list)) return list;
  throw invalidArgument(`${where} must be a list`);
}

function readText(value: unknown, where: string): string {
  if (typeof value === "string" && isExactText(value)) return value;
  throw invalidArgument(`${where} must be a string in UTF-8; put numbers in quotes`);
}
