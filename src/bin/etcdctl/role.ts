import { type KeyRange, prefixRange } from "../../client/light/index.ts";
import { prefixEnd } from "../../platform/base/index.ts";
import {
  badArguments,
  type CliInvocation,
  type FlagValues,
  goQuote,
  goQuoteText,
  type TextOutput,
} from "../../platform/cli/index.ts";
import { authpb, enumName, etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { callAuth, headerOnly, requireExactText, requireOperands } from "./auth.ts";

const { PermissionType: Type } = authpb;

export async function addRole(invocation: CliInvocation): Promise<void> {
  const [name] = requireOperands(invocation, 1, "role add command requires role name as its argument");
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].RoleAdd,
    request: etcdserverpb.AuthRoleAddRequest.create({ name: requireExactText(name!, "role name") }),
    codec: etcdserverpb.AuthRoleAddResponse,
    simple: (text) => text.line(`Role ${name} created`),
    fields: headerOnly,
  });
}

export async function deleteRole(invocation: CliInvocation): Promise<void> {
  const [role] = requireOperands(invocation, 1, "role delete command requires role name as its argument");
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].RoleDelete,
    request: etcdserverpb.AuthRoleDeleteRequest.create({ role: role! }),
    codec: etcdserverpb.AuthRoleDeleteResponse,
    simple: (text) => text.line(`Role ${role} deleted`),
    fields: headerOnly,
  });
}

export async function getRole(invocation: CliInvocation): Promise<void> {
  const [role] = requireOperands(invocation, 1, "role get command requires role name as its argument");
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].RoleGet,
    request: etcdserverpb.AuthRoleGetRequest.create({ role: role! }),
    codec: etcdserverpb.AuthRoleGetResponse,
    simple: (text, response) => permissionLines(text, role!, response),
    fields: permissionFields,
  });
}

export async function listRoles(invocation: CliInvocation): Promise<void> {
  requireOperands(invocation, 0, "role list command requires no arguments");
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].RoleList,
    request: etcdserverpb.AuthRoleListRequest.create(),
    codec: etcdserverpb.AuthRoleListResponse,
    simple(text, { roles }) {
      for (const role of roles) text.line(role);
    },
    fields: (text, { roles }) => text.line(`"Roles" :${roles.map((role) => ` ${goQuoteText(role)}`).join("")}`),
  });
}

const types: Readonly<Record<string, authpb.PermissionType>> = authpb.PermissionType;

export async function grantPermission(invocation: CliInvocation): Promise<void> {
  const [name, typeName, ...keys] = invocation.args;
  if (name === undefined || typeName === undefined || keys.length === 0) {
    throw badArguments("role grant command requires role name, permission type, and key [endkey] as its argument");
  }
  const permType = types[typeName.toUpperCase()];
  if (permType === undefined) throw badArguments(`invalid permission type: ${typeName}`);
  const range = parsePermissionRange(keys, invocation.flags);
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].RoleGrantPermission,
    request: etcdserverpb.AuthRoleGrantPermissionRequest.create({
      name,
      perm: authpb.Permission.create({ permType, ...range }),
    }),
    codec: etcdserverpb.AuthRoleGrantPermissionResponse,
    simple: (text) => text.line(`Role ${name} updated`),
    fields: headerOnly,
  });
}

export async function revokePermission(invocation: CliInvocation): Promise<void> {
  const [role, ...keys] = invocation.args;
  if (role === undefined || keys.length === 0) {
    throw badArguments("role revoke-permission command requires role name and key [endkey] as its argument");
  }
  const range = parsePermissionRange(keys, invocation.flags);
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].RoleRevokePermission,
    request: etcdserverpb.AuthRoleRevokePermissionRequest.create({ role, ...range }),
    codec: etcdserverpb.AuthRoleRevokePermissionResponse,
    simple: (text) => text.line("Permission of ", ...shown(keys[0]!, range.rangeEnd), ` is revoked from role ${role}`),
    fields: headerOnly,
  });
}

function shown(key: string, rangeEnd: Buffer): readonly (Buffer | string)[] {
  if (rangeEnd.length === 0) return [`key ${key}`];
  if (rangeEnd.equals(Buffer.of(0))) return [`range [${key}, <open ended>`];
  return [`range [${key}, `, rangeEnd, ")"];
}

const zeroByte = Buffer.of(0);
const nothing = Buffer.alloc(0);

/** Parses `<key> [endkey]` with the flags `--prefix` and `--from-key`. @throws {CliError} */
function parsePermissionRange([key, end]: readonly string[], flags: FlagValues): KeyRange {
  const isPrefix = flags.bool("prefix");
  const isFromKey = flags.bool("from-key");
  const isEndGiven = end !== undefined && key !== "";
  if (isEndGiven && isPrefix) throw badArguments("unexpected endkey argument with --prefix flag");
  if (isEndGiven && isFromKey) {
    throw badArguments("unexpected endkey argument with --from-key flag");
  }
  if (isPrefix && isFromKey) {
    throw badArguments("--from-key and --prefix flags are mutually exclusive");
  }
  // A permission for the empty key begins at the first possible key.
  if (key === "") return { key: zeroByte, rangeEnd: isPrefix || isFromKey ? zeroByte : nothing };
  const bytes = Buffer.from(key!);
  if (isPrefix) return prefixRange(bytes);
  return { key: bytes, rangeEnd: isFromKey ? zeroByte : Buffer.from(end ?? "") };
}

/** A range end of one zero byte means that the range has no upper bound. */
const openEnd = Buffer.of(0);

/** The keys that a role may read, and those it may write. */
export function permissionLines(text: TextOutput, role: string, { perm }: etcdserverpb.AuthRoleGetResponse): void {
  text.line(`Role ${role}`);
  text.line("KV Read:");
  for (const permission of perm) {
    if (permission.permType !== Type.WRITE) permissionLine(text, permission);
  }
  text.line("KV Write:");
  for (const permission of perm) {
    if (permission.permType !== Type.READ) permissionLine(text, permission);
  }
}

function permissionLine(text: TextOutput, { key, rangeEnd }: authpb.Permission): void {
  if (rangeEnd.length === 0) {
    text.line("\t", key);
    return;
  }
  const end = rangeEnd.equals(openEnd) ? ["<open ended>"] : [rangeEnd, ")"];
  const isPrefix = key.length > 0 && prefixEnd(key).equals(rangeEnd);
  const prefix = isPrefix ? [" (prefix ", key, ")"] : [];
  text.line("\t[", key, ", ", ...end, ...prefix);
}

export function permissionFields(text: TextOutput, { perm }: etcdserverpb.AuthRoleGetResponse): void {
  for (const { permType, key, rangeEnd } of perm) {
    // Two spaces, as in upstream etcdctl.
    text.line(`"PermType" :  ${enumName(authpb.PermissionType, permType)}`);
    text.line(`"Key" : ${goQuote(key)}`);
    text.line(`"RangeEnd" : ${goQuote(rangeEnd)}`);
  }
}
