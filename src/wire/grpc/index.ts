export type {
  CallHooks,
  CallReport,
  CancelReason,
  RejectedCall,
  ServerCall,
  TrafficMeter,
} from "./call.ts";
export { classifyCall } from "./call-classes.ts";
export { LargeMessage } from "./large-message.ts";
export type { LocalCall, LocalResponse } from "./local-call.ts";
export { LocalCalls } from "./local-calls.ts";
export type { MessageCodec, MessageEncoder, MethodShape } from "./message-codec.ts";
export { Metadata } from "./metadata.ts";
export { errorTrailers } from "./response-headers.ts";
export { createGrpcServer, GrpcServer, type GrpcServerOptions } from "./server.ts";
export type { ServerMethod } from "./server-method.ts";
export { StatusCode, StatusError } from "./status.ts";
export { type BidiCall, type ResponseStream, serverStreaming, streaming } from "./stream-call.ts";
export { parseTimeoutMs } from "./timeout.ts";
export { type UnaryHandler, unary } from "./unary-call.ts";
