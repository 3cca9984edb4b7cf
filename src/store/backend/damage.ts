import { isUnreadable } from "../../platform/base/index.ts";
import { BackendError } from "./backend-error.ts";

/** Whether an error means that stored data is damaged or unreadable. A failed write does not count. */
export function isDamage(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof BackendError) {
      if (cause.code === "corrupt" || (cause.code === "read" && isUnreadable(cause))) return true;
    } else if ("code" in cause && cause.code === "LEVEL_CORRUPTION") return true;
  }
  return false;
}
