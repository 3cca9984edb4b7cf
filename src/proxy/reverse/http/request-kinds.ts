// Classifies plain HTTP requests by their method and target.

import { gatewayRoutes, type RequestTarget } from "../../../wire/http/index.ts";
import type { MethodDescriptor } from "../../../wire/protobuf/index.ts";
import { methodAt } from "../methods.ts";

/** Paths are compared as sent: a member may decode or normalize any other spelling differently. */
function findGatewayPaths(isWanted: (method: MethodDescriptor) => boolean): ReadonlySet<string> {
  return new Set(
    [...gatewayRoutes]
      .filter(([, method]) => isWanted(method))
      .flatMap(([path]) => ["/v3/", "/v3beta/", "/v3alpha/"].map((root) => path.replace("/v3/", root))),
  );
}

const readPaths = findGatewayPaths(({ path }) => ["read", "watch"].includes(methodAt(path).kind));
const streamPaths = findGatewayPaths(({ responseStream }) => responseStream);

interface ClassifiedRequest {
  readonly method: string;
  readonly path: string;
  readonly isWebsocket: boolean;
}

/** The allow-list of requests that only read. A read-only proxy forwards nothing else, and only these are retried. */
export function isReadRequest({ method, path, isWebsocket }: ClassifiedRequest): boolean {
  // A websocket is opened with GET, but members treat it as a POST.
  if (isWebsocket || method === "POST") return readPaths.has(path);
  return method === "GET" || method === "HEAD";
}

/** Whether the response is a stream of JSON messages, one per line. */
export function isJsonStream({ path, query }: RequestTarget): boolean {
  return streamPaths.has(path) || (path.startsWith("/v2/keys") && query.has("stream"));
}
