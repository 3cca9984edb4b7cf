// User, role and authentication changes: the API calls and equivalent commands. Commands never contain passwords;
// etcdctl prompts for them.
import { type ByteText, toBase64 } from "../model/bytes.ts";
import type { KeyRange } from "../model/kv.ts";
import { classifyRange, type Permission } from "../model/permissions.ts";
import { quoted, quotedBytes } from "../model/shell.ts";
import type { Accounts } from "../model/users.ts";
import type { Texts } from "../texts/english.ts";
import type { Action } from "../ui/action-dialog.tsx";
import { describePermission } from "./permission-text.tsx";

export interface AccountContext {
  readonly t: Texts;
  /** The command prefix. */
  readonly command: string;
  readonly accounts: Accounts;
}

/** One API call, and the arguments of the equivalent etcdctl command. */
interface Step {
  readonly path: string;
  readonly request: object;
  readonly words: string;
  /** Shell-quoted; undefined if the operand cannot be passed on a command line. */
  readonly operands?: readonly (string | undefined)[];
  readonly flag?: string | undefined;
}

function formatCommand({ words, operands = [], flag }: Step, { command }: AccountContext): string | undefined {
  if (operands.includes(undefined)) return undefined;
  // After "--", an operand that starts with a dash is not parsed as a flag.
  const end = operands.some((operand) => operand!.startsWith("-")) ? ["--"] : [];
  return [command, words, ...(flag === undefined ? [] : [flag]), ...end, ...operands].join(" ");
}

type Described = Pick<Action, "title" | "explanation" | "label"> &
  Partial<Pick<Action, "isDangerous" | "disabledReason">>;

function createAction(steps: readonly Step[], described: Described, context: AccountContext): Action {
  const commands = steps.map((step) => formatCommand(step, context));
  return {
    isDangerous: false,
    ...described,
    command: commands.includes(undefined) ? undefined : commands.join("\n"),
    run: async (gateway) => {
      for (const { path, request } of steps) await gateway.call(`auth/${path}`, request);
    },
  };
}

/** etcd rejects changes that would leave authentication enabled without the root user. */
function checkRootRequired(isAboutRoot: boolean, { t, accounts }: AccountContext): string | undefined {
  return isAboutRoot && accounts.isAuthEnabled ? t.rootMustStay : undefined;
}

interface NewUser {
  readonly name: string;
  /** A user without a password can log in only with a client certificate. */
  readonly password: string | undefined;
}

function addUserStep({ name, password }: NewUser): Step {
  const options = { no_password: password === undefined };
  // etcdctl parses the text after a colon as the password.
  const isSplit = password !== undefined && name.includes(":");
  return {
    path: "user/add",
    request: { name, ...(password === undefined ? {} : { password }), options },
    words: "user add",
    operands: [isSplit ? undefined : quoted(name || "NAME")],
    flag: password === undefined ? "--no-password" : undefined,
  };
}

export function createUser(user: NewUser, context: AccountContext): Action {
  const { t } = context;
  const described = { title: t.newUser, explanation: t.newUserHint, label: t.create };
  return createAction([addUserStep(user)], described, context);
}

export function setPassword(
  { name, password }: { readonly name: string; readonly password: string },
  context: AccountContext,
): Action {
  const { t } = context;
  const step: Step = {
    path: "user/changepw",
    request: { name, password },
    words: "user passwd",
    operands: [quoted(name)],
  };
  const title = t.setPasswordTitle(name);
  const described = { title, explanation: t.setPasswordHint, label: t.setPassword };
  return createAction([step], described, context);
}

export function deleteUser(name: string, context: AccountContext): Action {
  const { t } = context;
  const step: Step = { path: "user/delete", request: { name }, words: "user delete", operands: [quoted(name)] };
  const described: Described = {
    title: t.deleteUserTitle(name),
    explanation: t.deleteUserHint,
    label: t.delete,
    isDangerous: true,
    disabledReason: checkRootRequired(name === "root", context),
  };
  return createAction([step], described, context);
}

interface RoleGrant {
  readonly user: string;
  readonly role: string;
}

function grantRoleStep({ user, role }: RoleGrant): Step {
  return {
    path: "user/grant",
    request: { user, role },
    words: "user grant-role",
    operands: [quoted(user), quoted(role)],
  };
}

export function grantRole(membership: RoleGrant, context: AccountContext): Action {
  const { t, accounts } = context;
  const { user, role } = membership;
  const found = accounts.roles.find(({ name }) => name === role);
  const allowed = found?.permissions.map((permission) => describePermission(t, permission)) ?? [];
  const described = {
    title: t.grantRoleTitle(user),
    explanation: role === "root" ? t.roleAllowsAll : t.roleAllowsThese(allowed.join("; ")),
    label: t.grant,
  };
  return createAction([grantRoleStep(membership)], described, context);
}

