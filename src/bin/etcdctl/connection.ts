import { type ConnectOptions, withAuthenticated, withCaller } from "../../admin/connection.ts";
import { fetchMembers } from "../../admin/observe/members.ts";
import type { Client } from "../../client/core/index.ts";
import {
  ClientError,
  type ClientOptions,
  type FailedAttempt,
  formatStatusError,
  formatUpstreamError,
  Status,
  type TlsOptions,
  tlsOfFlags,
  type UnaryCaller,
} from "../../client/light/index.ts";
import { errorMessage, formatGoDuration, redactFlagValue } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  type Flag,
  type FlagValues,
  parseOutputFormat,
  readCredentials,
  readEnvironment,
  TextOutput,
} from "../../platform/cli/index.ts";
import { type EndpointDefaults, settingsFileVariable, useAdminIdentity } from "./admin-identity.ts";
import type { Output } from "./print.ts";

/** The command line's settings for servers and output. */
export interface CommandConfig extends ConnectOptions {
  readonly output: Output;
}

/** @throws {CliError} */
export async function loadCommandConfig(
  invocation: CliInvocation,
  defaults: EndpointDefaults = {},
): Promise<CommandConfig> {
  const output = prepare(invocation);
  const { flags } = invocation;
  const fallback = await defaults.findFallback?.();
  await useAdminIdentity(invocation, defaults);
  if (fallback !== undefined && !flags.isGiven("endpoints")) flags.set("endpoints", fallback);
  const endpoints = await resolveEndpoints(invocation);
  if (endpoints.length === 0) {
    throw new CliError(exitCodes.badConnection, "etcdclient: no available endpoints");
  }
  return {
    output,
    clientOptions: await clientOptions(invocation, endpoints),
    options: { timeoutMs: invocation.flags.durationMs("command-timeout") },
  };
}

/** The client and settings for commands with unary calls. */
export interface Connection extends CommandConfig {
  readonly caller: UnaryCaller;
}

/** Runs the work with a client for the endpoints of the command line, and closes it afterwards. @throws {CliError} */
export async function withConnection(
  invocation: CliInvocation,
  work: (connection: Connection) => Promise<void>,
): Promise<void> {
  const setting = await loadCommandConfig(invocation);
  await withCaller(setting, setting.clientOptions.endpoints, (caller) => work({ ...setting, caller }));
}

/** Fails if credentials are given and no server accepts them. @throws {CliError} */
export async function checkCredentials(setting: CommandConfig): Promise<void> {
  const { credentials, endpoints } = setting.clientOptions;
  if (credentials !== undefined) await withCaller(setting, endpoints, async () => {});
}

interface CliErrorOptions {
  /** @default 1 */
  readonly exitCode?: number;
  /** Wraps the server's message in the command's own. */
  readonly sentence?: (text: string) => string;
}

/** Converts a failed call to a `CliError`; other errors are returned unchanged. */
export function asCliError(
  error: unknown,
  { exitCode = exitCodes.error, sentence = (text) => text }: CliErrorOptions = {},
): unknown {
  if (!(error instanceof ClientError)) return error;
  return new CliError(exitCode, sentence(formatUpstreamError(error)), { cause: error });
}

/** The servers' endpoints: from `--endpoints`, or from DNS with `--discovery-srv`. @throws {CliError} */
export async function resolveEndpoints({ io, flags }: CliInvocation): Promise<readonly string[]> {
  const domain = flags.text("discovery-srv");
  // Empty entries, for example from an unset variable in a script or an extra comma, are ignored.
  const given = flags
    .list("endpoints")
    .map((endpoint) => endpoint.trim())
    .filter((endpoint) => endpoint !== "");
  if (domain === "") return given;
  const found = await discovered(domain, flags.text("discovery-srv-name"));
  if (flags.bool("insecure-discovery")) return found.length > 0 ? found : given;
  const secure = found.filter((endpoint) => {
    const isPlain = endpoint.startsWith("http://");
    if (isPlain) io.stderr.write(`ignoring discovered insecure endpoint "${endpoint}"\n`);
    return !isPlain;
  });
  return secure.length > 0 ? secure : given;
}

/** @throws {CliError} */
async function discovered(domain: string, serviceName: string): Promise<string[]> {
  const { findClientRecords, formatRecordUrl } = await import("../../client/srv/index.ts");
  try {
    return (await findClientRecords(domain, serviceName)).map(formatRecordUrl);
  } catch (error) {
    throw new CliError(exitCodes.error, errorMessage(error), { cause: error });
  }
}

/** The endpoints of the command line or, with `--cluster`, those that all members advertise. @throws {CliError} */
export async function clusterEndpoints(flags: FlagValues, setting: CommandConfig): Promise<readonly string[]> {
  const { endpoints } = setting.clientOptions;
  if (!flags.bool("cluster")) return endpoints;
  return withCaller(setting, endpoints, async (caller) => {
    try {
      const { members } = await fetchMembers(caller, { ...setting.options, linearizable: true });
      return members.flatMap(({ clientUrls }) => clientUrls);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      const text = `failed to fetch endpoints from etcd cluster member list: ${formatUpstreamError(error)}`;
      throw new CliError(exitCodes.error, text, { cause: error });
    }
  });
}

/** The client and settings for commands with streams. */
export interface StreamingConnection extends CommandConfig {
  readonly client: Client;
}

/**
 * Like `withConnection`, with a client that supports streams. It loads the gRPC library, which no other command needs.
 * @throws {CliError}
 */
export async function withClient(
  invocation: CliInvocation,
  work: (connection: StreamingConnection) => Promise<void>,
): Promise<void> {
  const setting = await loadCommandConfig(invocation);
  const { Client } = await import("../../client/core/index.ts");
  await withAuthenticated(
    setting,
    () => new Client(setting.clientOptions),
    (client) => work({ ...setting, client }),
  );
}

