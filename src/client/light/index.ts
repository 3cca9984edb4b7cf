// Unary calls, and what all clients of a cluster share.

export type { ClientDeps } from "../policy/index.ts";
export {
  CallLimit,
  ClientError,
  type ClientErrorInit,
  closedError,
  formatStatusError,
  formatUpstreamError,
  type MemberConnection,
  MemberSelector,
  notConnectedError,
  Status,
} from "../policy/index.ts";
export { Caller } from "./caller.ts";
export {
  type CallOptions,
  type ClientOptions,
  type ClientSettings,
  type FailedAttempt,
  type Metadata,
  realMembersField,
  resolveClientSettings,
  tlsFor,
  type UnaryCaller,
  withRealMembers,
} from "./client-options.ts";
export type { Connection, UnaryRequest } from "./connection.ts";
export { formatDialError } from "./dial-errors.ts";
export { dialSession } from "./dial-session.ts";
export { dialSocket, findEndpointProxy, startTls } from "./dial-socket.ts";
export { type Endpoint, formatAuthority, parseEndpoint } from "./endpoint.ts";
export { checkHeaders, parseStatus } from "./grpc-response.ts";
export { httpGet, httpGetStream } from "./http-get.ts";
export { formatTimeout } from "./http2-connection.ts";
export { type KeyRange, prefixRange } from "./key-range.ts";
export { LightClient } from "./light-client.ts";
export { clientLimits } from "./limits.ts";
export { readInParts } from "./read-in-parts.ts";
export { TlsFileError, type TlsMaterial, type TlsOptions } from "./tls-files.ts";
export { tlsOfFlags } from "./tls-flags.ts";
export { TokenSource } from "./token-source.ts";
export { startUnaryCall } from "./unary-call.ts";