export function revokeRole({ user, role }: RoleGrant, context: AccountContext): Action {
  const { t } = context;
  const step: Step = {
    path: "user/revoke",
    request: { name: user, role },
    words: "user revoke-role",
    operands: [quoted(user), quoted(role)],
  };
  const described: Described = {
    title: t.revokeRoleTitle(role, user),
    explanation: t.revokeRoleHint(user),
    label: t.withdraw,
    isDangerous: true,
    disabledReason: checkRootRequired(user === "root" && role === "root", context),
  };
  return createAction([step], described, context);
}

export function createRole(name: string, context: AccountContext): Action {
  const { t } = context;
  const step: Step = { path: "role/add", request: { name }, words: "role add", operands: [quoted(name || "NAME")] };
  const described = { title: t.newRole, explanation: t.newRoleHint, label: t.create };
  return createAction([step], described, context);
}

/** A sentence that lists the users with this role. */
function holders(role: string, { t, accounts }: AccountContext): string {
  const users = accounts.users.filter(({ roles }) => roles.includes(role));
  return users.length === 0 ? t.nobodyHas : t.theseHave(users.map(({ name }) => name).join(", "));
}

export function deleteRole(name: string, context: AccountContext): Action {
  const { t } = context;
  const step: Step = { path: "role/delete", request: { role: name }, words: "role delete", operands: [quoted(name)] };
  const described: Described = {
    title: t.deleteRoleTitle(name),
    explanation: `${t.deleteRoleHint} ${holders(name, context)}`,
    label: t.delete,
    isDangerous: true,
    disabledReason: checkRootRequired(name === "root", context),
  };
  return createAction([step], described, context);
}

const extentFlags = { prefix: "--prefix", everything: "--prefix", from: "--from-key" } as const;

function rangeWords(range: KeyRange): Pick<Step, "flag"> & { readonly keys: Step["operands"] } {
  const extent = classifyRange(range);
  if (extent === "everything") return { keys: ["''"], flag: extentFlags.everything };
  const key = range.key === "" ? "KEY" : quotedBytes(range.key);
  if (extent === "key") return { keys: [key] };
  if (extent === "between") return { keys: [key, quotedBytes(range.end!)] };
  return { keys: [key], flag: extentFlags[extent] };
}

function jsonRange({ key, end = "" as ByteText }: KeyRange) {
  return { key: toBase64(key), range_end: toBase64(end) };
}

interface RolePermission {
  readonly role: string;
  readonly permission: Permission;
}

export function grantPermission({ role, permission }: RolePermission, context: AccountContext): Action {
  const { t, accounts } = context;
  const { access, range } = permission;
  const { keys, flag } = rangeWords(range);
  const step: Step = {
    path: "role/grant",
    request: { name: role, perm: { permType: access.toUpperCase(), ...jsonRange(range) } },
    words: "role grant-permission",
    operands: [quoted(role), access, ...keys!],
    flag,
  };
  const present = accounts.roles
    .find(({ name }) => name === role)
    ?.permissions.find(({ range: { key, end } }) => key === range.key && end === range.end);
  const replaced = present === undefined ? "" : t.replaces(describePermission(t, present));
  const described = {
    title: t.grantPermissionTitle(role),
    explanation: `${holders(role, context)} ${replaced}`,
    label: t.grant,
  };
  return createAction([step], described, context);
}

export function revokePermission({ role, permission }: RolePermission, context: AccountContext): Action {
  const { t } = context;
  const { keys, flag } = rangeWords(permission.range);
  const step: Step = {
    path: "role/revoke",
    request: { role, ...jsonRange(permission.range) },
    words: "role revoke-permission",
    operands: [quoted(role), ...keys!],
    flag,
  };
  const described = {
    title: t.revokePermissionTitle(role, describePermission(t, permission)),
    explanation: `${t.revokePermissionHint} ${holders(role, context)}`,
    label: t.withdraw,
    isDangerous: true,
  };
  return createAction([step], described, context);
}

/** The missing prerequisite for enabling authentication, if any. */
export function missingForAuth({ users }: Accounts): "rootUser" | "rootRole" | undefined {
  const root = users.find(({ name }) => name === "root");
  if (root === undefined) return "rootUser";
  return root.roles.includes("root") ? undefined : "rootRole";
}

/** @param password for the user root, if there is none yet */
export function enableAuth(password: string, context: AccountContext): Action {
  const { t, accounts } = context;
  const missing = missingForAuth(accounts);
  const steps: readonly Step[] = [
    ...(missing === "rootUser" ? [addUserStep({ name: "root", password })] : []),
    ...(missing === undefined ? [] : [grantRoleStep({ user: "root", role: "root" })]),
    { path: "enable", request: {}, words: "auth enable" },
  ];
  const described = { title: t.enableAuth, explanation: t.enableAuthHint, label: t.enable };
  return createAction(steps, described, context);
}

export function disableAuth(context: AccountContext): Action {
  const { t } = context;
  const step: Step = { path: "disable", request: {}, words: "auth disable" };
  const described = { title: t.disableAuth, explanation: t.disableAuthHint, label: t.disable, isDangerous: true };
  return createAction([step], described, context);
}
