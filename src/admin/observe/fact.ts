import { AdminError } from "../error.ts";

/** Something that was observed, with its source, or the reason why it is unknown. Unknown never means absent. */
export type Fact<T> =
  | { readonly isKnown: true; readonly value: T; readonly source: string }
  | { readonly isKnown: false; readonly reason: Error };

/** For a decision that cannot be made without the fact. @throws {Error} the reason why it is unknown */
export function known<T>(fact: Fact<T>): T {
  if (fact.isKnown) return fact.value;
  throw fact.reason;
}

export async function observe<T>(source: string, query: () => Promise<T>): Promise<Fact<T>> {
  try {
    return { isKnown: true, value: await query(), source };
  } catch (reason) {
    if (!(reason instanceof Error)) throw reason;
    if (reason instanceof AdminError) return { isKnown: false, reason };
    return { isKnown: false, reason: new AdminError(`cannot query ${source}: ${reason.message}`, { cause: reason }) };
  }
}
