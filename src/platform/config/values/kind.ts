/**
 * The syntax of one kind of value: from text to a typed value, and back. Flags, environment and files all use the same
 * `parse`, so a value means the same everywhere.
 */
export interface Kind<T> {
  /** For help and docs: "duration", "URL list". */
  readonly name: string;
  /** Ends the error line: "allowed: …". */
  readonly allowed: string;
  /** On the command line the value may be omitted, and is then "true". */
  readonly isSwitch?: true;
  /** Unit of a bare whole number in YAML; elsewhere the unit is written. */
  readonly yamlNumberUnit?: "ns";
  /** @throws {ValueError} If the text is not such a value. */
  parse(text: string): T;
  /** The shortest text that parses to the same value. */
  format(value: T): string;
}

/** A text is not a value of its kind. Converted to a ConfigError where setting and source are known. */
export class ValueError extends Error {
  override readonly name = "ValueError";
  /** Whether upstream etcd finds this error while it parses flags (exit code 2) or afterwards (exit code 1). */
  readonly found: "while-parsing" | "afterwards";

  constructor(reason: string, found: "while-parsing" | "afterwards" = "while-parsing") {
    super(reason);
    this.found = found;
  }
}
