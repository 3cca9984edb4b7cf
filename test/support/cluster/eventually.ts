// Waits for an observable condition.

const withinMsDefault = 30_000;
const everyMsDefault = 25;

export interface PollOptions {
  /** @default 30000 */
  readonly withinMs?: number;
  /** @default 25 */
  readonly everyMs?: number;
}

/**
 * Probes until the result is neither undefined nor false. A probe that throws has no result yet.
 *
 * @throws {Error} After the deadline, naming what was awaited; its cause is the last probe's error.
 */
export async function eventually<T>(
  what: string,
  probe: () => Promise<T | undefined | false>,
  { withinMs = withinMsDefault, everyMs = everyMsDefault }: PollOptions = {},
): Promise<T> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const outcome = await probe().then(
      (response) => ({ answer: response }),
      (error: unknown) => ({ error }),
    );
    if ("answer" in outcome && outcome.answer !== undefined && outcome.answer !== false) {
      return outcome.answer;
    }
    if (performance.now() > deadline) {
      const cause = "error" in outcome ? outcome.error : "nothing was thrown";
      throw new Error(`Not within ${withinMs} ms: ${what} (${String(cause)})`, { cause });
    }
    await new Promise((resolve) => setTimeout(resolve, everyMs));
  }
}
