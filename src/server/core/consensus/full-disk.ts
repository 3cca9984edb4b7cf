import { isDiskFull } from "../../../platform/base/index.ts";
import { WalError } from "../../../store/wal/index.ts";

/** Whether a write to the WAL or another file failed because the disk is full. Such a write can be retried. */
export function isNoSpace(error: unknown): error is Error {
  return error instanceof WalError ? error.kind === "no-space" : isDiskFull(error);
}
