import { posix } from "node:path";
import {
  applianceCommit,
  applianceVersion,
  type ConditionReport,
  conditionsPath,
  type DataCondition,
} from "../../../platform/base/index.ts";
import {
  type AccessRules,
  type BrowserRules,
  clusterReportPath,
  type HttpEndpoints,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  hostRejection,
  intermediaryField,
  jsonResponse,
  methodNotAllowed,
  notFound,
  redirectResponse,
  withAccessRules,
} from "../../../wire/http/index.ts";
import { checksHandler, type HealthSource, healthHandler } from "./health.ts";

export interface EndpointSource {
  readonly health: HealthSource;
  readonly serverVersion: string;
  /** Returns `not_decided` until the members have agreed on a cluster version. */
  clusterVersion(): string;
  /** `unknown` as long as the cluster has no version. */
  storageVersion(): string;
  /** Returns the metrics in the Prometheus text format. */
  metrics(): Promise<string>;
  debugVars(): Promise<Record<string, unknown>>;
  conditions(): ConditionReport;
  dataCondition(): DataCondition;
  /** Handles `/cluster`. */
  readonly clusterReport: HttpHandler;
  /** Handles paths below `/v3/`; undefined if the gateway is disabled. */
  readonly gateway: HttpHandler | undefined;
  /** Handles paths below `/debug/pprof/`; undefined if profiles are disabled. */
  readonly profiles: HttpHandler | undefined;
  /** Handles paths below `/v2/`; undefined if the v2 API is disabled. */
  readonly v2: HttpHandler | undefined;
  /** Handles `/appliance/certificate`; absent if this member shares no CA. */
  readonly proxyCertificates?: HttpHandler | undefined;
  /** Handles `/console` and the paths below it; undefined if the console is disabled. */
  readonly console: HttpHandler | undefined;
}

export const integrityPath = "/appliance/integrity";
export const metricsContentType = "text/plain; version=0.0.4; charset=utf-8";

/**
 * The plain HTTP endpoints of the client port: `/version`, `/health`, `/livez`, `/readyz`, `/metrics`, `/debug/vars`,
 * `/cluster`, the JSON gateway below `/v3/`, 404 for the rest.
 */
export function clientEndpoints(source: EndpointSource, rules: AccessRules): HttpEndpoints {
  const { console, gateway, profiles, v2 } = source;
  const others = route(openRoutes(source));
  const isForGateway = ({ path }: HttpRequest): boolean => gateway !== undefined && path.startsWith("/v3/");
  const routed: HttpHandler = (request) => {
    if (v2 !== undefined && request.path.startsWith("/v2/")) return v2(request);
    const path = normalizePath(request.path);
    if (path !== request.path) return redirect(request, path);
    if (profiles !== undefined && path.startsWith("/debug/pprof/")) return profiles(request);
    if (gateway === undefined || !isForGateway(request)) return others(request);
    return gateway(request);
  };
  const open = withAccessRules(rules, (request) => routed(rewriteLegacyPath(request)));
  return {
    browsers: rules,
    handle(received) {
      const request = dropProxyIdentity(received);
      // The console serves only its own page, so --cors does not apply.
      if (console === undefined || !/^\/console(\/|$)/.test(request.path)) return open(request);
      // It turns GET requests, which have no `Origin`, into calls of the gateway. They get no certificate's user.
      const headers = new Map(request.headers).set(intermediaryField, "*/*");
      return hostRejection(rules, request) ?? console({ ...request, headers });
    },
    acceptsWebsocket: (request) =>
      hostRejection(rules, request) === undefined && isForGateway(rewriteLegacyPath(request)),
  };
}

/** The paths that need no user. SECURITY.md lists them. */
export function openRoutes(source: EndpointSource): Record<string, HttpHandler> {
  return {
    ...monitoringRoutes(source),
    "/appliance/certificate": source.proxyCertificates ?? (() => notFound),
    [clusterReportPath]: source.clusterReport,
    [conditionsPath]: ({ method }) =>
      method === "GET" ? jsonResponse(200, source.conditions()) : methodNotAllowed("GET"),
    [integrityPath]: ({ method }) =>
      method === "GET" ? jsonResponse(200, source.dataCondition()) : methodNotAllowed("GET"),
    "/debug/vars": async (request) =>
      request.method === "GET" ? variables(await source.debugVars()) : methodNotAllowed("GET"),
    "/version": (request) =>
      request.method === "GET"
        ? jsonResponse(200, {
            etcdserver: source.serverVersion,
            etcdcluster: source.clusterVersion(),
            storage: source.storageVersion(),
            applianceVersion,
            applianceCommit,
          })
        : methodNotAllowed("GET"),
  };
}

/** Clients never inherit the CN of a proxy's certificate. */
function dropProxyIdentity(request: HttpRequest): HttpRequest {
  if (request.headers.get(intermediaryField) === undefined) return request;
  return { ...request, peer: { ...request.peer, commonNames: [] } };
}

/** Formats one variable per line, as Go's expvar does. */
function variables(values: Record<string, unknown>): HttpResponse {
  const lines = Object.entries(values).map(([name, value]) => `${JSON.stringify(name)}: ${JSON.stringify(value)}`);
  return {
    status: 200,
    headers: { "Content-Type": "application/json; charset=utf-8" },
    body: `{\n${lines.join(",\n")}\n}\n`,
  };
}

/** Clients for etcd 3.3 use `/v3beta/`. */
function rewriteLegacyPath(request: HttpRequest): HttpRequest {
  if (!request.path.startsWith("/v3beta/")) return request;
  return { ...request, path: request.path.replace("/v3beta/", "/v3/") };
}

/** Removes doubled slashes and dots, like Go's ServeMux. */
function normalizePath(path: string): string {
  return path === "/v3" ? "/v3/" : posix.normalize(path);
}

function redirect({ method, query }: HttpRequest, path: string): HttpResponse {
  const target = query.size === 0 ? path : `${path}?${query}`;
  return redirectResponse(307, { method, target });
}

/** The endpoints of `--listen-metrics-urls`: metrics and health. Programs may use any `Host` here. */
export function metricsEndpoints(source: MonitoringSource, browsers: BrowserRules): HttpEndpoints {
  return { browsers, handle: route(monitoringRoutes(source)), acceptsWebsocket: () => false };
}

type MonitoringSource = Pick<EndpointSource, "health" | "metrics">;

function monitoringRoutes(source: MonitoringSource): Record<string, HttpHandler> {
  return {
    "/metrics": async (request) =>
      request.method === "GET" || request.method === "HEAD"
        ? { status: 200, headers: { "Content-Type": metricsContentType }, body: await source.metrics() }
        : methodNotAllowed("GET"),
    "/health": healthHandler(source.health),
    "/livez": checksHandler("livez", source.health),
    "/readyz": checksHandler("readyz", source.health),
  };
}

/** Routes requests by their exact path. `/livez` and `/readyz` also handle their subpaths. */
function route(routes: Readonly<Record<string, HttpHandler>>): HttpHandler {
  const deep = ["/livez", "/readyz"];
  return (request) => {
    const parent = deep.find((path) => request.path.startsWith(`${path}/`));
    const path = parent ?? request.path;
    return Object.hasOwn(routes, path) ? routes[path]!(request) : notFound;
  };
}
