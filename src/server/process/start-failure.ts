import { InvariantError, redactCredentials } from "../../platform/base/index.ts";

/** Why a member did not start, in one line: the problem and the system's error. Bugs are reported with their stack. */
export function formatStartFailure(error: unknown): string {
  return redactCredentials(describeFailure(error));
}

function describeFailure(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const isBug = error instanceof InvariantError || error instanceof TypeError;
  if (isBug) return error.stack ?? error.message;
  const line = error.message.replaceAll("\n", " ");
  return error.cause === undefined ? line : `${line}: ${describeFailure(error.cause)}`;
}
