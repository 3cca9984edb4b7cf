import type { Clock } from "../base/index.ts";
import type { StageTimes } from "../host/index.ts";

/** A blockage of this length is noticed. A shorter interval wakes an idle member more often. */
const intervalMs = 100;

/** Records when requests had to wait for the event loop, which a late timer shows. */
export function watchEventLoop(clock: Clock, stages: StageTimes): void {
  let dueMs = clock.monotonicMs() + intervalMs;
  const look = (): void => {
    const nowMs = clock.monotonicMs();
    stages.took("queue", nowMs - dueMs, nowMs);
    dueMs = nowMs + intervalMs;
    clock.after(intervalMs, look);
  };
  clock.after(intervalMs, look);
}
