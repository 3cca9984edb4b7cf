import { badArguments, type CliInvocation, type CliIo } from "../../platform/cli/index.ts";
import { authpb, etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { callAuth, headerOnly, requireExactText, requireOperands } from "./auth.ts";
import { withConnection } from "./connection.ts";
import { headerFields, printResponse } from "./print.ts";
import { permissionFields, permissionLines } from "./role.ts";

const { RoleGet, UserGet } = services["etcdserverpb.Auth"];

export async function addUser(invocation: CliInvocation): Promise<void> {
  const usageMessage = "user add command requires user name as its argument";
  const [operand] = requireOperands(invocation, 1, usageMessage);
  const noPassword = invocation.flags.bool("no-password");
  const { name, password } = await newUser(invocation, operand!);
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].UserAdd,
    request: etcdserverpb.AuthUserAddRequest.create({
      name: requireExactText(name, "user name"),
      password: requireExactText(password, "password"),
      options: authpb.UserAddOptions.create({ noPassword }),
    }),
    codec: etcdserverpb.AuthUserAddResponse,
    simple: (text) => text.line(`User ${name} created`),
    fields: headerOnly,
  });
}

/** The operand is `name` or `name:password`. With `--no-password` or `--new-user-password`, all of it is the name. */
async function newUser(
  { io, flags }: CliInvocation,
  operand: string,
): Promise<{ readonly name: string; readonly password: string }> {
  if (flags.bool("no-password")) return { name: operand, password: "" };
  const fromFlag = flags.text("new-user-password");
  if (fromFlag !== "") return { name: operand, password: fromFlag };
  const colon = operand.indexOf(":");
  if (colon === 0) throw badArguments("empty user name is not allowed");
  if (colon > 0) return { name: operand.slice(0, colon), password: operand.slice(colon + 1) };
  const isInteractive = flags.bool("interactive");
  return { name: operand, password: await newPassword(io, { user: operand, isInteractive }) };
}

/**
 * Prompts for a password twice or, with `--interactive=false`, reads the first word of standard input.
 * @throws {CliError}
 */
export async function newPassword(
  io: CliIo,
  { user, isInteractive }: { user: string; isInteractive: boolean },
): Promise<string> {
  if (!isInteractive) return firstWord(io);
  const password = await io.stdin.readSecret(`Password of ${user}: `);
  if (password === "") throw badArguments("empty password");
  const again = await io.stdin.readSecret(`Type password of ${user} again for confirmation: `);
  if (again !== password) throw badArguments("given passwords are different");
  return password;
}

async function firstWord({ stdin }: CliIo): Promise<string> {
  // A terminal user sends a newline but no EOF. A program may send EOF without a newline.
  const text = stdin.isTerminal ? await stdin.readLine() : (await stdin.readAll()).toString();
  return /^[^\S\n]*(\S*)/.exec(text ?? "")![1]!;
}

export async function deleteUser(invocation: CliInvocation): Promise<void> {
  const [name] = requireOperands(invocation, 1, "user delete command requires user name as its argument");
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].UserDelete,
    request: etcdserverpb.AuthUserDeleteRequest.create({ name: name! }),
    codec: etcdserverpb.AuthUserDeleteResponse,
    simple: (text) => text.line(`User ${name} deleted`),
    fields: headerOnly,
  });
}

export async function getUser(invocation: CliInvocation): Promise<void> {
  const usageMessage = "user get command requires user name as its argument";
  const [name] = requireOperands(invocation, 1, usageMessage);
  const isDetailed = invocation.flags.bool("detail");
  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.AuthUserGetRequest.create({ name: name! });
    const message = await caller.unary(UserGet, request, options);
    if (!isDetailed) {
      printResponse(output, {
        codec: etcdserverpb.AuthUserGetResponse,
        message,
        simple(text) {
          text.line(`User: ${name}`);
          text.line(`Roles:${message.roles.map((role) => ` ${role}`).join("")}`);
        },
      });
      return;
    }
    output.text.line(`User: ${name}`);
    for (const role of message.roles) {
      output.text.line();
      const response = await caller.unary(RoleGet, etcdserverpb.AuthRoleGetRequest.create({ role }), options);
      printResponse(output, {
        codec: etcdserverpb.AuthRoleGetResponse,
        message: response,
        simple: (text) => permissionLines(text, role, response),
        fields(text) {
          headerFields(text, response.header);
          permissionFields(text, response);
        },
      });
    }
    output.text.flush();
  });
}

export async function listUsers(invocation: CliInvocation): Promise<void> {
  requireOperands(invocation, 0, "user list command requires no arguments");
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].UserList,
    request: etcdserverpb.AuthUserListRequest.create(),
    codec: etcdserverpb.AuthUserListResponse,
    simple(text, { users }) {
      for (const user of users) text.line(user);
    },
    fields: undefined,
  });
}

export async function changePassword(invocation: CliInvocation): Promise<void> {
  const { io, flags } = invocation;
  const usageMessage = "user passwd command requires user name as its argument";
  const [name] = requireOperands(invocation, 1, usageMessage);
  const isInteractive = flags.bool("interactive");
  const password = await newPassword(io, { user: name!, isInteractive });
  // The member would store no hash, so that no login succeeds.
  if (password === "") throw badArguments("empty password");
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].UserChangePassword,
    request: etcdserverpb.AuthUserChangePasswordRequest.create({
      name: name!,
      password: requireExactText(password, "password"),
    }),
    codec: etcdserverpb.AuthUserChangePasswordResponse,
    simple: (text) => text.line("Password updated"),
    fields: headerOnly,
  });
}

export async function grantRole(invocation: CliInvocation): Promise<void> {
  const [user, role] = requireOperands(
    invocation,
    2,
    "user grant command requires user name and role name as its argument",
  );
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].UserGrantRole,
    request: etcdserverpb.AuthUserGrantRoleRequest.create({ user: user!, role: role! }),
    codec: etcdserverpb.AuthUserGrantRoleResponse,
    simple: (text) => text.line(`Role ${role} is granted to user ${user}`),
    fields: headerOnly,
  });
}

export async function revokeRole(invocation: CliInvocation): Promise<void> {
  const [name, role] = requireOperands(
    invocation,
    2,
    "user revoke-role requires user name and role name as its argument",
  );
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].UserRevokeRole,
    request: etcdserverpb.AuthUserRevokeRoleRequest.create({ name: name!, role: role! }),
    codec: etcdserverpb.AuthUserRevokeRoleResponse,
    simple: (text) => text.line(`Role ${role} is revoked from user ${name}`),
    fields: headerOnly,
  });
}
