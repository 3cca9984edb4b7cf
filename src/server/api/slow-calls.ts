import type { Clock, Logger } from "../../platform/base/index.ts";
import { LogRateLimiter, type StageTimes } from "../../platform/host/index.ts";
import type { CallReport } from "../../wire/grpc/index.ts";
import type { MethodDescriptor } from "../../wire/protobuf/index.ts";

interface SlowCallDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly methods: readonly MethodDescriptor[];
  readonly stages: StageTimes;
  /** `--warning-unary-request-duration`: a call that takes longer, from the request's head to its response, is slow. */
  readonly warnMs: number;
}

/** A response too large to send at once: the client reads it in pieces after the handler has returned. */
interface LargeResponse {
  readonly path: string;
  readonly remoteAddress: string;
  readonly bytes: number;
}

export interface SlowCallLog {
  onCallEnd(report: CallReport): void;
  /** @returns a function to call once, when the client has read the response or is gone */
  startResponse(response: LargeResponse): () => void;
}

/**
 * Logs slow calls in the format of etcd 3.5 (logUnaryRequestStats). A line omits the request's content, and adds the
 * stage that took the most time. Lines are rate-limited per method. Streaming calls are never logged, because their
 * clients decide how long they last.
 */
export function slowCallLog({ clock, logger, methods, stages, warnMs }: SlowCallDeps): SlowCallLog {
  const limiter = new LogRateLimiter(clock);
  const streams = methods.filter((method) => method.requestStream || method.responseStream);
  const streamPaths = new Set(streams.map(({ path }) => path));
  const logSlowCall = (report: CallReport): void => {
    if (streamPaths.has(report.path)) return;
    const heldBack = limiter.admit(report.path);
    if (heldBack === undefined) return;
    const endMs = clock.monotonicMs();
    const slowest = stages.slowest(endMs - report.durationMs, endMs);
    logger.warn("request stats", {
      "start time": new Date(clock.wallMs() - report.durationMs).toISOString(),
      "time spent": `${Math.round(report.durationMs)}ms`,
      remote: report.remoteAddress,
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
  const logSlowSend = ({ path, remoteAddress, bytes }: LargeResponse, tookMs: number): void => {
    const heldBack = limiter.admit(`${path} send`);
    if (heldBack === undefined) return;
    logger.warn("request stats", {
      "start time": new Date(clock.wallMs() - tookMs).toISOString(),
      "time spent": `${Math.round(tookMs)}ms`,
      remote: remoteAddress,
      "response type": path,
      "response size": bytes,
      stage: "send",
      "stage time": `${Math.round(tookMs)}ms`,
      "held-back": heldBack,
    });
  };
  return {
    onCallEnd(report) {
      if (report.durationMs > warnMs) logSlowCall(report);
    },
    startResponse(response) {
      const startMs = clock.monotonicMs();
      return () => {
        const tookMs = clock.monotonicMs() - startMs;
        if (tookMs > warnMs) logSlowSend(response, tookMs);
      };
    },
  };
}
