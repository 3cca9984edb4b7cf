import { EtcdError } from "../../platform/base/index.ts";
import type { OperationResult } from "../core/index.ts";
import type { Caller } from "./method.ts";

/** Reports the result's revision to the caller if the operation created it. */
export function recorded<Result extends OperationResult>(caller: Pick<Caller, "recordWrite">, result: Result): Result {
  if (hasWritten(result)) caller.recordWrite(result.revision);
  return result;
}

/** Reports the revision of a write that was applied although its request fails, and throws the error again. */
export function recordFailed(caller: Pick<Caller, "recordWrite">, error: unknown): never {
  const revision = error instanceof EtcdError ? error.createdRevision : undefined;
  if (revision !== undefined) caller.recordWrite(revision);
  throw error;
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
