// Connects the operations of `admin` to the command line: errors become exit codes, and long work gets a progress line.
import type { StoreLog } from "../../admin/backup/operation.ts";
import { AdminError, type AdminErrorKind } from "../../admin/error.ts";
import { CliError, type CliIo, exitCodes, ProgressLine } from "../../platform/cli/index.ts";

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

export function createStoreLog(io: CliIo): StoreLog {
  const progress = new ProgressLine(io);
  return {
    isTerminal: io.stderr.isTerminal,
    write: (text) => io.stderr.write(text),
    during: (text, work) => progress.during(text, work),
  };
}
