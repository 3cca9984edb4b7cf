import { ClientError, formatUpstreamError, Status as StatusCode } from "../client/light/index.ts";
import { errorMessage } from "../platform/base/index.ts";
import { AdminError } from "./error.ts";
import { system } from "./system.ts";
import { WaitNotes } from "./waiting.ts";

const pollIntervalMs = 200;

interface PollOptions<T> {
  /** Completes the timeout message "waited N s for ...". */
  readonly what: string;
  readonly timeoutMs: number;
  /**
   * Retried if it returns undefined or throws. Permission errors, and any `AdminError` but a connection failure, end
   * the wait.
   */
  poll(): Promise<T | undefined>;
}

/** Polls until `poll` returns a value. A long wait is reported with the last error. @throws {AdminError} on timeout */
export async function pollUntil<T>({ what, timeoutMs, poll }: PollOptions<T>): Promise<T> {
  const deadlineMs = system().monotonicMs() + timeoutMs;
  const notes = new WaitNotes(what);
  try {
    for (;;) {
      try {
        const found = await poll();
        if (found !== undefined) return found;
        notes.reason = "";
      } catch (error) {
        if (error instanceof AdminError && error.kind !== "unreachable" && error.kind !== "authentication") throw error;
        if (error instanceof ClientError && error.code === StatusCode.permissionDenied) throw error;
        notes.reason = error instanceof ClientError ? formatUpstreamError(error) : errorMessage(error);
      }
      if (system().monotonicMs() > deadlineMs) {
        const seconds = Math.round(timeoutMs / 1_000);
        throw new AdminError(`waited ${seconds} s for ${what}${notes.reason && `: ${notes.reason}`}`);
      }
      await system().sleep(pollIntervalMs);
    }
  } finally {
    notes.end();
  }
}
