import type { Logger } from "../../platform/base/index.ts";

/**
 * Receives an unexpected exception that has failed one request or connection. Request handlers never change replicated
 * state, so even a failed assertion in one is no reason to stop the process.
 * @param path - the request's path, if it is known
 */
export type OnInternalError = (error: unknown, path?: string) => void;

/** Returns a handler that only logs the error, for servers that have no metrics. */
export function logInternalErrors(logger: Pick<Logger, "error">): OnInternalError {
  return (error, path) => {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    logger.error("internal error", { ...(path !== undefined && { path }), error: text });
  };
}

/** The default `OnInternalError`. It rethrows the error as an uncaught exception, so that the error is never lost. */
export const throwLater: OnInternalError = (error) =>
  queueMicrotask(() => {
    throw error;
  });
