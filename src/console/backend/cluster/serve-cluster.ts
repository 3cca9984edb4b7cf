// The console of any cluster, as `etcdctl console` serves it: the page and, as the cluster may have none, the gateway.
import type { Server } from "node:http";
import type { Clock, Logger } from "../../../platform/base/index.ts";
import { type HttpHandler, type HttpResponse, http1Server, notFound } from "../../../wire/http/index.ts";
import {
  type ConsoleAnswers,
  consoleHandler,
  foreignRequest,
  foreignWebsocket,
  isKnownHost,
  PageFiles,
  pageDirectory,
  refused,
  withoutMarkup,
} from "../../index.ts";
import type { ClusterGateway } from "./cluster-gateway.ts";
import { Visitors } from "./visitors.ts";

interface ServeOptions {
  readonly answers: ConsoleAnswers;
  readonly gateway: ClusterGateway;
  /** Names in lower case by which browsers may reach it, besides addresses and localhost. */
  readonly hostNames: readonly string[];
  /** The password that visitors must give; undefined if none is required. */
  readonly password: string | undefined;
  readonly port: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

const toTheConsole: HttpResponse = { status: 307, headers: { Location: "console/" }, body: "" };

/** The server receives sockets through its "connection" event. @throws {Error} without the page */
export async function serveCluster(options: ServeOptions): Promise<Server> {
  const { answers, gateway, hostNames, password, port, clock, logger } = options;
  const files = await PageFiles.read(await pageDirectory());
  const console = consoleHandler({ files, answers });
  const visitors = password === undefined ? undefined : new Visitors({ password, port, clock });
  const cluster = gateway.answer();
  const answer: HttpHandler = async (request) => {
    const { host, isWebsocket, path } = request;
    // A websocket was already authorized at the upgrade.
    if (isWebsocket) return cluster(request);
    if (!isKnownHost(host, hostNames)) {
      return { ...refused(`the host ${JSON.stringify(host)} is unknown: add it to --host-names`), status: 421 };
    }
    if (path === "/") return toTheConsole;
    if (path === "/console") return console(request);
    if (visitors?.isKnown(request) === false) return visitors.receive(request);
    if (path.startsWith("/console/")) return console(request);
    if (!path.startsWith("/v3/")) return notFound;
    const reason = foreignRequest(request);
    return reason === undefined ? withoutMarkup(await cluster(request)) : refused(reason);
  };
  const endpoints = {
    answer,
    takesWebsocket: (request: Parameters<HttpHandler>[0]) =>
      request.path.startsWith("/v3/") &&
      isKnownHost(request.host, hostNames) &&
      visitors?.isKnown(request) !== false &&
      foreignWebsocket(request) === undefined,
  };
  return http1Server(endpoints, logger);
}
