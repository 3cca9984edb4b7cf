import { setTimeout as pause } from "node:timers/promises";
import { ClientError, Status as StatusCode, upstreamText } from "../../client/light/index.ts";
import { AdminError } from "../error.ts";

const betweenLooksMs = 200;

interface Patience<T> {
  /** Completes the timeout message "waited N s for ...". */
  readonly what: string;
  readonly withinMs: number;
  /**
   * Retried if it returns undefined or throws. Permission errors, and any `AdminError` but a connection failure, end the
   * wait.
   */
  look(): Promise<T | undefined>;
}

/** Polls until `look` returns a value. @throws {AdminError} on timeout, with the last error */
export async function pollUntil<T>({ what, withinMs, look }: Patience<T>): Promise<T> {
  const deadlineMs = performance.now() + withinMs;
  for (let reason = ""; ; ) {
    try {
      const found = await look();
      if (found !== undefined) return found;
    } catch (error) {
      if (error instanceof AdminError && error.kind !== "unreachable" && error.kind !== "authentication") throw error;
      if (error instanceof ClientError && error.code === StatusCode.permissionDenied) throw error;
      reason = `: ${error instanceof ClientError ? upstreamText(error) : (error as Error).message}`;
    }
    if (performance.now() > deadlineMs) {
      const seconds = Math.round(withinMs / 1_000);
      throw new AdminError(`waited ${seconds} s for ${what}${reason}`);
    }
    await pause(betweenLooksMs);
  }
}
