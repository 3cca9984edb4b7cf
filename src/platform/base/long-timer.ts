import type { Timer } from "./ports.ts";

/** The longest delay of Node's timers, 24.8 days. A longer one would fire at once. */
export const timerDelayMsMax: number = 2 ** 31 - 1;

/** Like `setTimeout`, for a delay of any length. It is for code that implements a `Clock`, or has none. */
export function startTimer(delayMs: number, run: () => void, mode: "ref" | "unref"): Timer {
  let handle: NodeJS.Timeout;
  const arm = (leftMs: number): void => {
    handle =
      leftMs > timerDelayMsMax
        ? setTimeout(arm, timerDelayMsMax, leftMs - timerDelayMsMax)
        : setTimeout(run, Math.max(0, leftMs));
    if (mode === "unref") handle.unref();
  };
  arm(delayMs);
  return { cancel: () => clearTimeout(handle) };
}
