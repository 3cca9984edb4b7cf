import type { Logger } from "../../platform/base/index.ts";

/**
 * Receives an unexpected exception that has failed one request or connection. Request handlers never change replicated
 * state, so even a failed assertion in one is no reason to stop the process.
 * @param path - the request's path, if it is known
 */
export type OnInternalError = (error: unknown, path?: string) => void;

/** For servers without metrics. */
export function logInternalErrors(logger: Pick<Logger, "error">): OnInternalError {
  return (error, path) => {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    logger.error("internal error", { ...(path !== undefined && { path }), error: text });
  };
}

/** For owners that give no `OnInternalError`: the error becomes an uncaught exception, so it is never lost. */
export const throwLater: OnInternalError = (error) =>
  queueMicrotask(() => {
    throw error;
  });
