import type { MemberKv } from "../core/index.ts";
import type { Caller } from "./method.ts";

type Listener = Parameters<MemberKv["onChanges"]>[0];

/**
 * `MemberKv.onChanges` for a call. Listeners run while an entry is applied, where an exception stops the member; this
 * one's aborts the call.
 * @returns a function that unsubscribes
 */
export function onChangesFor(
  { kv, caller }: { readonly kv: Pick<MemberKv, "onChanges">; readonly caller: Pick<Caller, "abort"> },
  listener: Listener,
): () => void {
  return kv.onChanges((revision, written) => {
    try {
      listener(revision, written);
    } catch (error) {
      caller.abort(error);
    }
  });
}
