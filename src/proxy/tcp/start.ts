import { type Discovery, discoverServers } from "../../client/srv/index.ts";
import { isThisMachine, isWildcard, lookupHost, parseDialAddress } from "../../platform/address/index.ts";
import { errorMessage, type Logger } from "../../platform/base/index.ts";
import { CliError, type CliInvocation, exitCodes, type FlagValues } from "../../platform/cli/index.ts";
import {
  internalErrorReporter,
  Log,
  limitConnections,
  openListener,
  parseListenUrl,
  RealClock,
  RealRandom,
  resolveListenUrl,
  runUntilStopped,
  SystemdNotify,
  surviveUncaughtErrors,
} from "../../platform/host/index.ts";
import { type Endpoint, Endpoints, formatAddress } from "./endpoints.ts";
import { dial, Forwarder } from "./forwarder.ts";
import { gatewayLimits } from "./limits.ts";

const listenSetting = "--listen-addr";

/** Forwards connections until a signal stops it. @throws {CliError} if it cannot start */
export async function start({ flags, io }: CliInvocation): Promise<void> {
  const clock = new RealClock();
  const log = new Log({ clock, journalStream: io.env.JOURNAL_STREAM });
  const logger = log.logger("gateway");
  try {
    await serve(flags, { clock, log, logger });
  } catch (error) {
    if (error instanceof CliError) throw error;
    log.flushNow();
    throw new CliError(exitCodes.error, errorMessage(error), { cause: error });
  }
}

interface Deps {
  readonly clock: RealClock;
  readonly log: Log;
  readonly logger: Logger;
}

async function serve(flags: FlagValues, { clock, log, logger }: Deps): Promise<void> {
  const found = await resolveEndpoints(flags, logger);
  const url = await resolveListenUrl(flags.text("listen-addr"), { setting: listenSetting, scheme: "http" });
  await rejectLoops(found, url, logger);
  const random = new RealRandom();
  const endpoints = new Endpoints(found, {
    retryDelayMs: flags.durationMs("retry-delay") || retryDelayDefaultMs,
    probe: async (endpoint) => void (await dial(endpoint)).destroy(),
    below: (bound) => random.below(bound),
    clock,
    logger,
  });
  const forwarder = new Forwarder({ endpoints, clock, logger });
  const listener = await openListener(url, {
    setting: listenSetting,
    onConnection: (socket) => forwarder.accept(socket),
    allowHalfOpen: true,
    // Each client needs two file descriptors, because it also has a connection to an endpoint.
    limiter: limitConnections({ clock, logger }, 2).client,
  });
  const notify = new SystemdNotify({ clock, log: logger, env: process.env });
  const address = listener.url.replace(/^http:\/\//, "");
  const addresses = found.map(formatAddress);
  logger.info("ready to proxy client requests", { address, endpoints: addresses });
  notify.ready(`forwarding ${address} to ${addresses.join(", ")}`);
  surviveUncaughtErrors(internalErrorReporter({ clock, logger }));
  await runUntilStopped({ log, logger, notify }, () => {
    endpoints.stop();
    return Promise.all([listener.close(), forwarder.stop(gatewayLimits.stopGraceMs)]);
  });
}

/** This delay applies with `--retry-delay 0`, as in upstream etcd. */
const retryDelayDefaultMs = 5 * 60_000;

/** The endpoints from DNS, or else from `--endpoints`. @throws {Error} */
async function resolveEndpoints(flags: FlagValues, logger: Logger): Promise<readonly Endpoint[]> {
  const domain = flags.text("discovery-srv");
  const discovered = domain === "" ? [] : await discoverServers(parseDiscoveryFlags(flags), logger);
  if (discovered.length > 0) return discovered;
  const given = flags.list("endpoints").filter((text) => text.trim() !== "");
  if (given.length === 0) throw new Error("no endpoints found (--endpoints); expected host:port,...");
  return given.map(readEndpoint);
}

function parseDiscoveryFlags(flags: FlagValues): Discovery {
  return {
    domain: flags.text("discovery-srv"),
    serviceName: flags.text("discovery-srv-name"),
    isInsecure: flags.bool("insecure-discovery"),
    caFile: flags.text("trusted-ca-file"),
    caSetting: "--trusted-ca-file",
  };
}

/** A scheme is allowed, and is ignored: TLS is end-to-end between client and server. */
function readEndpoint(text: string): Endpoint {
  const parsed = parseDialAddress(text);
  if (parsed !== undefined && parsed.port > 0) return { host: parsed.host, port: parsed.port };
  throw new Error(`error parsing endpoint "${text}" (--endpoints); expected host:port`);
}

/** A gateway that forwards to itself would use up its connections. A name that does not resolve yet is allowed. */
async function rejectLoops(endpoints: readonly Endpoint[], url: string, logger: Logger): Promise<void> {
  const target = parseListenUrl(url);
  if (target.kind === "unix") return;
  const isOwn = (address: string): boolean =>
    address === target.host || (isWildcard(target.host) && isThisMachine(address));
  for (const endpoint of endpoints) {
    const addresses = await lookupHost(endpoint.host).catch(({ message }: Error) => {
      const address = formatAddress(endpoint);
      logger.warn("cannot resolve an endpoint; will retry", { address, error: message });
      return [];
    });
    if (endpoint.port !== target.port) continue;
    if (!addresses.some(isOwn)) continue;
    throw new Error(
      `${formatAddress(endpoint)} (--endpoints) is the address of this gateway (${listenSetting}); expected a cluster endpoint`,
    );
  }
}
