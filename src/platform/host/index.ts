export * from "./access.ts";
export * from "./account.ts";
export { openClientMemory } from "./client-memory.ts";
export * from "./clock.ts";
export { type ConnectionLimiter, type ConnectionLimiterDeps, limitConnections } from "./descriptors.ts";
export { hostDisk } from "./disk.ts";
export { limitGarbage } from "./garbage-limiter.ts";
export { priorities } from "./journal-entry.ts";
export * from "./keep-alive.ts";
export * from "./listen-address.ts";
export * from "./listeners.ts";
export { hasJournal, isLogFile, Log } from "./log.ts";
export { isJournal } from "./log-journal.ts";
export * from "./log-rate-limiter.ts";
export type { LogSink } from "./log-sink.ts";
export { memoryLimitBytes } from "./memory.ts";
export { hasSpareMemory } from "./memory-pressure.ts";
export { exportConditions } from "./metrics/export-conditions.ts";
export { Counter, Histogram } from "./metrics/instruments.ts";
export { internalErrorReporter, surviveUncaughtErrors } from "./metrics/internal-errors.ts";
export { type EtcdMetrics, Metrics } from "./metrics/metrics.ts";
export { makeDurableDirectory, makeNamesDurable, pathExists, syncDirectory, syncTree } from "./names.ts";
export * from "./privileges.ts";
export * from "./process-name.ts";
export * from "./process-stats.ts";
export * from "./random.ts";
export { runUntilStopped } from "./run-until-stopped.ts";
export * from "./sd-notify.ts";
export * from "./signals.ts";
export { SocketStore } from "./socket-store.ts";
export * from "./stage-times.ts";
export * from "./staged-file.ts";
export {
  descriptorPath,
  isRoot,
  openEntry,
  openTrusted,
  readTrusted,
  rejectUntrustedLinks,
  resolveTrusted,
} from "./trusted-path.ts";
export { withoutFsync } from "./unsynced-disk.ts";
