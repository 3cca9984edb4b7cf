import { isDiskFull, WalError } from "../../../store/wal/index.ts";

/** The disk was full, for the WAL or for another file: the operation can be retried. */
export function isNoSpace(error: unknown): error is Error {
  return error instanceof WalError ? error.kind === "no-space" : isDiskFull(error);
}
