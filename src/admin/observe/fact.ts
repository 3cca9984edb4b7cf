/** Something that was observed, with its source, or the reason why it is unknown. Unknown never means absent. */
export type Fact<T> =
  | { readonly isKnown: true; readonly value: T; readonly source: string }
  | { readonly isKnown: false; readonly reason: Error };

/** For a decision that cannot be made without the fact. @throws {Error} the reason why it is unknown */
export function known<T>(fact: Fact<T>): T {
  if (fact.isKnown) return fact.value;
  throw fact.reason;
}

/** @param describeSource - Is called once the value is known. */
export async function observe<T>(query: () => Promise<T>, describeSource: (value: T) => string): Promise<Fact<T>> {
  try {
    const value = await query();
    return { isKnown: true, value, source: describeSource(value) };
  } catch (reason) {
    if (!(reason instanceof Error)) throw reason;
    return { isKnown: false, reason };
  }
}
