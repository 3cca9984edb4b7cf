export { Http2ClientConnection } from "./client-connection.ts";
export type { ResponseReceiver } from "./client-exchange.ts";
export { Http2Connection } from "./connection.ts";
export { ConnectionError, ErrorCode, errorName } from "./error-code.ts";
export {
  clientPreface,
  Flag,
  FrameType,
  SettingId,
} from "./frame.ts";
export { FrameReader } from "./frame-reader.ts";
export {
  ConstantHeaders,
  type HeaderPair,
  HpackEncoder,
  type OutgoingHeaders,
} from "./hpack-encoder.ts";
export type { HeaderField } from "./hpack-static-table.ts";
export { logInternalErrors, type OnInternalError } from "./internal-error.ts";
export { type Http2Limits, http2Limits, streamWindowFor } from "./limits.ts";
export { describePeer, type Peer } from "./peer.ts";
export type { KeepaliveOptions } from "./ping-policy.ts";
export { RequestHead } from "./request-head.ts";
export type { RequestHandler } from "./requests.ts";
export type { ResponseHead } from "./response-head.ts";
export { Http2Server } from "./server.ts";
export { findAccount, reserveOnSocket } from "./socket-account.ts";
export {
  Http2Stream,
  type InPlaceBody,
  type InPlaceWriter,
  type PullSource,
  type StreamHost,
  type StreamReceiver,
} from "./stream.ts";
export { WindowTuner } from "./window-tuner.ts";
