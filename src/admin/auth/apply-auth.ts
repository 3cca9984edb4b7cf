// etcdctl auth apply: gives the listed roles and users exactly what a file says, and enables authentication. Roles and
// users that the file does not list are not changed.

import { randomUUID } from "node:crypto";
import { ClientError } from "../../client/light/index.ts";
import { etcdErrors } from "../../platform/base/index.ts";
import { authpb, etcdserverpb as pb, services } from "../../wire/protobuf/index.ts";
import type { Step, Task } from "../cluster/steps.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { AuthFile, WantedUser } from "./auth-file.ts";
import { listFreeRoleNames, listLasting, selectEndangered, temporaryRoleNames } from "./keep-access.ts";
import { planRole, type RoleChanges } from "./plan-role.ts";
import { type Call, step } from "./steps.ts";

const auth = services["etcdserverpb.Auth"];

/** A temporary administrator, who can disable authentication again if the operator cannot log in. */
const rescueUser = "auth-apply-rescue";

type Login = { readonly user: string; readonly password: string };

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
  const context = await readContext(options);
  const { call, isEnabled, users } = context;
  checkFile(file, context);
  if (isEnabled) await rejectUnlistedPasswords(file, context);
  const { steps, ownSteps } = await planChanges(file, context);
  if (users.includes(rescueUser)) steps.unshift(deleteStep(call, rescueUser));
  if (!isEnabled) {
    steps.push(...ownSteps, compareStep(file, context), ...planEnabling(context, findAdminLogin(file)));
  } else if (steps.length + ownSteps.length > 0) {
    // Without changes, the queries above have shown that the caller is an administrator.
    steps.push(...(await planEnding(context, { file, ownSteps })));
  }
  const title = steps.length > 0 ? "Change users and roles" : "authentication is enabled, with these users and roles";
  // Passwords cannot be checked until authentication is enabled.
  return { title, notes: [], steps, ...(!isEnabled && { verify: () => rejectUnlistedPasswords(file, context) }) };
}

/**
 * A password that was removed from the file would stay valid. The API removes one only together with its user, which
 * would cut off the user's clients, so that is left to the operator. @throws {AdminError}
 */
async function rejectUnlistedPasswords(file: AuthFile, { call, users }: Context): Promise<void> {
  const names: string[] = [];
  for (const [name, user] of file.users) {
    if (user === "absent" || user.password !== undefined || user.keepsPassword || !users.includes(name)) continue;
    if (await hasAnyPassword(call, name)) names.push(name);
  }
  if (names.length === 0) return;
  const advice = "list it, set keepPassword: true, or delete the user first";
  const forRoot = names.includes("root") ? " (root only while authentication is disabled)" : "";
  throw invalidArgument(`a password that the file does not list is valid for ${names.join(", ")}: ${advice}${forRoot}`);
}

async function readContext(options: ApplyOptions): Promise<Context> {
  const { call } = options;
  const { enabled: isEnabled } = await call(auth.AuthStatus, pb.AuthStatusRequest.create());
  const { roles } = await call(auth.RoleList, pb.AuthRoleListRequest.create());
  const { users } = await call(auth.UserList, pb.AuthUserListRequest.create());
  return { ...options, isEnabled, roles, users };
}

/** What is done to the roles. One that the file does not list is in neither collection. */
interface RolePlans {
  readonly changes: ReadonlyMap<string, RoleChanges>;
  readonly deleted: readonly string[];
  readonly freeNames: Iterator<string, never>;
}

interface UserChanges {
  /** They run before any existing role is widened. */
  readonly early: readonly Step[];
  /** They run after all roles are narrowed. */
  readonly late: readonly Step[];
}

/**
 * After each step, a user has all access that both the old and the new state allow, and none that neither allows.
 * `ownSteps` can take the command's own access away, so they have to run last.
 */
