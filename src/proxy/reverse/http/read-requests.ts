// The allow-list of plain HTTP requests that only read. A read-only proxy forwards nothing else, and only these are
// retried.
import { gatewayRoutes } from "../../../wire/http/index.ts";
import { methodAt } from "../methods.ts";

/**
 * The JSON gateway's paths that only read. They are compared as sent: a member may decode or normalize any other
 * spelling differently.
 */
const readPaths: ReadonlySet<string> = new Set(
  [...gatewayRoutes]
    .filter(([, { path }]) => ["read", "watch"].includes(methodAt(path).kind))
    .flatMap(([path]) => ["/v3/", "/v3beta/", "/v3alpha/"].map((root) => path.replace("/v3/", root))),
);

interface ClassifiedRequest {
  readonly method: string;
  readonly path: string;
  readonly isWebsocket: boolean;
}

export function isReadRequest({ method, path, isWebsocket }: ClassifiedRequest): boolean {
  // A websocket is opened with GET, but members treat it as a POST.
  if (isWebsocket || method === "POST") return readPaths.has(path);
  return method === "GET" || method === "HEAD";
}