// The client and the output format, from the global flags and `ETCDCTL_*`.

/** Other variables, which `watch` reads. */
const watchVariables = ["ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END"];

/**
 * Sets global flags from `ETCDCTL_*`, and applies those for output. Call it once, before the flags are finally read.
 * @throws {CliError}
 */
export function prepare(invocation: CliInvocation): Output {
  const { io, flags, path } = invocation;
  const shared = path.slice(0, -1).flatMap(({ sharedFlags = [] }) => sharedFlags);
  const known = path.at(-1)!.name === "watch" ? watchVariables : [];
  // Printed commands repeat these paths as flags, and must work in a shell that has the variables.
  const paths = shared.filter(({ name }) => ["file", "ca-dir"].includes(name) && flags.isGiven(name));
  readEnvironment(io, flags, {
    prefix: "ETCDCTL",
    flags: shared.filter((flag) => !paths.includes(flag)),
    known: [...known, apiVariable, settingsFileVariable, ...(paths.length > 0 ? ["ETCDCTL_CA_DIR"] : [])],
  });
  const settingsFile = io.env[settingsFileVariable] ?? "";
  if (settingsFile !== "" && flags.find("file") !== undefined && !flags.isGiven("file"))
    flags.set("file", settingsFile);
  if (flags.bool("debug")) printSettings(invocation, shared);
  return { format: parseOutputFormat(flags), isHex: flags.bool("hex"), text: new TextOutput(io.stdout) };
}

/** Selects the version of etcd's API. Only version 3 is supported. */
const apiVariable = "ETCDCTL_API";

function printSettings({ io, flags }: CliInvocation, shared: readonly Flag[]): void {
  for (const { name } of shared.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const value = flags.shown(name);
    const shown = typeof value === "number" ? formatGoDuration(value) : goValue(value);
    io.stderr.write(`ETCDCTL_${name.toUpperCase().replaceAll("-", "_")}=${redactFlagValue(name, shown)}\n`);
  }
}

function goValue(value: unknown): string {
  return Array.isArray(value) ? `[${value.join(",")}]` : String(value);
}

/** The dial timeout that stands for "no limit". It is about 12 days, which is within the range of a timer. */
const dialMsMax = 2 ** 30;

/** The client's options, for these endpoints. @throws {CliError} */
export async function clientOptions(
  { io, flags }: CliInvocation,
  endpoints: readonly string[],
): Promise<ClientOptions> {
  const tls = tlsOptions(flags, endpoints);
  const token = flags.text("auth-jwt-token");
  const login = { user: flags.text("user"), password: flags.text("password"), prompt: "Password: " };
  // As in upstream etcdctl, the token takes precedence.
  const credentials = token === "" ? await readCredentials(io, login) : { token };
  return {
    endpoints,
    // 0 means no limit; but a wait without any timer would not keep the process alive.
    dialTimeoutMs: flags.durationMs("dial-timeout") || dialMsMax,
    keepaliveTimeMs: flags.durationMs("keepalive-time"),
    keepaliveTimeoutMs: flags.durationMs("keepalive-timeout"),
    ...messageLimits(flags),
    ...(tls === undefined ? {} : { tls }),
    ...(credentials === undefined ? {} : { credentials }),
    onFailedAttempt: (attempt) => warnOfAttempt(io, attempt),
  };
}

/** Values below 1 keep the default. @throws {CliError} with the message of upstream etcd's client */
function messageLimits(flags: FlagValues): Pick<ClientOptions, "sendBytesMax" | "receiveBytesMax"> {
  const sendBytesMax = flags.number("max-request-bytes");
  const receiveBytesMax = flags.number("max-recv-bytes");
  if (receiveBytesMax > 0 && sendBytesMax > receiveBytesMax) {
    throw new CliError(
      exitCodes.badConnection,
      `gRPC message recv limit (${receiveBytesMax} bytes) must be greater than send limit (${sendBytesMax} bytes)`,
    );
  }
  return { ...(sendBytesMax > 0 ? { sendBytesMax } : {}), ...(receiveBytesMax > 0 ? { receiveBytesMax } : {}) };
}

/** Logs failed attempts like upstream etcdctl. A cancelled one does not count as failed. */
function warnOfAttempt(io: CliIo, { attempt, endpoint, error }: FailedAttempt): void {
  if (error.code === Status.cancelled) return;
  const line = {
    level: "warn",
    ts: io.date().toISOString(),
    logger: "etcd-client",
    msg: "retrying of unary invoker failed",
    target: `etcd-endpoints://${endpoint}`,
    attempt,
    error: formatStatusError(error),
  };
  io.stderr.write(`${JSON.stringify(line)}\n`);
}

/** Returns undefined if connections use plaintext, except where an endpoint's scheme requires TLS. */
function tlsOptions(flags: FlagValues, endpoints: readonly string[]): TlsOptions | undefined {
  const [certFile, keyFile, caFile] = ["cert", "key", "cacert"].map((name) => {
    const file = flags.text(name);
    if (file !== "" || !flags.isGiven(name)) return file;
    throw badArguments(`empty string is passed to --${name} option`);
  }) as [string, string, string];
  const serverName = flags.bool("insecure-discovery") ? "" : flags.text("discovery-srv");
  const insecureSkipVerify = flags.bool("insecure-skip-tls-verify");
  const insecureTransport = flags.bool("insecure-transport");
  const files = { caFile, certFile, keyFile };
  return tlsOfFlags({ ...files, serverName, insecureSkipVerify, insecureTransport }, endpoints);
}
