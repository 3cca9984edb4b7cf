// etcdctl auth apply: gives the listed roles and users exactly what a file says, and enables authentication. Roles and
// users that the file does not list are not changed.

import { randomUUID } from "node:crypto";
import { ClientError } from "../../client/light/index.ts";
import { etcdErrors } from "../../platform/base/index.ts";
import { authpb, type MethodDescriptor, etcdserverpb as pb, services } from "../../wire/protobuf/index.ts";
import type { Step, Task } from "../cluster/steps.ts";
import { invalidArgument } from "../error.ts";
import { type AuthFile, hasRange, type WantedUser } from "./auth-file.ts";

const auth = services["etcdserverpb.Auth"];

/** A temporary administrator, who can disable authentication again if the operator cannot log in. */
const rescueUser = "auth-apply-rescue";

type Login = { readonly user: string; readonly password: string };

type Call = <Request, Response>(method: MethodDescriptor<Request, Response>, request: Request) => Promise<Response>;

interface ApplyOptions {
  readonly call: Call;
  /** Calls on a new connection: with this login, or else with the command's own credentials. */
  callAs(login?: Login): Call;
  /** The user whose password the calls use, if any. */
  readonly ownUser: string | undefined;
  readonly hasClientCertificate: boolean;
}

interface Context extends ApplyOptions {
  readonly isEnabled: boolean;
  /** The names of the roles and users that exist in the cluster. */
  readonly roles: readonly string[];
  readonly users: readonly string[];
}

/** @throws {AdminError} or {ClientError} */
export async function planAuth(file: AuthFile, options: ApplyOptions): Promise<Task> {
  const { call, ownUser } = options;
  const { enabled: isEnabled } = await call(auth.AuthStatus, pb.AuthStatusRequest.create());
  const { roles } = await call(auth.RoleList, pb.AuthRoleListRequest.create());
  const { users } = await call(auth.UserList, pb.AuthUserListRequest.create());
  const context = { ...options, isEnabled, roles, users };
  checkFile(file, context);
  const steps: Step[] = users.includes(rescueUser) ? [deleteStep(call, rescueUser)] : [];
  for (const [name, wanted] of file.roles) {
    if (wanted !== "absent") steps.push(...(await planRole(context, { name, wanted })));
  }
  // A password change invalidates the user's tokens, so the user that this command runs as is changed last.
  const ownSteps: Step[] = [];
  for (const [name, wanted] of file.users) {
    (name === ownUser ? ownSteps : steps).push(...(await planUser(context, { name, wanted, file })));
  }
  // Roles are deleted after their users have their new ones, so that no client loses access in between.
  for (const role of roles.filter((name) => file.roles.get(name) === "absent")) {
    steps.push(step(`delete the role ${role}`, () => call(auth.RoleDelete, pb.AuthRoleDeleteRequest.create({ role }))));
  }
  steps.push(...ownSteps);
  if (!isEnabled) steps.push(...planEnabling(context, findAdminLogin(file)));
  // Without changes, the queries above have shown that the caller is an administrator.
  if (isEnabled && steps.length > 0) steps.push(...(await planCheck(context, file)));
  const title = steps.length > 0 ? "Change users and roles" : "authentication is enabled, with these users and roles";
  return { title, notes: [], steps };
}

/** Checks that the cluster can still be administered after changes. @throws {AdminError} */
async function planCheck(context: Context, file: AuthFile): Promise<Step[]> {
  const { call, ownUser } = context;
  const login = findAdminLogin(file);
  const resigns = [...file.users].some(([name, user]) => name === ownUser && !isAdmin(name, user));
  if (login !== undefined || !resigns) return [loginStep(context, login)];
  if (await hasRootPassword(call)) return [];
  throw invalidArgument(`${ownUser} would be no administrator: run this as another one, or list one with a password`);
}

