import type { Clock } from "../../platform/base/index.ts";
import { stallCheckMsMax as intervalMs, type StageTimes } from "../../platform/host/index.ts";

/** Records event loop stalls, which delay requests. They are measured by how late a timer fires. */
export function watchEventLoop(clock: Clock, stages: StageTimes): void {
  let dueMs = clock.monotonicMs() + intervalMs;
  const poll = (): void => {
    const nowMs = clock.monotonicMs();
    stages.took("queue", nowMs - dueMs, nowMs);
    dueMs = nowMs + intervalMs;
    clock.after(intervalMs, poll);
  };
  clock.after(intervalMs, poll);
}
