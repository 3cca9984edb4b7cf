import type { Clock } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { type Log, LogRateLimiter, type LogSink, type Metrics } from "../../platform/host/index.ts";

const setting = "--audit-log";

interface AuditDeps {
  readonly log: Log;
  readonly clock: Clock;
  readonly metrics: Metrics;
}

/**
 * Opens the output of the audit log; undefined if it is disabled. Dropped lines are counted, and the log warns of them.
 * @throws {Error} if the output cannot be opened
 */
export function openAuditLog(
  { auditLog }: Pick<Settings, "auditLog">,
  { log, clock, metrics }: AuditDeps,
): Pick<LogSink, "write"> | undefined {
  if (auditLog === "") return undefined;
  const sink = log.openOutput(auditLog === "journal" ? "systemd/journal" : auditLog, setting);
  const logger = log.logger("server/startup/open-audit-log.ts");
  const limiter = new LogRateLimiter(clock);
  let reportedLines = 0;
  metrics.etcd.etcd_server_audit_lines_lost_total.readFrom(() => sink.lostLines);
  return {
    write(line, entry) {
      sink.write(line, entry);
      const { lostLines } = sink;
      if (lostLines === reportedLines || limiter.admit(setting) === undefined) return;
      reportedLines = lostLines;
      logger.warn("dropped audit log lines: the output is slow or failing", { output: auditLog, count: lostLines });
    },
  };
}
