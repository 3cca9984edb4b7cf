import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { createServer as createSecureServer } from "node:tls";
import { loadCertificates } from "../../../admin/certs/holder-files.ts";
import { listCertificates } from "../../../admin/certs/show.ts";
import { listProxies } from "../../../admin/cluster/list-proxies.ts";
import { ClusterGateway, serveCluster } from "../../../console/backend/cluster/index.ts";
import { ClusterConsoleApi } from "../../../console/index.ts";
import { formatHostPort, isLoopback, urlHost } from "../../../platform/address/index.ts";
import { errorMessage, shellQuote } from "../../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  type FlagValues,
  openOutcome,
} from "../../../platform/cli/index.ts";
import { openListener, RealClock, resolveListenUrl } from "../../../platform/host/index.ts";
import { findCommonName } from "../../../platform/tls/index.ts";
import { readCertPaths } from "../cert-paths.ts";
import { type CommandConfig, checkCredentials, loadCommandConfig } from "../connection.ts";
import { readLocalChecks } from "../doctor.ts";
import { logWarning } from "../log-line.ts";
import { openBrowser } from "./open-browser.ts";

/** Shorter passwords can be guessed. */
const passwordCharsMin = 12;

/** Serves the page until the program is interrupted. @throws {CliError} if it cannot start */
export async function serveConsole(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("console command accepts no arguments");
  const setting = await loadCommandConfig(invocation);
  const listen = await readListener(flags, setting);
  await checkCredentials(setting);
  const [certificate] = flags.text("cert") === "" ? [] : await loadCertificates(flags.text("cert")).catch(() => []);
  const clock = new RealClock();
  const log = (message: string, fields = {}) => logWarning(io, message, fields);
  const logger = { debug() {}, info() {}, warn: log, error: log };
  const gateway = new ClusterGateway(setting.clientOptions, { clock, logger });
  // The server can be created only once the listener's port is known, so early connections wait for it.
  const { promise: served, resolve: serve } = Promise.withResolvers<Server>();
  const accept = (socket: Socket) => void served.then((server) => server.emit("connection", socket));
  const onConnection = acceptWith(listen, accept);
  const listener = await orCliError(() => openListener(listen.url, { setting: "--listen, --port", onConnection }));
  const { password } = listen;
  const hasPassword = password !== undefined;
  const api = new ClusterConsoleApi({
    connect: setting,
    gateway,
    hasPassword,
    commonName: certificate && findCommonName(certificate),
    command: formatCommand(flags),
    ...readLocalChecks(flags),
    auditLogs: flags.list("audit-log"),
    now: () => io.date(),
    listProxies: (members) => listProxies(members, { ...readCertPaths(flags), now: () => io.date() }),
    listLocalCertificates: async () =>
      (await listCertificates({ ...readCertPaths(invocation.flags), now: invocation.io.date() })).map(
        ({ name, renewsItself: _, ...facts }) => ({ ...facts, holder: name }),
      ),
  });
  const hostNames = flags.list("host-names").map((name) => name.toLowerCase());
  const server = await orCliError(() => serveCluster({ api, gateway, hostNames, password, clock, logger }));
  serve(server);
  void api.findMembers();
  // Only a generated password is printed.
  const shown = flags.text("password-file") === "" ? password : undefined;
  const link = formatLink(listener.url, { password: shown, name: hostNames[0] });
  const interrupted = io.interrupted();
  const outcome = openOutcome(invocation);
  outcome.reporter.info(`The console is at ${link}\nPress Ctrl-C to stop it.`);
  outcome.finish(false, { url: link });
  const cleanUp = flags.bool("open") ? await openBrowser(link, io) : undefined;
  await interrupted;
  await cleanUp?.();
  await listener.close();
  server.closeAllConnections();
  gateway.close();
}

/** Flags that decide which cluster is reached, and as whom. */
const connecting = [
  "endpoints",
  "discovery-srv",
  "discovery-srv-name",
  "insecure-discovery",
  "cacert",
  "cert",
  "key",
  "insecure-transport",
  "insecure-skip-tls-verify",
];

