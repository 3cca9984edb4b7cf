import type { TestContext } from "node:test";

/** Waiting for a channel does not keep the event loop alive. */
export function keepRunning(t: TestContext): void {
  const timer = setInterval(() => {}, 60_000);
  t.after(() => clearInterval(timer));
}

/** Yields to the event loop until the condition holds. */
export async function until(isReached: () => boolean): Promise<void> {
  while (!isReached()) await new Promise(setImmediate);
}