/** Enables authentication, and disables it again if no administrator can log in. */
function planEnabling(context: Context, login: Login | undefined): Step[] {
  const { call, callAs, ownUser } = context;
  // The Ansible role takes a backup if it finds this text.
  const enable = step("enable authentication", () => call(auth.AuthEnable, pb.AuthEnableRequest.create()));
  if (login !== undefined) return [enable, loginStep(context, login)];
  const [user, password] = [rescueUser, randomUUID()];
  const rescue = callAs({ user, password });
  const add = step(`add the temporary administrator ${user}`, async () => {
    await call(auth.UserAdd, pb.AuthUserAddRequest.create({ name: user, password }));
    await call(auth.UserGrantRole, pb.AuthUserGrantRoleRequest.create({ user, role: "root" }));
  });
  const undo: Step["undo"] = async (reporter) => {
    await rescue(auth.AuthDisable, pb.AuthDisableRequest.create());
    await deleteStep(call, user).run(reporter);
    return "authentication is disabled; give users.root a password in the file";
  };
  const check = step("check that an administrator can log in", async () => {
    // A script may have set root's password itself. If the command was given that password, it must be the right one.
    if (ownUser === "root" || !(await hasRootPassword(call))) await callAsAdmin(callAs());
  });
  return [{ ...add, undo }, enable, check, deleteStep(rescue, user)];
}

function loginStep({ callAs }: Context, login: Login | undefined): Step {
  const means = login ? `the password of ${login.user}` : "this command's credentials";
  return step(`log in as an administrator, with ${means}`, () => callAsAdmin(callAs(login)));
}

function callAsAdmin(call: Call): Promise<unknown> {
  return call(auth.UserList, pb.AuthUserListRequest.create());
}

function isAdmin(name: string, user: WantedUser | "absent"): user is WantedUser {
  return user !== "absent" && (name === "root" || user.roles.includes("root"));
}

function findAdminLogin({ users }: AuthFile): Login | undefined {
  return [...users].flatMap(([user, one]) =>
    isAdmin(user, one) && one.password ? { user, password: one.password } : [],
  )[0];
}

function deleteStep(call: Call, name: string): Step {
  return step(`delete the user ${name}`, () => call(auth.UserDelete, pb.AuthUserDeleteRequest.create({ name })));
}

function step(text: string, run: () => Promise<unknown>): Step {
  return { text, run: () => run().then(() => undefined) };
}

/** @throws {AdminError} for a file that would fail halfway, or lock the operator out */
function checkFile(file: AuthFile, { hasClientCertificate, isEnabled, roles, users }: Context): void {
  const willExist = (role: string): boolean =>
    role === "root" || (file.roles.has(role) ? file.roles.get(role) !== "absent" : roles.includes(role));
  for (const [name, user] of file.users) {
    const missing = user === "absent" ? undefined : user.roles.find((role) => !willExist(role));
    if (missing !== undefined) throw invalidArgument(`users.${name} has the role ${missing}, which does not exist`);
  }
  if (!isEnabled && typeof file.users.get("root") !== "object") {
    throw invalidArgument("the file must list the user root to enable authentication");
  }
  if (!users.includes("root") && !hasClientCertificate && findAdminLogin(file) === undefined) {
    throw invalidArgument("users.root needs a password, since this connection has no client certificate");
  }
}

async function planRole(
  { call, roles }: Context,
  { name, wanted }: { readonly name: string; readonly wanted: readonly authpb.Permission[] },
): Promise<Step[]> {
  const exists = roles.includes(name);
  const add = step(`add the role ${name}`, () => call(auth.RoleAdd, pb.AuthRoleAddRequest.create({ name })));
  // The role root has all permissions, whatever is granted to it.
  if (name === "root") return exists ? [] : [add];
  const present = exists ? (await call(auth.RoleGet, pb.AuthRoleGetRequest.create({ role: name }))).perm : [];
  const grants = wanted
    .filter((perm) => !present.some((one) => hasRange(one, perm) && one.permType === perm.permType))
    .map((perm) =>
      step(`grant ${formatPermission(perm)} to the role ${name}`, () =>
        call(auth.RoleGrantPermission, pb.AuthRoleGrantPermissionRequest.create({ name, perm })),
      ),
    );
  const revocations = present
    .filter((perm) => !wanted.some((one) => hasRange(one, perm)))
    .map((perm) => {
      const request = pb.AuthRoleRevokePermissionRequest.create({ role: name, key: perm.key, rangeEnd: perm.rangeEnd });
      const text = `revoke ${formatPermission(perm)} from the role ${name}`;
      return step(text, () => call(auth.RoleRevokePermission, request));
    });
  return [...(exists ? [] : [add]), ...grants, ...revocations];
}