/** The beginning of a command for the same cluster, without the password. */
function formatCommand(flags: FlagValues): string {
  const given = connecting.flatMap((name) =>
    flags.isGiven(name) ? [`--${name}=${shellQuote(String(flags.shown(name)))}`] : [],
  );
  const [user = ""] = flags.text("user").split(":");
  return ["etcdctl", ...given, ...(user === "" ? [] : [`--user=${shellQuote(user)}`])].join(" ");
}

/** Where the page is served, and to whom. */
interface Listener {
  readonly url: string;
  /** The console's server certificate, for https. */
  readonly certificate: { readonly cert: Buffer; readonly key: Buffer } | undefined;
  readonly password: string | undefined;
}

/** @throws {CliError} */
async function readListener(flags: FlagValues, { clientOptions }: CommandConfig): Promise<Listener> {
  const [listen, certFile, keyFile, passwordFile] = [
    ...["listen", "cert-file", "key-file", "password-file"].map((name) => flags.text(name)),
  ] as [string, string, string, string];
  if ((certFile === "") !== (keyFile === "")) {
    throw badArguments("--cert-file and --key-file must be given together");
  }
  const isSecure = certFile !== "";
  const url = await orCliError(() =>
    resolveListenUrl(formatHostPort(listen, flags.number("port")), {
      setting: "--listen, --port",
      scheme: isSecure ? "https" : "http",
    }),
  );
  const isLocal = isLoopback(urlHost(url));
  if (!isLocal && !isSecure && passwordFile === "") {
    throw badArguments(
      `${listen} (--listen) is reachable from other machines; this requires TLS (--cert-file, --key-file) or, behind a reverse proxy that adds TLS, a password (--password-file)`,
    );
  }
  const { credentials, tls } = clientOptions;
  // Other users of this machine may lack the console's credentials or audit logs, so even loopback needs a password.
  const hasRights = credentials !== undefined || (tls?.certFile ?? "") !== "" || flags.list("audit-log").length > 0;
  const needsPassword = !isLocal || hasRights || passwordFile !== "";
  return {
    url,
    certificate: isSecure
      ? { cert: await read(certFile, "--cert-file"), key: await read(keyFile, "--key-file") }
      : undefined,
    password: needsPassword ? await readPassword(passwordFile) : undefined,
  };
}

async function readPassword(file: string): Promise<string> {
  if (file === "") return randomBytes(16).toString("base64url");
  const password = (await read(file, "--password-file")).toString().trim();
  if (password.length >= passwordCharsMin) return password;
  throw badArguments(
    `the password in ${file} (--password-file) has ${password.length} characters; expected at least ${passwordCharsMin}`,
  );
}

/** @throws {CliError} */
async function read(file: string, setting: string): Promise<Buffer> {
  return readFile(file).catch((cause: Error) => {
    throw badArguments(`cannot read ${file} (${setting}): ${cause.message}`, { cause });
  });
}

/** @throws {CliError} */
function acceptWith({ certificate }: Listener, accept: (socket: Socket) => void): (socket: Socket) => void {
  if (certificate === undefined) return accept;
  try {
    const secure = createSecureServer({ ...certificate, ALPNProtocols: ["http/1.1"] }, accept);
    return (socket) => void secure.emit("connection", socket);
  } catch (cause) {
    const { message } = cause as Error;
    throw badArguments(`cannot use --cert-file and --key-file: ${message}`, { cause });
  }
}

/** Returns the link to the console. A wildcard address is replaced with a host name that a browser can use. */
function formatLink(
  url: string,
  { password, name = "localhost" }: { readonly password?: string | undefined; name?: string | undefined },
): string {
  const reachable = url.replace(/\/\/(0\.0\.0\.0|\[::\]):/, `//${name}:`);
  const query = password === undefined ? "" : `?password=${encodeURIComponent(password)}`;
  return `${reachable}/console/${query}`;
}

async function orCliError<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw new CliError(exitCodes.error, errorMessage(error), { cause: error });
  }
}
