import type { Clock, Logger } from "../../base/index.ts";
import { LogRateLimiter } from "../log-rate-limiter.ts";
import type { EtcdMetrics } from "./metrics.ts";

/** Logged paths and stacks are truncated, because they may contain text that a client chose. */
const pathCharsMax = 256;
const stackCharsMax = 4_096;

interface InternalErrorDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Programs without metrics omit this. */
  readonly metrics?: Pick<EtcdMetrics, "etcd_server_internal_errors_total">;
}

type Report = (error: unknown, path?: string) => void;

/**
 * Counts and logs unexpected exceptions. A client can repeat one at will, so each source location is logged once per
 * interval.
 */
export function internalErrorReporter({ clock, logger, metrics }: InternalErrorDeps): Report {
  const limiter = new LogRateLimiter(clock);
  return (error, path) => {
    metrics?.etcd_server_internal_errors_total.inc();
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    const frames = text.split("\n").filter((line) => line.startsWith("    at "));
    const suppressed = limiter.admit(frames.slice(0, 2).join().slice(0, stackCharsMax));
    if (suppressed === undefined) return;
    logger.error("internal error", {
      ...(path !== undefined && { path: path.slice(0, pathCharsMax) }),
      error: text.slice(0, stackCharsMax),
      "held-back": suppressed,
    });
  };
}

/**
 * Keeps the process running after an uncaught exception. This is for proxies, which have no state that an exception
 * could damage. A member must not use it, because the exception may come from raft or from applying an entry.
 */
export function surviveUncaughtErrors(report: Report): void {
  process.on("uncaughtException", (error) => report(error));
}
