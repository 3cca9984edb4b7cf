import { type CallOptions, ClientError, type UnaryCaller } from "../../client/light/index.ts";
import { etcdErrors, isExactText } from "../../platform/base/index.ts";
import { badArguments, type CliInvocation, type TextOutput } from "../../platform/cli/index.ts";
import {
  type AnyMessage,
  type Codec,
  etcdserverpb,
  type MethodDescriptor,
  services,
} from "../../wire/protobuf/index.ts";
import { withConnection } from "./connection.ts";
import { headerFields, printResponse } from "./print.ts";

const { AuthEnable, RoleAdd, UserGrantRole, AuthDisable } = services["etcdserverpb.Auth"];
const { AuthEnableRequest, AuthRoleAddRequest, AuthUserGrantRoleRequest } = etcdserverpb;

/** A response with a header and sometimes more. */
type AuthResponse = AnyMessage & { readonly header: etcdserverpb.ResponseHeader | undefined };

/** A call, and how its response is printed. */
interface AuthCall<Request, Response extends AuthResponse> {
  readonly method: MethodDescriptor<Request, Response>;
  readonly request: Request;
  readonly codec: Codec<Response>;
  simple(text: TextOutput, response: Response): void;
  /** Lines below the header in the format "fields"; undefined if it is not supported. */
  readonly fields: ((text: TextOutput, response: Response) => void) | undefined;
}

/** @throws {CliError} */
export async function callAuth<Request, Response extends AuthResponse>(
  invocation: CliInvocation,
  { method, request, codec, simple, fields }: AuthCall<Request, Response>,
): Promise<void> {
  await withConnection(invocation, async ({ caller, output, options }) => {
    const message = await caller.unary(method, request, options);
    const withHeader = {
      fields(text: TextOutput) {
        headerFields(text, message.header);
        fields?.(text, message);
      },
    };
    printResponse(output, {
      codec,
      message,
      simple: (text) => simple(text, message),
      ...(fields === undefined ? {} : withHeader),
    });
  });
}

/** The `fields` printer for responses that have only a header. */
export function headerOnly(): void {}

/** @param usageMessage error message for a wrong number of operands @throws {CliError} */
export function requireOperands({ args }: CliInvocation, count: number, usageMessage: string): readonly string[] {
  if (args.length !== count) throw badArguments(usageMessage);
  return args;
}

/**
 * Validates a new name or password.
 * @throws {CliError} if the text is not UTF-8, or contains U+FFFD
 */
export function requireExactText(text: string, what: string): string {
  if (isExactText(text)) return text;
  throw badArguments(`the ${what} is not UTF-8, or contains U+FFFD; enter it in UTF-8`);
}

export async function enableAuth(invocation: CliInvocation): Promise<void> {
  requireOperands(invocation, 0, "auth enable command does not accept any arguments");
  await withConnection(invocation, async ({ caller, options }) => {
    const enable = () => caller.unary(AuthEnable, AuthEnableRequest.create(), options);
    await enable().catch(async (error: unknown) => {
      if (!(error instanceof ClientError) || error.message !== etcdErrors.RootRoleNotExist.message) throw error;
      await makeRoot(caller, options);
      await enable();
    });
    invocation.io.stdout.write("Authentication Enabled\n");
  });
}

/**
 * The operator must have created the user root; this adds the role of that name, which has all permissions.
 * @throws {ClientError}
 */
async function makeRoot(caller: UnaryCaller, options: CallOptions): Promise<void> {
  await caller.unary(RoleAdd, AuthRoleAddRequest.create({ name: "root" }), options);
  const request = AuthUserGrantRoleRequest.create({ user: "root", role: "root" });
  await caller.unary(UserGrantRole, request, options);
}

export async function disableAuth(invocation: CliInvocation): Promise<void> {
  requireOperands(invocation, 0, "auth disable command does not accept any arguments");
  await withConnection(invocation, async ({ caller, options }) => {
    await caller.unary(AuthDisable, etcdserverpb.AuthDisableRequest.create(), options);
    invocation.io.stdout.write("Authentication Disabled\n");
  });
}

export async function authStatus(invocation: CliInvocation): Promise<void> {
  requireOperands(invocation, 0, "auth status command does not accept any arguments");
  await callAuth(invocation, {
    method: services["etcdserverpb.Auth"].AuthStatus,
    request: etcdserverpb.AuthStatusRequest.create(),
    codec: etcdserverpb.AuthStatusResponse,
    simple(text, { enabled, authRevision }) {
      text.line(`Authentication Status: ${enabled}`);
      text.line(`AuthRevision: ${authRevision}`);
    },
    fields: undefined,
  });
}
