// `POST /appliance/data`: a `DataQuery` as JSON. The response is a `DataReport` as JSON, or `"repairing"`.
// `GET /appliance/data`: the response is a `DataPosition` as JSON.
import type { IncomingMessage, ServerResponse } from "node:http";
import { type Clock, EtcdError, type Logger } from "../../../platform/base/index.ts";
import { type QueryDeps, queryAny } from "../http/client.ts";
import {
  HttpServer,
  notFound,
  PeerLogLimiter,
  RequestError,
  type RequestListener,
  readBody,
  requireMethod,
  respondJson,
} from "../http/server.ts";
import { dataHashTimeoutMs, queryRequestBytesMax, queryTimeoutMs } from "../limits.ts";
import type { RaftEndpointOptions } from "../messages/endpoints.ts";
import type { DataPosition, DataQuery, DataResponse, PositionResponse } from "../port.ts";
import type { StoreInbox } from "../snapshots/fetch-store.ts";

export const dataReportPath = "/appliance/data";

export async function serveDataReport(
  { handler, clock, bodies }: RaftEndpointOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (handler.reportData === undefined || handler.reportPosition === undefined) throw notFound();
  if (request.method === "GET") return respondJson(response, JSON.stringify(handler.reportPosition()));
  requireMethod(request, response, "POST");
  const query = parseQuery(await readBody(request, { clock, bodies, bytesMax: queryRequestBytesMax }));
  try {
    // Release 1.4 does not request the store without `sendsStore`.
    respondJson(response, JSON.stringify({ ...(await handler.reportData(query)), sendsStore: true }));
  } catch (cause) {
    throw cause instanceof EtcdError ? new RequestError(503, cause.message, { cause }) : cause;
  }
}

function parseQuery(body: Buffer): DataQuery {
  try {
    const { hashRevision, withSnapshot } = JSON.parse(body.toString()) as DataQuery;
    if (hashRevision === undefined) return { withSnapshot: withSnapshot === true };
    if (Number.isSafeInteger(hashRevision) && hashRevision > 0) return { hashRevision };
  } catch {
    // The error below covers malformed JSON too.
  }
  throw new RequestError(400, "error unmarshalling request");
}

/** The peer port of a member under repair. To any other request it behaves like a member that is down. */
export function createRepairingServer(deps: {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly inbox: StoreInbox;
  position(): DataPosition | undefined;
}): HttpServer {
  const listener: RequestListener = (request, response) => {
    if (deps.inbox.take(request, response)) return;
    const body = request.method === "GET" ? deps.position() : ("repairing" satisfies DataResponse);
    if (request.url === dataReportPath && body !== undefined) respondJson(response, JSON.stringify(body));
    else request.socket.destroy();
  };
  return new HttpServer(listener, { clock: deps.clock, logLimiter: new PeerLogLimiter(deps) });
}

/** Requests a member's data report. It never rejects: a failed request yields "silent". */
export async function fetchDataReport(
  urls: readonly string[],
  query: DataQuery,
  deps: QueryDeps,
): Promise<DataResponse> {
  try {
    const { status, body } = await queryAny(deps, urls, {
      path: dataReportPath,
      name: urls.join(),
      method: "POST",
      body: Buffer.from(JSON.stringify(query)),
      pool: "none",
      timeoutMs: query.hashRevision === undefined ? queryTimeoutMs : dataHashTimeoutMs,
    });
    if (status === 404) return "unsupported";
    const response = JSON.parse(body.toString()) as DataResponse;
    const isReport = typeof response === "object" && typeof response.members === "string";
    return status === 200 && (isReport || response === "repairing") ? response : "silent";
  } catch {
    return "silent";
  }
}

/** Requests a member's position. It never rejects: a failed request yields "silent". */
export async function fetchDataPosition(urls: readonly string[], deps: QueryDeps): Promise<PositionResponse> {
  try {
    const { status, body } = await queryAny(deps, urls, { path: dataReportPath, name: urls.join(), pool: "none" });
    if (status === 404 || status === 405) return "unsupported";
    const position = JSON.parse(body.toString()) as DataPosition;
    const { term, last, commit } = position;
    const isValid = [term, last.index, last.term, commit.index, commit.term, ...position.acceptedIndexes].every(
      Number.isSafeInteger,
    );
    return status === 200 && isValid ? position : "silent";
  } catch {
    return "silent";
  }
}
