// Endpoints that the proxy serves itself: its health and metrics, and the members it uses. Everything else goes to a
// member.
import { type ConditionReport, conditionsPath } from "../../../platform/base/index.ts";
import {
  type HttpEndpoints,
  type HttpRequest,
  type HttpResponse,
  jsonResponse,
  methodNotAllowed,
  notFound,
  textResponse,
} from "../../../wire/http/index.ts";
import type { MemberPool } from "../../core/index.ts";

export interface OwnSource {
  readonly pool: MemberPool;
  listConditions(): ConditionReport["conditions"];
  /** Returns the metrics in the Prometheus text format. */
  metrics(): Promise<string>;
}

type OwnRequest = Pick<HttpRequest, "method" | "path" | "query">;

export function isOwnPath(path: string): boolean {
  return Object.hasOwn(endpoints, path);
}

/** The response for one of the proxy's own paths. */
export async function ownResponse(request: OwnRequest, source: OwnSource): Promise<HttpResponse> {
  if (request.method !== "GET" && request.method !== "HEAD") return methodNotAllowed("GET");
  return endpoints[request.path as keyof typeof endpoints](source, request);
}

/** Returns endpoints that serve the proxy's own paths, and respond with 404 to all others. */
export function ownEndpoints(source: OwnSource): HttpEndpoints {
  return {
    handle: (request) => (isOwnPath(request.path) ? ownResponse(request, source) : notFound),
    acceptsWebsocket: () => false,
  };
}

const endpoints = {
  "/metrics": async (source: OwnSource): Promise<HttpResponse> => ({
    status: 200,
    headers: { "Content-Type": "text/plain; version=0.0.4; charset=utf-8" },
    body: await source.metrics(),
  }),
  "/health": (source: OwnSource, { query }: OwnRequest): HttpResponse => {
    const reason = findHealthProblem(source.pool, query.get("serializable") === "true");
    // An alarm does not fail the check: reads still work, and no other proxy would do better.
    const { fit, members } = source.pool;
    const alarms = [...new Set((fit.length > 0 ? fit : members).flatMap(({ state }) => state?.alarms ?? []))];
    const body = JSON.stringify({
      health: reason === "" ? "true" : "false",
      reason,
      ...(alarms.length > 0 && { alarms }),
    });
    if (reason !== "") return textResponse(503, `${body}\n`);
    return { status: 200, headers: { "Content-Type": "text/plain; charset=utf-8" }, body };
  },
  [conditionsPath]: ({ listConditions }: OwnSource): HttpResponse =>
    jsonResponse(200, { role: "proxy", conditions: listConditions() } satisfies ConditionReport),
  "/livez": (): HttpResponse => textResponse(200, "ok\n"),
  "/readyz": ({ pool }: OwnSource): HttpResponse => {
    const reason = findHealthProblem(pool, false);
    return reason === "" ? textResponse(200, "ok\n") : textResponse(503, `[-]members: ${reason}\n`);
  },
  /** As in etcd's v2 proxy. */
  "/v2/config/local/proxy": ({ pool }: OwnSource): HttpResponse => {
    const used = pool.members.filter(({ health }) => health !== "unfit" && health !== "learner");
    const body = `${JSON.stringify({ endpoints: used.map(({ url }) => url) })}\n`;
    return { status: 200, headers: { "Content-Type": "text/plain; charset=utf-8" }, body };
  },
} as const;

/** Returns why requests cannot be served, or an empty string if they can. */
function findHealthProblem(pool: MemberPool, isSerializable: boolean): string {
  const [condition] = pool.listConditions();
  if (condition?.code === "proxy-no-members") return "NO MEMBER CAN BE REACHED";
  return isSerializable || condition === undefined ? "" : "RAFT NO LEADER";
}
