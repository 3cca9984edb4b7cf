// The console of any cluster, as `etcdctl console` serves it: the page and, as the cluster may have none, the gateway.
import type { Server } from "node:http";
import type { Clock, Logger } from "../../../platform/base/index.ts";
import { type HttpHandler, type HttpResponse, http1Server, isKnownHost, notFound } from "../../../wire/http/index.ts";
import {
  type ConsoleApi,
  checkRequestOrigin,
  consoleHandler,
  forbidden,
  PageFiles,
  withSecurityHeaders,
} from "../../index.ts";
import type { ClusterGateway } from "./cluster-gateway.ts";
import { Sessions } from "./sessions.ts";

interface ServeOptions {
  readonly api: ConsoleApi;
  readonly gateway: ClusterGateway;
  /** The lower-case host names under which the console may be reached, besides IP addresses and localhost. */
  readonly hostNames: readonly string[];
  /** The password that visitors must give; undefined if none is required. */
  readonly password: string | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

const consoleRedirect: HttpResponse = { status: 307, headers: { Location: "console/" }, body: "" };

/** The server receives sockets through its "connection" event. @throws {Error} without the page */
export async function serveCluster(options: ServeOptions): Promise<Server> {
  const { api, gateway, hostNames, password, clock, logger } = options;
  const files = await PageFiles.readOwn();
  const console = consoleHandler({ files, api });
  const sessions = password === undefined ? undefined : new Sessions({ password, clock });
  const cluster = gateway.handler();
  const handle: HttpHandler = async (request) => {
    const { host, isWebsocket, path } = request;
    // A websocket was already authorized at the upgrade.
    if (isWebsocket) return cluster(request);
    if (!isKnownHost(host, hostNames)) {
      return { ...forbidden(`the host ${JSON.stringify(host)} is unknown: add it to --host-names`), status: 421 };
    }
    if (path === "/") return consoleRedirect;
    const login = sessions?.intercept(request);
    if (login !== undefined) return login;
    if (/^\/console(\/|$)/.test(path)) return console(request);
    if (!path.startsWith("/v3/")) return notFound;
    const reason = checkRequestOrigin(request);
    return reason === undefined ? withSecurityHeaders(await cluster(request)) : forbidden(reason);
  };
  const endpoints = {
    handle,
    browsers: { corsOrigins: [], hostNames, hostSetting: "--host-names" },
    acceptsWebsocket: (request: Parameters<HttpHandler>[0]) =>
      request.path.startsWith("/v3/") &&
      isKnownHost(request.host, hostNames) &&
      sessions?.isAuthenticated(request) !== false,
  };
  return http1Server(endpoints, logger);
}
