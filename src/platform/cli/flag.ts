import { formatGoDuration, parseGoDuration } from "../base/index.ts";
import { splitCsvLine } from "./csv-line.ts";
import { parseGoBool, parseGoInt, parseGoUint } from "./go-numbers.ts";

/** The type of a flag's value; the names are pflag's, and appear in error messages. */
type FlagKind = "bool" | "string" | "int" | "uint" | "duration" | "strings";

/** A flag as data, for parsing, help and completion. */
export interface Flag {
  /** The name of the flag, without leading dashes. */
  readonly name: string;
  /** The one-letter shorthand, without its dash. */
  readonly short?: string;
  readonly kind: FlagKind;
  /** The default, written as on the command line. If it is absent, the default is the zero value of the kind. */
  readonly initial?: string;
  readonly help: string;
  /** Values that completion offers. */
  readonly choices?: readonly string[];
  /** The integer is a number of bytes, and may have a unit. */
  readonly isSize?: boolean;
  /** The flag must be given. */
  readonly required?: boolean;
  /** Accepted, but not shown in help. */
  readonly hidden?: boolean;
}

/** Durations are milliseconds. */
export type FlagValue = boolean | string | bigint | number | readonly string[];

/**
 * Parses a value like pflag.
 * @throws {Error} with Go's message
 */
export function parseFlagValue(kind: FlagKind, text: string): FlagValue {
  switch (kind) {
    case "bool":
      return parseGoBool(text);
    case "string":
      return text;
    case "int":
      return parseGoInt(text, 0);
    case "uint":
      return parseGoUint(text, 0);
    case "strings":
      return text === "" ? [] : splitCsvLine(text);
    case "duration": {
      const parsed = parseGoDuration(text);
      if ("reason" in parsed) throw new Error(parsed.reason);
      return parsed.ms;
    }
  }
}

const initialByKind: Readonly<Record<FlagKind, string>> = {
  bool: "false",
  string: "",
  int: "0",
  uint: "0",
  duration: "0s",
  strings: "",
};

export function initialValue(flag: Flag): FlagValue {
  return parseFlagValue(flag.kind, flag.initial ?? initialByKind[flag.kind]);
}

/** The default as shown by help. */
export function formatDefault(flag: Flag): string {
  const value = initialValue(flag);
  if (flag.kind === "duration") return formatGoDuration(value as number);
  if (flag.kind === "strings") return `[${(value as readonly string[]).join(",")}]`;
  return String(value);
}

/** The value of a flag given without one; undefined if it needs one. */
export function valueWhenBare(flag: Flag): string | undefined {
  return flag.kind === "bool" ? "true" : undefined;
}
