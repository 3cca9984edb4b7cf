// How to reach a cluster, whatever the transport: which member gets a call, what is retried, and when.
export { CallLimit, type ClientDeps } from "./call-limit.ts";
export {
  ClientError,
  type ClientErrorInit,
  closedError,
  formatStatusError,
  formatUpstreamError,
  notConnectedError,
} from "./client-error.ts";
export { ConnectionMonitor, type ConnectionUse, type MemberConnection } from "./connection-monitor.ts";
export { policyLimits } from "./limits.ts";
export { MemberSelector } from "./member-selector.ts";
export { effectOf, type MethodEffect } from "./methods.ts";
export {
  attemptPauseMs,
  backoffMs,
  chooseStallAction,
  decideRetry,
  hasOrderedProgress,
  isOutage,
  isRepeatable,
  isStaleToken,
  isStreamOutage,
  shouldRetry,
} from "./retry-rules.ts";
export { Status } from "./status.ts";
export { StreamLoop } from "./stream-loop.ts";
