// JavaScript ignores a misspelt field, and TypeScript does too unless the object is a literal. Without that field, a
// call may delete more keys, or write a permanent one.

/** The options of every call. */
export const callOptionNames = ["signal", "timeoutMs"] as const;

/** @throws {TypeError} if it is not an object, or has an unknown field */
export function rejectUnknown(given: object, known: readonly string[], what = "the options of a call"): void {
  if (typeof given !== "object" || given === null) {
    throw new TypeError(`Cannot use ${given === null ? "null" : typeof given} as ${what}; expected an object`);
  }
  const unknown = Object.keys(given).filter((name) => !known.includes(name));
  if (unknown.length === 0) return;
  const names = unknown.map((name) => JSON.stringify(name)).join(", ");
  throw new TypeError(`Unknown field ${names} in ${what}; expected ${known.join(", ")}`);
}
