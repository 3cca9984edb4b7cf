import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import type { LongLists } from "./long-lists.ts";
import { type Method, unary } from "./method.ts";

const {
  AuthDisableResponse,
  AuthenticateResponse,
  AuthEnableResponse,
  AuthRoleAddResponse,
  AuthRoleDeleteResponse,
  AuthRoleGetResponse,
  AuthRoleGrantPermissionResponse,
  AuthRoleListResponse,
  AuthRoleRevokePermissionResponse,
  AuthStatusResponse,
  AuthUserAddResponse,
  AuthUserChangePasswordResponse,
  AuthUserDeleteResponse,
  AuthUserGetResponse,
  AuthUserGrantRoleResponse,
  AuthUserListResponse,
  AuthUserRevokeRoleResponse,
} = etcdserverpb;
const shapes = services["etcdserverpb.Auth"];

/** Names are keys in bbolt files, which limits their length: upstream members crash when they store a longer one. */
const nameBytesMax = 32_768;

/** etcdserverpb.Auth: users, their roles, and what these allow. */
export function authService(member: Member, lists: LongLists): readonly Method[] {
  const { users } = member;
  const withHeader = () => ({ header: member.header() });
  return [
    unary(shapes.AuthEnable, async (authEnable, { who }) => {
      await users.change({ authEnable }, who);
      return AuthEnableResponse.create(withHeader());
    }),
    unary(shapes.AuthDisable, async (authDisable, { who }) => {
      await users.change({ authDisable }, who);
      return AuthDisableResponse.create(withHeader());
    }),
    unary(shapes.AuthStatus, async (_request, { who }) => {
      const { isEnabled: enabled, revision: authRevision } = await users.status(who);
      return AuthStatusResponse.create({ ...withHeader(), enabled, authRevision });
    }),
    unary(shapes.Authenticate, async ({ name, password }, caller) => {
      const token = await users.authenticate(name, password, caller);
      return AuthenticateResponse.create({ ...withHeader(), token });
    }),
    unary(shapes.UserAdd, async (request, { who }) => {
      checkName(request.name);
      await users.add(request, who);
      return AuthUserAddResponse.create(withHeader());
    }),
    unary(shapes.UserGet, async ({ name }, { who, memory }) => {
      const items = await users.readAuthorized(who, { to: "see user", name }, (auth) => auth.rolesOf(name));
      const rest = AuthUserGetResponse.create(withHeader());
      return lists.respond(AuthUserGetResponse, { items, rest, memory, fields: (roles) => ({ roles }) });
    }),
    unary(shapes.UserList, async (_request, { who, memory }) => {
      const items = await users.readAuthorized(who, { to: "administer" }, (auth) => auth.userNames());
      const rest = AuthUserListResponse.create(withHeader());
      return lists.respond(AuthUserListResponse, { items, rest, memory, fields: (names) => ({ users: names }) });
    }),
    unary(shapes.UserDelete, async (authUserDelete, { who }) => {
      await users.change({ authUserDelete }, who);
      return AuthUserDeleteResponse.create(withHeader());
    }),
    unary(shapes.UserChangePassword, async (request, { who }) => {
      await users.changePassword(request, who);
      return AuthUserChangePasswordResponse.create(withHeader());
    }),
    unary(shapes.UserGrantRole, async (authUserGrantRole, { who }) => {
      await users.change({ authUserGrantRole }, who);
      return AuthUserGrantRoleResponse.create(withHeader());
    }),
    unary(shapes.UserRevokeRole, async (authUserRevokeRole, { who }) => {
      await users.change({ authUserRevokeRole }, who);
      return AuthUserRevokeRoleResponse.create(withHeader());
    }),
    unary(shapes.RoleAdd, async (authRoleAdd, { who }) => {
      checkName(authRoleAdd.name);
      await users.change({ authRoleAdd }, who);
      return AuthRoleAddResponse.create(withHeader());
    }),
    unary(shapes.RoleGet, async ({ role }, { who, memory }) => {
      const need = { to: "see role", name: role } as const;
      const items = await users.readAuthorized(who, need, (auth) => auth.permissionsOf(role));
      const rest = AuthRoleGetResponse.create(withHeader());
      return lists.respond(AuthRoleGetResponse, { items, rest, memory, fields: (perm) => ({ perm }) });
    }),
    unary(shapes.RoleList, async (_request, { who, memory }) => {
      const items = await users.readAuthorized(who, { to: "administer" }, (auth) => auth.roleNames());
      const rest = AuthRoleListResponse.create(withHeader());
      return lists.respond(AuthRoleListResponse, { items, rest, memory, fields: (roles) => ({ roles }) });
    }),
    unary(shapes.RoleDelete, async (authRoleDelete, { who }) => {
      await users.change({ authRoleDelete }, who);
      return AuthRoleDeleteResponse.create(withHeader());
    }),
    unary(shapes.RoleGrantPermission, async (authRoleGrantPermission, { who }) => {
      await users.change({ authRoleGrantPermission }, who);
      return AuthRoleGrantPermissionResponse.create(withHeader());
    }),
    unary(shapes.RoleRevokePermission, async (authRoleRevokePermission, { who }) => {
      await users.change({ authRoleRevokePermission }, who);
      return AuthRoleRevokePermissionResponse.create(withHeader());
    }),
  ];
}

function checkName(name: string): void {
  const bytes = Buffer.byteLength(name);
  if (bytes <= nameBytesMax) return;
  throw new StatusError(
    StatusCode.invalidArgument,
    `etcdserver: a name has ${bytes} bytes: at most ${nameBytesMax} are allowed`,
  );
}
