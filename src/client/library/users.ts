import { isUtf8 } from "node:buffer";
import { prefixEnd } from "../../platform/base/index.ts";
import { authpb, etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Auth, Permission, Roles, Users } from "./admin-types.ts";
import { toWireRange } from "./bytes.ts";
import type { Calls } from "./calls.ts";
import { rejectUnknown } from "./check-options.ts";
import type { Bytes, KeyRange } from "./types.ts";

const method = services["etcdserverpb.Auth"];
const request = etcdserverpb;
const { PermissionType } = authpb;

export function createUsersApi(calls: Calls): Users {
  return {
    async list(options) {
      const { users } = await calls.unary(method.UserList, request.AuthUserListRequest.create(), options);
      return users;
    },
    async rolesOf(name, options) {
      const get = request.AuthUserGetRequest.create({ name });
      return (await calls.unary(method.UserGet, get, options)).roles;
    },
    async add(name, { password, ...options } = {}) {
      const noPassword = password === undefined;
      const add = request.AuthUserAddRequest.create({
        name,
        password: password ?? "",
        options: authpb.UserAddOptions.create({ noPassword }),
      });
      await calls.unary(method.UserAdd, add, options, ["password"]);
    },
    async setPassword(name, password, options) {
      const change = request.AuthUserChangePasswordRequest.create({ name, password });
      await calls.unary(method.UserChangePassword, change, options);
    },
    async grantRole(user, role, options) {
      const grant = request.AuthUserGrantRoleRequest.create({ user, role });
      await calls.unary(method.UserGrantRole, grant, options);
    },
    async revokeRole(name, role, options) {
      const revoke = request.AuthUserRevokeRoleRequest.create({ name, role });
      await calls.unary(method.UserRevokeRole, revoke, options);
    },
    async delete(name, options) {
      await calls.unary(method.UserDelete, request.AuthUserDeleteRequest.create({ name }), options);
    },
  };
}

export function createRoles(calls: Calls): Roles {
  return {
    async list(options) {
      const { roles } = await calls.unary(method.RoleList, request.AuthRoleListRequest.create(), options);
      return roles;
    },
    async permissionsOf(role, options) {
      const get = request.AuthRoleGetRequest.create({ role });
      return (await calls.unary(method.RoleGet, get, options)).perm.map(toPermission);
    },
    async add(name, options) {
      await calls.unary(method.RoleAdd, request.AuthRoleAddRequest.create({ name }), options);
    },
    async grant(name, permission, options) {
      rejectUnknown(permission, ["access", "target"], "a permission");
      const { access, target } = permission;
      const permType = accessTypes[access];
      if (permType === undefined) {
        const given = JSON.stringify(access);
        throw new TypeError(`Cannot grant access ${given}; expected read, write or readwrite`);
      }
      const perm = authpb.Permission.create({ ...toWireRange(target), permType });
      const grant = request.AuthRoleGrantPermissionRequest.create({ name, perm });
      await calls.unary(method.RoleGrantPermission, grant, options);
    },
    async revoke(role, target, options) {
      const revoke = request.AuthRoleRevokePermissionRequest.create({ role, ...toWireRange(target) });
      await calls.unary(method.RoleRevokePermission, revoke, options);
    },
    async delete(role, options) {
      await calls.unary(method.RoleDelete, request.AuthRoleDeleteRequest.create({ role }), options);
    },
  };
}

export function createAuthApi(calls: Calls): Auth {
  return {
    async isEnabled(options) {
      const status = request.AuthStatusRequest.create();
      return (await calls.unary(method.AuthStatus, status, options)).enabled;
    },
    async enable(options) {
      await calls.unary(method.AuthEnable, request.AuthEnableRequest.create(), options);
    },
    async disable(options) {
      await calls.unary(method.AuthDisable, request.AuthDisableRequest.create(), options);
    },
  };
}

const accessTypes = {
  read: PermissionType.READ,
  write: PermissionType.WRITE,
  readwrite: PermissionType.READWRITE,
} as const;

function toPermission({ key, permType, rangeEnd }: authpb.Permission): Permission {
  const access = (Object.keys(accessTypes) as (keyof typeof accessTypes)[]).find(
    (name) => accessTypes[name] === permType,
  )!;
  return { access, target: toTarget(key, rangeEnd) };
}

function toTarget(key: Buffer, rangeEnd: Buffer): Bytes | KeyRange {
  if (rangeEnd.length === 0) return readable(key);
  const isToLast = rangeEnd.equals(Buffer.of(0));
  if (isToLast && key.equals(Buffer.of(0))) return { prefix: "" };
  if (rangeEnd.equals(prefixEnd(key))) return { prefix: readable(key) };
  return isToLast ? { from: readable(key) } : { from: readable(key), to: readable(rangeEnd) };
}

function readable(bytes: Buffer): Bytes {
  return isUtf8(bytes) ? bytes.toString() : bytes;
}
