// JavaScript ignores a misspelt field, and TypeScript does too unless the object is a literal.

/** Each warning is printed once. The limit is for a program that passes data as options. */
const warned = new Set<string>();
const warningsMax = 100;

/** The options of every call. */
export const callOptionNames = ["signal", "timeoutMs"] as const;

/** @throws {TypeError} if it is not an object */
function describeUnknown(given: object, known: readonly string[], what: string): string | undefined {
  if (typeof given !== "object" || given === null) {
    throw new TypeError(`Cannot use ${given === null ? "null" : typeof given} as ${what}; expected an object`);
  }
  const unknown = Object.keys(given).filter((name) => !known.includes(name));
  if (unknown.length === 0) return undefined;
  return `Unknown field ${unknown.map((name) => JSON.stringify(name)).join(", ")} in ${what}; expected ${known.join(", ")}`;
}

/** Only warns, because a working program may pass an object with further fields. */
export function warnOfUnknown(given: object, known: readonly string[], what = "the options of a call"): void {
  const message = describeUnknown(given, known, what);
  if (message === undefined || warned.has(message) || warned.size === warningsMax) return;
  warned.add(message);
  process.emitWarning(message, { code: "ETCD_UNKNOWN_OPTION" });
}

/** For a field whose absence changes which keys are written. @throws {TypeError} */
export function rejectUnknown(given: object, known: readonly string[], what: string): void {
  const message = describeUnknown(given, known, what);
  if (message !== undefined) throw new TypeError(message);
}
