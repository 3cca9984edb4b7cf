import { InvariantError, redactCredentials } from "../../platform/base/index.ts";
import { memberPaths } from "../../platform/host/index.ts";
import { WalCorruptionError, WalMissingError } from "../../store/wal/index.ts";

/**
 * Why a member did not start, in one line: the problem, the system's error, and how to recover without a WAL. Bugs are
 * reported with their stack.
 */
export function formatStartFailure(error: unknown, dataDir: string): string {
  const line = redactCredentials(describeFailure(error));
  if (!(error instanceof WalCorruptionError || error instanceof WalMissingError)) return line;
  const { store } = memberPaths(dataDir);
  return `${line}; restore the WAL; or, if other members run, remove this one and add it again; or create a new cluster from its store: etcdutl snapshot restore ${store} --data-dir <new directory>`;
}

function describeFailure(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const isBug = error instanceof InvariantError || error instanceof TypeError;
  if (isBug) return error.stack ?? error.message;
  const line = error.message.replaceAll("\n", " ");
  return error.cause === undefined ? line : `${line}: ${describeFailure(error.cause)}`;
}
