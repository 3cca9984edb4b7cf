import { type ServiceMethod, StatusCode, StatusError, unary } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { identify } from "./call-credentials.ts";
import type { LongLists } from "./long-lists.ts";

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
export function authService(member: Member, lists: LongLists): readonly ServiceMethod[] {
  const { users } = member;
  const withHeader = () => ({ header: member.header() });
  return [
    unary(shapes.AuthEnable, async (authEnable, call) => {
      await users.change({ authEnable }, identify(member, call));
      return AuthEnableResponse.create(withHeader());
    }),
    unary(shapes.AuthDisable, async (authDisable, call) => {
      await users.change({ authDisable }, identify(member, call));
      return AuthDisableResponse.create(withHeader());
    }),
    unary(shapes.AuthStatus, async (_request, call) => {
      const { isEnabled: enabled, revision: authRevision } = await users.status(identify(member, call));
      return AuthStatusResponse.create({ ...withHeader(), enabled, authRevision });
    }),
    unary(shapes.Authenticate, async ({ name, password }, call) => {
      const token = await users.authenticate(name, password, call);
      return AuthenticateResponse.create({ ...withHeader(), token });
    }),
    unary(shapes.UserAdd, async (request, call) => {
      const identity = identify(member, call);
      checkName(request.name);
      await users.add(request, identity);
      return AuthUserAddResponse.create(withHeader());
    }),
    unary(shapes.UserGet, async ({ name }, call) => {
      const identity = identify(member, call);
      const items = await users.readAuthorized(identity, { to: "see user", name }, (auth) => auth.rolesOf(name));
      const rest = AuthUserGetResponse.create(withHeader());
      return lists.respond(AuthUserGetResponse, { items, rest, memory: call.memory, fields: (roles) => ({ roles }) });
    }),
    unary(shapes.UserList, async (_request, call) => {
      const identity = identify(member, call);
      const items = await users.readAuthorized(identity, { to: "administer" }, (auth) => auth.userNames());
      const rest = AuthUserListResponse.create(withHeader());
      return lists.respond(AuthUserListResponse, {
        items,
        rest,
        memory: call.memory,
        fields: (names) => ({ users: names }),
      });
    }),
    unary(shapes.UserDelete, async (authUserDelete, call) => {
      await users.change({ authUserDelete }, identify(member, call));
      return AuthUserDeleteResponse.create(withHeader());
    }),
    unary(shapes.UserChangePassword, async (request, call) => {
      await users.changePassword(request, identify(member, call));
      return AuthUserChangePasswordResponse.create(withHeader());
    }),
    unary(shapes.UserGrantRole, async (authUserGrantRole, call) => {
      await users.change({ authUserGrantRole }, identify(member, call));
      return AuthUserGrantRoleResponse.create(withHeader());
    }),
    unary(shapes.UserRevokeRole, async (authUserRevokeRole, call) => {
      await users.change({ authUserRevokeRole }, identify(member, call));
      return AuthUserRevokeRoleResponse.create(withHeader());
    }),
    unary(shapes.RoleAdd, async (authRoleAdd, call) => {
      const identity = identify(member, call);
      checkName(authRoleAdd.name);
      await users.change({ authRoleAdd }, identity);
      return AuthRoleAddResponse.create(withHeader());
    }),
    unary(shapes.RoleGet, async ({ role }, call) => {
      const need = { to: "see role", name: role } as const;
      const identity = identify(member, call);
      const items = await users.readAuthorized(identity, need, (auth) => auth.permissionsOf(role));
      const rest = AuthRoleGetResponse.create(withHeader());
      return lists.respond(AuthRoleGetResponse, { items, rest, memory: call.memory, fields: (perm) => ({ perm }) });
    }),
    unary(shapes.RoleList, async (_request, call) => {
      const identity = identify(member, call);
      const items = await users.readAuthorized(identity, { to: "administer" }, (auth) => auth.roleNames());
      const rest = AuthRoleListResponse.create(withHeader());
      return lists.respond(AuthRoleListResponse, { items, rest, memory: call.memory, fields: (roles) => ({ roles }) });
    }),
    unary(shapes.RoleDelete, async (authRoleDelete, call) => {
      await users.change({ authRoleDelete }, identify(member, call));
      return AuthRoleDeleteResponse.create(withHeader());
    }),
    unary(shapes.RoleGrantPermission, async (request, call) => {
      await users.grantPermission(request, identify(member, call));
      return AuthRoleGrantPermissionResponse.create(withHeader());
    }),
    unary(shapes.RoleRevokePermission, async (authRoleRevokePermission, call) => {
      await users.change({ authRoleRevokePermission }, identify(member, call));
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
