import type { Member } from "../core/index.ts";
import type { Caller } from "./method.ts";

type Listener = Parameters<Member["onChanges"]>[0];

/**
 * `Member.onChanges` for a call. Listeners run while an entry is applied, where an exception stops the member; this
 * one's aborts the call.
 * @returns a function that unsubscribes
 */
export function onChangesFor(
  { member, caller }: { readonly member: Pick<Member, "onChanges">; readonly caller: Pick<Caller, "abort"> },
  listener: Listener,
): () => void {
  return member.onChanges((revision, written) => {
    try {
      listener(revision, written);
    } catch (error) {
      caller.abort(error);
    }
  });
}
