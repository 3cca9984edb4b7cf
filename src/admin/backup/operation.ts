// What backup, restore and undo share: their dependencies on the host, and how they report unexpected failures.
import { InvariantError } from "../../platform/base/index.ts";

export interface OperationClock {
  /** Monotonic time. */
  nowMs(): number;
  /** Wall-clock time. */
  date(): Date;
}

/** Receives the log of a temporary store. Only a terminal gets informational messages. */
export interface StoreLog {
  readonly isTerminal: boolean;
  write(text: string): void;
  /** Shows the operator that the work goes on. */
  during?<T>(text: () => string, work: Promise<T>): Promise<T>;
}

export function withProgress<T>(
  work: Promise<T>,
  { log, text }: { readonly log: StoreLog; text(): string },
): Promise<T> {
  return log.during?.(text, work) ?? work;
}

/** Whether this is a failure of a disk, a server or the input, as opposed to a bug in this program. */
export function isOperationalError(error: unknown): error is Error {
  return error instanceof Error && !(error instanceof InvariantError || error instanceof TypeError);
}

/**
 * Rejects as soon as the signal aborts, without stopping `work`. This is for work that cannot be canceled, such as a
 * restore: the process exits, and the next run removes the leftover files.
 */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise: aborted, reject: abort } = Promise.withResolvers<never>();
  const onAbort = (): void => abort(new Error("interrupted"));
  signal.addEventListener("abort", onAbort, { once: true });
  if (signal.aborted) onAbort();
  return Promise.race([work, aborted]).finally(() => signal.removeEventListener("abort", onAbort));
}
