// etcdctl init --auth: starts the first member, adds the user root, and enables authentication.

import { ClientError } from "../../client/light/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import { findAdminAccess } from "../certs/admin-access.ts";
import { ClusterAccess } from "../cluster/cluster-access.ts";
import { finishSetup } from "../cluster/finish-setup.ts";
import { startLocalMember } from "../cluster/local-member.ts";
import type { LocalOptions } from "../cluster/options.ts";
import { runTask, type Step, type Task } from "../cluster/steps.ts";
import { AdminError } from "../error.ts";
import { needsLogin } from "../observe/members.ts";
import { pollUntil } from "../poll.ts";
import { planAuth } from "./apply-auth.ts";
import { parseAuthFile } from "./auth-file.ts";

const { AuthStatus } = services["etcdserverpb.Auth"];
const { MemberList } = services["etcdserverpb.Cluster"];

const callTimeoutMs = 10_000;

export interface AuthOptions extends LocalOptions {
  readonly name: string;
  /** The variables that init sets. */
  readonly variables: readonly string[];
  /** Whether the settings file has them already. */
  readonly isWritten: boolean;
  /** Is called only if root needs a password. Absent with TLS, where root logs in with the admin certificate. */
  readonly readPassword: (() => Promise<string>) | undefined;
}

/** Call this before the settings are written, and run the steps afterwards. @throws {AdminError} */
export async function planFirstAuth(options: AuthOptions): Promise<Step[]> {
  const { name, variables, isWritten, readPassword } = options;
  const start = { text: `start ${name}`, run: () => startLocalMember(options) };
  const setup = { title: "", done: "", name, variables, notes: [], steps: [] };
  const starts = isWritten ? (await finishSetup(setup, options)).steps : [start];
  if (isWritten && (await isDone(options))) return [...starts];
  const password = await readPassword?.();
  const run: Step["run"] = async (reporter) => {
    const what = `${name} to serve requests`;
    const task = await pollUntil({ what, timeoutMs: options.waitMs, poll: () => planRoot(options, password) });
    if (task.steps.length === 0) return "authentication was enabled already, and root is unchanged";
    await runTask(task, { info() {}, warn: (line) => reporter.warn(line) });
    return password === undefined ? "root has no password: it logs in with the admin certificate" : undefined;
  };
  // An invalid password must be noticed before anything is changed.
  describeRoot(password);
  return [...starts, { text: "add the user root, and enable authentication", run }];
}

/** Without TLS, a plan for root without a password throws unless authentication is enabled. */
function isDone(options: AuthOptions): Promise<boolean> {
  return planRoot(options, undefined).then(
    ({ steps }) => steps.length === 0,
    () => false,
  );
}

function describeRoot(password: string | undefined): ReturnType<typeof parseAuthFile> {
  const root = password === undefined ? { keepPassword: true } : { password };
  return parseAuthFile(JSON.stringify({ users: { root } }));
}

/** `auth apply` resumes an interrupted run, and disables authentication again if root cannot log in. */
async function planRoot({ name, settingsFile }: AuthOptions, password: string | undefined): Promise<Task> {
  const found = await findAdminAccess(settingsFile, undefined);
  if (found === undefined) throw new AdminError(`${settingsFile} describes no member`);
  const { endpoint, tls } = found;
  if (tls instanceof Error) throw tls;
  const callAs: Parameters<typeof planAuth>[1]["callAs"] = (credentials) => {
    const clientOptions = { endpoints: [endpoint], ...(tls && { tls }), ...(credentials && { credentials }) };
    const access = new ClusterAccess({ clientOptions, options: { timeoutMs: callTimeoutMs } });
    return (method, request) => access.call(method, request);
  };
  const call = callAs();
  if (tls === undefined && (await isAuthEnabled(call))) return { title: "", notes: [], steps: [] };
  const { members } = await call(MemberList, MemberList.request.create());
  if (!members.some((member) => member.name === name)) throw new Error(`${endpoint} belongs to another member`);
  return planAuth(describeRoot(password), { call, callAs, ownUser: undefined, hasClientCertificate: found.isAdmin });
}

async function isAuthEnabled(call: Parameters<typeof planAuth>[1]["call"]): Promise<boolean> {
  try {
    return (await call(AuthStatus, AuthStatus.request.create())).enabled;
  } catch (error) {
    if (error instanceof ClientError && needsLogin(error.message)) return true;
    throw error;
  }
}
