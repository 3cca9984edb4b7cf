import type { Clock } from "./ports.ts";

/** Like `Clock.after`, it does not keep the process alive. */
export function sleep(clock: Pick<Clock, "after">, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.after(delayMs, resolve));
}
