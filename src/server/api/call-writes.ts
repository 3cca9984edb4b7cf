// The audit log and the prefix quotas must know which revisions a call creates. Its response does not say so, because a
// call may write several times, or fail after it has written. Handlers therefore report each write here.
import { EtcdError } from "../../platform/base/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import type { OperationResult } from "../core/index.ts";

type WriteListener = (revision: number) => void;

const listeners = new WeakMap<ServerCall, WriteListener[]>();

/** Runs `listener` for each revision that the handler reports from now on, even after the call has ended. */
export function onWrite(call: ServerCall, listener: WriteListener): void {
  listeners.set(call, [...(listeners.get(call) ?? []), listener]);
}

/** Reports the result's revision if the operation created it, and returns the result. */
export function reportWrite<Result extends OperationResult>(call: ServerCall, result: Result): Result {
  if (hasWritten(result)) notify(call, result.revision);
  return result;
}

/** Reports the revision of a write that was applied although its request fails, and throws the error again. */
export function reportFailedWrite(call: ServerCall, error: unknown): never {
  const revision = error instanceof EtcdError ? error.createdRevision : undefined;
  if (revision !== undefined) notify(call, revision);
  throw error;
}

function notify(call: ServerCall, revision: number): void {
  const found = listeners.get(call);
  if (found !== undefined) for (const listener of found) listener(revision);
}

function hasWritten(result: OperationResult): boolean {
  switch (result.kind) {
    case "range":
      return false;
    case "put":
      return true;
    case "deleteRange":
      return result.deleted > 0;
    case "txn":
      return result.responses.some(hasWritten);
  }
}
