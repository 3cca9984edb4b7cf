// Connects the operations of `admin` to the command line: errors become exit codes, and progress is printed.
import { AdminError, type AdminErrorKind } from "../../admin/error.ts";
import type { Reporter } from "../../admin/reporter.ts";
import { CliError, type CliIo, exitCodes } from "../../platform/cli/index.ts";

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

export function createReporter({ stdout, stderr }: CliIo): Reporter {
  return { info: (line) => stdout.write(`${line}\n`), warn: (line) => stderr.write(`${line}\n`) };
}
