// The plain HTTP endpoints on the proxy's port.
import { httpGet, parseEndpoint, type TlsMaterial } from "../../client/light/index.ts";
import { errorMessage, etcdErrors } from "../../platform/base/index.ts";
import type { Metrics } from "../../platform/host/index.ts";
import {
  type HttpEndpoints,
  type HttpHandler,
  type HttpResponse,
  methodNotAllowed,
  notFound,
  textResponse,
} from "../../wire/http/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Cluster } from "./cluster/cluster.ts";
import { proxyLimits } from "./limits.ts";

const { Range } = services["etcdserverpb.KV"];
const metricsType = "text/plain; version=0.0.4; charset=utf-8";

interface EndpointDeps {
  readonly cluster: Cluster;
  readonly metrics: Metrics;
  /** The handler for /debug/pprof/, or undefined if profiling is disabled. */
  readonly profiles: HttpHandler | undefined;
}

/**
 * `/health` and `/metrics` are about the cluster, `/proxy/health` and `/proxy/metrics` about the proxy.
 */
export function httpEndpoints(deps: EndpointDeps): HttpEndpoints {
  const { cluster, metrics, profiles } = deps;
  const routes: Readonly<Record<string, () => Promise<HttpResponse>>> = {
    "/health": shared(() => runHealthChecks([() => checkRead(cluster)])),
    "/proxy/health": shared(() => runHealthChecks([() => checkRead(cluster), () => checkWatch(cluster)])),
    "/metrics": shared(() => clusterMetrics(cluster)),
    "/proxy/metrics": async () => page((await metrics.scrape()).text),
  };
  return {
    handle(request) {
      if (profiles !== undefined && request.path.startsWith("/debug/pprof/")) {
        return profiles(request);
      }
      const route = Object.hasOwn(routes, request.path) ? routes[request.path]! : undefined;
      if (route === undefined) return notFound;
      return request.method === "GET" ? route() : methodNotAllowed("GET");
    },
    acceptsWebsocket: () => false,
  };
}

/** Lets concurrent requests share one response, so that together they cost one call or connection to a member. */
function shared(serve: () => Promise<HttpResponse>): () => Promise<HttpResponse> {
  let running: Promise<HttpResponse> | undefined;
  return () => {
    running ??= serve().finally(() => {
      running = undefined;
    });
    return running;
  };
}

function page(body: string): HttpResponse {
  return { status: 200, headers: { "Content-Type": metricsType }, body };
}

/** Each check resolves with the problem in upstream etcd's wording, or with an empty string if healthy. */
async function runHealthChecks(checks: readonly (() => Promise<string>)[]): Promise<HttpResponse> {
  for (const check of checks) {
    const reason = await check();
    if (reason !== "") return textResponse(503, `${JSON.stringify({ health: "false", reason })}\n`);
  }
  const response = textResponse(200, JSON.stringify({ health: "true", reason: "" }));
  return { ...response, headers: { "Content-Type": "text/plain; charset=utf-8" } };
}

/** A cluster that rejects the read for lack of permission is healthy. */
const rejections: ReadonlySet<string> = new Set([etcdErrors.PermissionDenied.message, etcdErrors.UserEmpty.message]);

async function checkRead(cluster: Cluster): Promise<string> {
  const request = etcdserverpb.RangeRequest.create({ key: Buffer.from("a") });
  try {
    await cluster.call(Range, request, { timeoutMs: proxyLimits.healthReadMs });
    return "";
  } catch (error) {
    const { message } = error as Error;
    return rejections.has(message) ? "" : `GET ERROR:${message}`;
  }
}

async function checkWatch(cluster: Cluster): Promise<string> {
  const responded = new AbortController();
  const signal = AbortSignal.any([responded.signal, AbortSignal.timeout(proxyLimits.healthWatchMs)]);
  await cluster.watch(etcdserverpb.WatchCreateRequest.create({ key: Buffer.from("a") }), signal, () =>
    responded.abort(),
  );
  // Even a rejection shows that the cluster responds.
  return responded.signal.aborted ? "" : "WATCH TIMEOUT";
}

/** The metrics of the first member that responds. */
async function clusterMetrics(cluster: Cluster): Promise<HttpResponse> {
  const errors: string[] = [];
  for (const endpoint of cluster.endpoints) {
    try {
      return page(await memberMetrics(endpoint, cluster.tls));
    } catch (error) {
      errors.push(`${endpoint}: ${errorMessage(error)}`);
    }
  }
  return textResponse(500, `Cannot get the metrics of a member: ${errors.join("; ")}\n`);
}

/** @throws {Error} */
async function memberMetrics(endpoint: string, tls: TlsMaterial | undefined): Promise<string> {
  const { status, text } = await httpGet(parseEndpoint(endpoint), {
    path: "/metrics",
    tls,
    timeoutMs: proxyLimits.memberMetricsMs,
    bodyBytesMax: proxyLimits.memberMetricsBytesMax,
  });
  if (status !== 200) throw new Error(`status ${status}`);
  return text;
}
