export {
  type AccessRules,
  corsHeaders,
  createAccessRules,
  hostRejection,
  preflightResponse,
  withAccessRules,
} from "./access-rules.ts";
export { acceptBareLineFeeds } from "./bare-line-feeds.ts";
export { readBody } from "./body-memory.ts";
export {
  type BrowserRules,
  browserCheckedField,
  browserFields,
  browserRejection,
  isFromBrowser,
  isKnownHost,
  isSameOrigin,
  noForeignPages,
} from "./browser-rules.ts";
export { errorResponse } from "./gateway/errors.ts";
export { jsonGateway } from "./gateway/gateway.ts";
export { routes as gatewayRoutes } from "./gateway/routes.ts";
export { allowHalfClose } from "./half-close.ts";
export {
  type HttpEndpoints,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  jsonResponse,
  methodNotAllowed,
  notFound,
  redirectResponse,
  textResponse,
} from "./http-handler.ts";
export { Http2Body, Http2ResponseWriter } from "./http2-body.ts";
export { serializePipelined } from "./pipelining.ts";
export { profileEndpoints } from "./profile-endpoints.ts";
export {
  type ClusterReport,
  clusterReportPath,
  decodeClusterReport,
  encodeClusterReport,
  intermediaryField,
  localClientMark,
  pushLimits,
  type ReportedMember,
} from "./proxy-protocol.ts";
export { explainRejections } from "./rejected-requests.ts";
export { parseTarget, type RequestTarget } from "./request-target.ts";
export { http1Server, http2Handler, onClientGone } from "./serve.ts";
export { streamText } from "./stream-text.ts";
export { chooseTurnWeight } from "./turn-weight.ts";
export { isWebsocket } from "./websocket.ts";
export { wholeLines, writeLine } from "./whole-lines.ts";
