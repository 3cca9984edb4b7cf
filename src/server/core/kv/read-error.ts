import { etcdError } from "../../../platform/base/index.ts";
import { clientError } from "../../../store/apply/index.ts";
import { BackendError } from "../../../store/backend/index.ts";

/**
 * Throws the error that a client gets for a failed read. A read can outlast the member, and the client should then try
 * another one. Applying an entry must not use this: there, a closed backend would look like a rejected request.
 */
export function rethrowForClient(error: unknown): never {
  if (error instanceof BackendError && error.code === "closed") throw etcdError("Stopped", { cause: error });
  throw clientError(error);
}
