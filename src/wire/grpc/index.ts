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
export type { MessageCodec, MessageEncoder } from "./message-codec.ts";
export { Metadata } from "./metadata.ts";
export { errorTrailers } from "./response-headers.ts";
export { createGrpcServer, GrpcServer, type GrpcServerOptions } from "./server.ts";
export type { BidiCall, ResponseStream, ServerMethod, ServiceMethod, UnaryHandler } from "./server-method.ts";
export { StatusCode, StatusError } from "./status.ts";
export { interceptStream, serverStreaming, streaming } from "./stream-call.ts";
export { parseTimeoutMs } from "./timeout.ts";
export { unary } from "./unary-call.ts";