function formatPermission({ key, permType, rangeEnd }: authpb.Permission): string {
  const [from, to] = [key, rangeEnd].map((bytes) => JSON.stringify(bytes.toString()));
  return `${["read", "write", "readwrite"][permType]} on ${rangeEnd.length === 0 ? from : `[${from}, ${to})`}`;
}

async function planUser(
  context: Context,
  { name, wanted, file }: { readonly name: string; readonly wanted: WantedUser | "absent"; readonly file: AuthFile },
): Promise<Step[]> {
  const { call } = context;
  const deletion = context.users.includes(name) ? [deleteStep(call, name)] : [];
  if (wanted === "absent") return deletion;
  const { password = "" } = wanted;
  // A user who was created without a password ignores a new one, and only a login reveals that. While authentication
  // is disabled there is no login, so the user is created anew.
  const exists = deletion.length > 0 && (context.isEnabled || password === "");
  const roles = [...new Set([...wanted.roles, ...(name === "root" ? ["root"] : [])])];
  const present = exists ? (await call(auth.UserGet, pb.AuthUserGetRequest.create({ name }))).roles : [];
  const steps: Step[] = [];
  if (!exists) {
    const options = authpb.UserAddOptions.create({ noPassword: password === "" });
    const request = pb.AuthUserAddRequest.create({ name, password, options });
    steps.push(
      ...deletion,
      step(`add the user ${name}`, () => call(auth.UserAdd, request)),
    );
  }
  for (const role of roles.filter((one) => !present.includes(one))) {
    const request = pb.AuthUserGrantRoleRequest.create({ user: name, role });
    steps.push(step(`grant the role ${role} to ${name}`, () => call(auth.UserGrantRole, request)));
  }
  // Deleting a role also revokes it from its users, so such a role needs no step here.
  for (const role of present.filter((one) => !roles.includes(one) && file.roles.get(one) !== "absent")) {
    const request = pb.AuthUserRevokeRoleRequest.create({ name, role });
    steps.push(step(`revoke the role ${role} from ${name}`, () => call(auth.UserRevokeRole, request)));
  }
  if (exists && password !== "" && !(await hasPassword(context, { user: name, password }))) {
    const request = pb.AuthUserChangePasswordRequest.create({ name, password });
    steps.push(step(`set the password of ${name}`, () => call(auth.UserChangePassword, request)));
  }
  return steps;
}

/** Setting a password, even the same one, invalidates the user's tokens. So it is compared first. */
async function hasPassword({ call }: Context, login: Login): Promise<boolean> {
  const result = await tryPassword(call, login);
  if (result !== "has none") return result === "right";
  throw invalidArgument(`${login.user} was created without a password and cannot get one: delete the user first`);
}

/** Only the error of a failed login tells whether a user has a password. */
async function hasRootPassword(call: Call): Promise<boolean> {
  return (await tryPassword(call, { user: "root", password: randomUUID() })) !== "has none";
}

/** Works only while authentication is enabled. */
async function tryPassword(call: Call, { user, password }: Login): Promise<"right" | "wrong" | "has none"> {
  try {
    await call(auth.Authenticate, pb.AuthenticateRequest.create({ name: user, password }));
    return "right";
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.message === etcdErrors.AuthFailed.message) return "wrong";
    if (error.message === etcdErrors.NoPasswordUser.message) return "has none";
    throw error;
  }
}
