import type { Clock, Timer } from "./ports.ts";

/** The default interval of raft's ticks. */
export const timerGridMs = 100;

/**
 * A timer for periodic work, which may fire up to 50 ms early or late. All such timers share their wake-ups, each of
 * which costs an idle process more than the work itself. Delays below `timerGridMs` are exact.
 */
export function afterAbout(clock: Pick<Clock, "after" | "onGrid">, delayMs: number, run: () => void): Timer {
  return (delayMs >= timerGridMs && clock.onGrid?.(delayMs, run)) || clock.after(delayMs, run);
}
