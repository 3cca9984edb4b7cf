// Connects the operations of `admin` to the command line: errors become exit codes.
import { AdminError, type AdminErrorKind } from "../../admin/error.ts";
import { CliError, exitCodes } from "../../platform/cli/index.ts";

const exitCodeByKind: Readonly<Record<AdminErrorKind, number>> = {
  "invalid-argument": exitCodes.badArguments,
  // Upstream etcdctl gets its token while connecting, and reports a failure as a connection error.
  authentication: exitCodes.badConnection,
  unreachable: exitCodes.badConnection,
  io: exitCodes.io,
  failed: exitCodes.error,
};

/** Converts an `AdminError`, keeping its message and cause; other errors are unchanged. */
export function fromAdminError(error: unknown): unknown {
  if (!(error instanceof AdminError)) return error;
  return new CliError(exitCodeByKind[error.kind], error.message, { cause: error.cause });
}
