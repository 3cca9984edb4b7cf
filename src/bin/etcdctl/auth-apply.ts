import { readFile } from "node:fs/promises";
import { planAuth } from "../../admin/auth/apply-auth.ts";
import { parseAuthFile } from "../../admin/auth/auth-file.ts";
import { withAuthenticated } from "../../admin/connection.ts";
import { ioFailure } from "../../admin/error.ts";
import { LightClient } from "../../client/light/index.ts";
import { badArguments, type CliInvocation } from "../../platform/cli/index.ts";
import { decodeFileText } from "../../platform/config/index.ts";
import { withConnection } from "./connection.ts";
import { confirmAndRun } from "./run-task.ts";

export async function applyAuth(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const [path] = args;
  if (path === undefined || args.length > 1) throw badArguments("auth apply command needs one file, or - for stdin");
  const bytes = await (path === "-" ? io.stdin.readAll() : readFile(path)).catch(({ message }: Error) => {
    throw ioFailure(`cannot read ${path}: ${message}`);
  });
  const file = parseAuthFile(decodeFileText(bytes));
  await withConnection(invocation, async ({ caller, options, clientOptions }) => {
    const { credentials } = clientOptions;
    const task = await planAuth(file, {
      call: (method, request) => caller.unary(method, request, options),
      callAs: (login) => (method, request) => {
        const connect = { options, clientOptions: { ...clientOptions, credentials: login ?? credentials } };
        const open = () => new LightClient(connect.clientOptions);
        return withAuthenticated(connect, open, (client) => client.unary(method, request, options));
      },
      ownUser: credentials !== undefined && "user" in credentials ? credentials.user : undefined,
      hasClientCertificate: flags.text("cert") !== "",
    });
    // Its steps compare the result with the file. After them, this connection may no longer be allowed to plan.
    await confirmAndRun(invocation, async () => ({ ...task, listUnmet: async () => [] }));
  });
}
