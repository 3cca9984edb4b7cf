// Classifies plain HTTP requests like the gRPC methods that they correspond to.
import { gatewayRoutes, type RequestTarget } from "../../../wire/http/index.ts";
import { services } from "../../../wire/protobuf/index.ts";
import { methodAt, type ProxiedMethod } from "../../core/index.ts";

const { Range, Put } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];

/** Paths are compared as sent: a member may decode or normalize any other spelling differently. */
const gatewayMethods = new Map(
  [...gatewayRoutes].flatMap(([path, method]) =>
    ["/v3/", "/v3beta/", "/v3alpha/"].map((root) => [path.replace("/v3/", root), method] as const),
  ),
);

/** Whatever is not known to be a read counts as a write. */
export function classifyRequest(method: string, { path, query }: RequestTarget, isWebsocket: boolean): ProxiedMethod {
  // A websocket is opened with GET, but members treat it as a POST.
  if (isWebsocket || method === "POST") return methodAt((gatewayMethods.get(path) ?? Put).path);
  if (method !== "GET" && method !== "HEAD") return methodAt(Put.path);
  return methodAt(path.startsWith("/v2/keys") && /^[t1]/i.test(query.get("wait") ?? "") ? Watch.path : Range.path);
}

/** Whether the response is a stream of JSON messages, one per line. */
export function isJsonStream({ path, query }: RequestTarget): boolean {
  return gatewayMethods.get(path)?.responseStream === true || (path.startsWith("/v2/keys") && query.has("stream"));
}
