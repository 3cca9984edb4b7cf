import { type Clock, humanBytes, type Logger } from "../../platform/base/index.ts";
import type { MigrationProgress } from "../../store/backend/index.ts";

const reportIntervalMs = 2_000;
/** Each report extends systemd's start timeout by this much. It must also cover removing the old data at the end. */
const extendMs = 30 * 60_000;

interface ReportDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Pick<Logger, "info">;
  readonly notify: { progress(text: string, extendMs: number): void };
}

/** Returns a listener that shows a migration's progress in the log and in systemd's status. */
export function reportMigration({ clock, logger, notify }: ReportDeps): (progress: MigrationProgress) => void {
  let nextMs = Number.NEGATIVE_INFINITY;
  return ({ doneBytes, totalBytes }) => {
    if (clock.monotonicMs() < nextMs && doneBytes !== totalBytes) return;
    nextMs = clock.monotonicMs() + reportIntervalMs;
    const progress =
      totalBytes === undefined
        ? `${humanBytes(doneBytes)} measured`
        : `${humanBytes(doneBytes)} of ${humanBytes(totalBytes)} converted`;
    logger.info("migrating the backend to data format 3", { progress });
    notify.progress(`migrating the data to format 3: ${progress}`, extendMs);
  };
}