async function planChanges(file: AuthFile, context: Context): Promise<{ steps: Step[]; ownSteps: Step[] }> {
  const { call, roles, ownUser } = context;
  const changes = new Map<string, RoleChanges>();
  for (const [name, wanted] of file.roles) {
    if (wanted !== "absent") changes.set(name, await planRole(call, { name, wanted, exists: roles.includes(name) }));
  }
  const deleted = roles.filter((role) =>
    file.roles.has(role) ? file.roles.get(role) === "absent" : temporaryRoleNames.test(role),
  );
  const plans = { changes, deleted, freeNames: listFreeRoleNames([...roles, ...file.roles.keys()]) };
  const users = new Map<string, UserChanges>();
  for (const [name, wanted] of file.users) users.set(name, await planUser(context, { name, wanted, plans }));
  const planned = [...changes.values()];
  const steps = [
    ...planned.flatMap(({ exists, additions }) => (exists ? [] : additions)),
    ...[...users.values()].flatMap(({ early }) => early),
    ...planned.flatMap(({ exists, additions }) => (exists ? additions : [])),
    ...planned.flatMap(({ removals }) => removals),
    ...[...users].flatMap(([name, { late }]) => (name === ownUser ? [] : late)),
    ...deleted.map((role) => deleteRoleStep(call, role)),
  ];
  return { steps, ownSteps: [...users].flatMap(([name, { late }]) => (name === ownUser ? late : [])) };
}

/** Reads the listed users and roles again, without their passwords. They match the file if no change is left. */
function compareStep(file: AuthFile, options: ApplyOptions, login?: Login): Step {
  const users: AuthFile["users"] = new Map(
    [...file.users].map(([name, user]) => [name, user === "absent" ? user : { ...user, password: undefined }]),
  );
  return step("compare the users and roles with the file", async () => {
    // The command's own connection is much faster, but may have lost its access.
    const context = await readContext(options).catch((error: unknown) => {
      if (login === undefined) throw error;
      return readContext({ ...options, call: options.callAs(login) });
    });
    const { steps, ownSteps } = await planChanges({ ...file, users }, context);
    const left = [...steps, ...ownSteps].map(({ text }) => text);
    if (left.length > 0) throw new AdminError(`they differ; run the command again to ${left.join(", ")}`);
  });
}

