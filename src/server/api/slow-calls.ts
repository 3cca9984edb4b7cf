import type { Clock, LogFields, Logger } from "../../platform/base/index.ts";
import { LogRateLimiter, type StageTimes } from "../../platform/host/index.ts";
import type { CallReport, ServerCall } from "../../wire/grpc/index.ts";
import type { MethodDescriptor } from "../../wire/protobuf/index.ts";
import { extractSubject, truncateName } from "./audit-line.ts";
import { findCommonName } from "./call-credentials.ts";

interface SlowCallDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly methods: readonly MethodDescriptor[];
  readonly stages: StageTimes;
  /** `--warning-unary-request-duration`: a call that takes longer, from the request's head to its response, is slow. */
  readonly warnMs: number;
  findUser(call: ServerCall): string | undefined;
}

export interface SlowCallLog {
  onCallEnd(report: CallReport, call: ServerCall): void;
  /**
   * For a response that is sent in pieces, after its handler has returned.
   * @returns a function to call once, when the client has read the response or is gone
   */
  startResponse(call: ServerCall, bytes: number): () => void;
}

/**
 * Logs slow calls in the format of etcd 3.5 (logUnaryRequestStats). A line has the keys but no values, and adds the
 * caller and the stage that took the most time. Lines are rate-limited per method. Streaming calls are never logged,
 * because their
 * clients decide how long they last.
 */
export function slowCallLog({ clock, logger, methods, stages, warnMs, findUser }: SlowCallDeps): SlowCallLog {
  const limiter = new LogRateLimiter(clock);
  const streams = methods.filter((method) => method.requestStream || method.responseStream);
  const streamPaths = new Set(streams.map(({ path }) => path));
  const describeCall = (call: ServerCall): LogFields => {
    const { path, peer, metadata, request } = call;
    const { keys, more } = request === undefined ? {} : extractSubject(path, request);
    return {
      user: truncateName(findUser(call)),
      certificate: truncateName(findCommonName(peer)),
      proxy: truncateName(peer.proxy?.host),
      client: truncateName(metadata.getAll("x-forwarded-for").join(", ")),
      "user agent": truncateName(metadata.get("user-agent")),
      keys: keys?.map((range) => Object.entries(range).flat().join(" ")),
      "more keys": more,
    };
  };
  const logSlowCall = (report: CallReport, call: ServerCall): void => {
    if (streamPaths.has(report.path)) return;
    const heldBack = limiter.admit(report.path);
    if (heldBack === undefined) return;
    const endMs = clock.monotonicMs();
    const slowest = stages.slowest(endMs - report.durationMs, endMs);
    logger.warn("request stats", {
      "start time": new Date(clock.wallMs() - report.durationMs).toISOString(),
      "time spent": `${Math.round(report.durationMs)}ms`,
      remote: report.remoteAddress,
      ...describeCall(call),
      "response type": report.path,
      "request count": report.receivedMessages,
      "request size": report.receivedBytes,
      "response count": report.sentMessages,
      "response size": report.sentBytes,
      stage: slowest.stage,
      "stage time": `${Math.round(slowest.ms)}ms`,
      "held-back": heldBack,
    });
  };
  const logSlowSend = ({ path, peer }: ServerCall, fields: LogFields, tookMs: number): void => {
    const heldBack = limiter.admit(`${path} send`);
    if (heldBack === undefined) return;
    logger.warn("request stats", {
      "start time": new Date(clock.wallMs() - tookMs).toISOString(),
      "time spent": `${Math.round(tookMs)}ms`,
      remote: peer.remoteAddress,
      "response type": path,
      ...fields,
      stage: "send",
      "stage time": `${Math.round(tookMs)}ms`,
      "held-back": heldBack,
    });
  };
  return {
    onCallEnd(report, call) {
      if (report.durationMs > warnMs) logSlowCall(report, call);
    },
    startResponse(call, bytes) {
      const fields = { "response size": bytes, ...describeCall(call) };
      const startMs = clock.monotonicMs();
      return () => {
        const tookMs = clock.monotonicMs() - startMs;
        if (tookMs > warnMs) logSlowSend(call, fields, tookMs);
      };
    },
  };
}
