import { etcdError } from "../../platform/base/index.ts";
import { BackendError } from "../backend/index.ts";
import { CompactedError, FutureRevisionError } from "../mvcc/index.ts";

/** Converts the store's errors about revisions to client errors; other errors are unchanged. */
export function clientError(error: unknown): unknown {
  if (error instanceof CompactedError) return etcdError("Compacted");
  if (error instanceof FutureRevisionError) return etcdError("FutureRev");
  // A leader's snapshot arrived while a page was read: a retried request sees the new state.
  if (error instanceof BackendError && error.code === "superseded") {
    return etcdError("LeaderChanged", { cause: error });
  }
  return error;
}