/** Checks the result, and that the cluster can still be administered. @throws {AdminError} */
async function planEnding(
  context: Context,
  { file, ownSteps }: { readonly file: AuthFile; readonly ownSteps: readonly Step[] },
): Promise<Step[]> {
  const { call, ownUser } = context;
  const login = findAdminLogin(file);
  const resigns = [...file.users].some(([name, user]) => name === ownUser && !isAdmin(name, user));
  if (login !== undefined || !resigns)
    return [...ownSteps, compareStep(file, context, login), loginStep(context, login)];
  // After its own steps, the command can read nothing.
  const others = new Map([...file.users].filter(([name]) => name !== ownUser));
  if (await hasAnyPassword(call, "root")) return [compareStep({ ...file, users: others }, context), ...ownSteps];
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
    if (ownUser === "root" || !(await hasAnyPassword(call, "root"))) await callAsAdmin(callAs());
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

function deleteRoleStep(call: Call, role: string): Step {
  return step(`delete the role ${role}`, () => call(auth.RoleDelete, pb.AuthRoleDeleteRequest.create({ role })));
}

function grantStep(call: Call, { user, role }: { readonly user: string; readonly role: string }): Step {
  const request = pb.AuthUserGrantRoleRequest.create({ user, role });
  return step(`grant the role ${role} to ${user}`, () => call(auth.UserGrantRole, request));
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

async function planUser(
  context: Context,
  { name, wanted, plans }: { readonly name: string; readonly wanted: WantedUser | "absent"; readonly plans: RolePlans },
): Promise<UserChanges> {
  const { call, isEnabled } = context;
  const deletion = context.users.includes(name) ? [deleteStep(call, name)] : [];
  const password = wanted === "absent" ? "" : (wanted.password ?? "");
  // A user who was created without a password cannot get one, and upstream reveals that only at a login. While
  // authentication is disabled there is no login, so the user is created anew.
  const exists = deletion.length > 0 && (isEnabled || password === "");
  const present = exists ? (await call(auth.UserGet, pb.AuthUserGetRequest.create({ name }))).roles : [];
  const roles = wanted === "absent" ? [] : [...new Set([...wanted.roles, ...(name === "root" ? ["root"] : [])])];
  // If one of the two states allows the user everything, no step can grant too much.
  const isLimited = isEnabled && !present.includes("root") && !roles.includes("root");
  const changesBy = (role: string, kind: "additions" | "removals"): boolean =>
    isLimited && (plans.changes.get(role)?.[kind].length ?? 0) > 0;
  const leftEarly = present.filter((role) => !roles.includes(role) && changesBy(role, "additions"));
  const joinedLate = roles.filter((role) => !present.includes(role) && changesBy(role, "removals"));
  if (wanted === "absent") return leftEarly.length > 0 ? { early: deletion, late: [] } : { early: [], late: deletion };
  const early: Step[] = [];
  const late: Step[] = [];
  if (!exists) {
    const options = authpb.UserAddOptions.create({ noPassword: password === "" });
    const request = pb.AuthUserAddRequest.create({ name, password, options });
    early.push(
      ...deletion,
      step(`add the user ${name}`, () => call(auth.UserAdd, request)),
    );
  }
  let callLater = call;
  if (exists && password !== "" && !(await hasPassword(context, { user: name, password }))) {
    const request = pb.AuthUserChangePasswordRequest.create({ name, password });
    const change = step(`set the password of ${name}`, () => call(auth.UserChangePassword, request));
    // Whoever knows the old password must not get the new access. The command itself still needs its own.
    (name === context.ownUser ? late : early).push(change);
    if (name === context.ownUser) callLater = context.callAs({ user: name, password });
  }
  for (const role of roles.filter((one) => !present.includes(one))) {
    (joinedLate.includes(role) ? late : early).push(grantStep(call, { user: name, role }));
  }
  if (leftEarly.length + joinedLate.length > 0) {
    const temporary = await planTemporaryRole(call, { user: name, present, roles, joinedLate, plans });
    early.push(...temporary.early);
    late.push(...temporary.late);
  }
  // Deleting a role also revokes it from its users, so such a role needs no step here.
  const revoked = present.filter((one) => !roles.includes(one) && !plans.deleted.includes(one));
  // The role root goes last, since the command may be running with it.
  for (const role of revoked.toSorted((a, b) => Number(a === "root") - Number(b === "root"))) {
    const request = pb.AuthUserRevokeRoleRequest.create({ name, role });
    const revoke = step(`revoke the role ${role} from ${name}`, () => callLater(auth.UserRevokeRole, request));
    (leftEarly.includes(role) ? early : late).push(revoke);
  }
  return { early, late };
}

interface MovingUser {
  readonly user: string;
  /** Its roles before and after. */
  readonly present: readonly string[];
  readonly roles: readonly string[];
  readonly joinedLate: readonly string[];
  readonly plans: RolePlans;
}

/** Returns no steps if the user keeps its access without such a role. */
async function planTemporaryRole(
  call: Call,
  { user, present, roles, joinedLate, plans }: MovingUser,
): Promise<UserChanges> {
  const list = async (names: readonly string[], select: (changes: RoleChanges) => readonly authpb.Permission[]) => {
    const lists = [];
    for (const role of names) {
      const changes = plans.changes.get(role);
      lists.push(changes ? select(changes) : (await call(auth.RoleGet, pb.AuthRoleGetRequest.create({ role }))).perm);
    }
    return lists.flat();
  };
  const wanted = selectEndangered({
    before: await list(present, (changes) => changes.present),
    after: await list(roles, (changes) => changes.wanted),
    held: await list(
      roles.filter((role) => !joinedLate.includes(role)),
      listLasting,
    ),
  });
  if (wanted.length === 0) return { early: [], late: [] };
  const role = plans.freeNames.next().value;
  const { additions } = await planRole(call, { name: role, wanted, exists: false });
  return { early: [...additions, grantStep(call, { user, role })], late: [deleteRoleStep(call, role)] };
}

/** Setting a password, even the same one, invalidates the user's tokens. So it is compared first. */
async function hasPassword({ call }: Context, login: Login): Promise<boolean> {
  const result = await tryPassword(call, login);
  if (result !== "has none") return result === "right";
  throw invalidArgument(`${login.user} was created without a password and cannot get one: delete the user first`);
}

/** Only the error of a failed login tells whether a user has a password. */
async function hasAnyPassword(call: Call, user: string): Promise<boolean> {
  return (await tryPassword(call, { user, password: randomUUID() })) !== "has none";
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
