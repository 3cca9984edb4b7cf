import type { ServerCall } from "../../wire/grpc/index.ts";
import type { MemberKv } from "../core/index.ts";

type Listener = Parameters<MemberKv["onChanges"]>[0];

/**
 * Subscribes to `MemberKv.onChanges` on behalf of a call. Listeners run while an entry is applied, where an exception
 * would stop the member. An exception from `listener` therefore aborts only the call.
 * @returns a function that unsubscribes
 */
export function onChangesFor(
  { kv, call }: { readonly kv: Pick<MemberKv, "onChanges">; readonly call: Pick<ServerCall, "abort"> },
  listener: Listener,
): () => void {
  return kv.onChanges((revision, written) => {
    try {
      listener(revision, written);
    } catch (error) {
      call.abort(error);
    }
  });
}
